package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kurve.csi.v1.CapacityRange;
import io.kurve.csi.v1.ControllerGetVolumeRequest;
import io.kurve.csi.v1.ControllerPublishVolumeRequest;
import io.kurve.csi.v1.ControllerPublishVolumeResponse;
import io.kurve.csi.v1.ControllerUnpublishVolumeRequest;
import io.kurve.csi.v1.CreateVolumeRequest;
import io.kurve.csi.v1.DeleteVolumeRequest;
import io.kurve.csi.v1.NodeStageVolumeRequest;
import io.kurve.csi.v1.NodeUnstageVolumeRequest;
import io.kurve.csi.v1.VolumeCapability;
import io.kurve.csi.v1.VolumeCapability.AccessMode.Mode;
import io.kurve.telemetry.trace.OtlpReceiver;
import io.kurve.telemetry.trace.OtlpReceiver.Received;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The logs and traces of a playground, whose servers are never restarted for a change. */
@TestInstance(Lifecycle.PER_CLASS)
@ExtendWith(SharedPlayground.class)
@Order(SharedPlayground.ORDER)
@TestMethodOrder(OrderAnnotation.class)
final class TelemetryIT {
  private static final List<String> CHUNKSERVERS =
      List.of("chunkserver-1", "chunkserver-2", "chunkserver-3");
  private static final String VOLUME = "traced";

  private final TestPlayground playground;
  private final OtlpReceiver receiver = new OtlpReceiver();
  private Set<Long> pids = Set.of();

  TelemetryIT(TestPlayground playground) throws Exception {
    this.playground = playground;
  }

  @BeforeAll
  void start() throws Exception {
    playground.upAgain();
    playground.awaitWhole();
    pids = playground.pids();
    playground.json("volume", "create", VOLUME, "--size", "16MiB");
    playground.json("volume", "attach", VOLUME);
  }

  @AfterAll
  void stop() throws Exception {
    try (receiver) {
      change("KURVE_LOG_FORMAT is now text", "--reset");
      playground.json("volume", "detach", VOLUME);
      playground.json("volume", "delete", VOLUME, "--retention", "0");
      assertThat(playground.pids()).isEqualTo(pids);
    }
  }

  /** Returns when every server that the command lists has logged the text anew. */
  private void change(String confirmation, String... arguments) throws Exception {
    List<Long> before = new ArrayList<>();
    List<String> names = playground.json("playground", "telemetry").findValuesAsText("name");
    for (String name : names) {
      before.add(count(name, confirmation));
    }
    String[] command =
        Stream.concat(Stream.of("playground", "telemetry"), Stream.of(arguments))
            .toArray(String[]::new);
    for (String name : playground.json(command).findValuesAsText("name")) {
      Deadline.await(
          name + ": " + confirmation,
          () -> count(name, confirmation) > before.get(names.indexOf(name)));
    }
  }

  private long count(String process, String text) throws Exception {
    return playground.log(process).lines().filter(line -> line.contains(text)).count();
  }

  private static List<JsonNode> objects(Stream<String> lines) throws Exception {
    List<JsonNode> objects = new ArrayList<>();
    for (String line : lines.filter(text -> text.startsWith("{") && text.endsWith("}")).toList()) {
      objects.add(new ObjectMapper().readTree(line));
    }
    return objects;
  }

  private List<JsonNode> jsonLog(String process) throws Exception {
    return objects(playground.log(process).lines());
  }

  private static Predicate<JsonNode> has(String key, String value) {
    return line -> line.path(key).asText().equals(value);
  }

  private static String[] write(int block) {
    return new String[] {
      "dd",
      "if=/dev/urandom",
      "of=/dev/kurve/" + VOLUME,
      "bs=4k",
      "count=1",
      "seek=" + block,
      "oflag=direct"
    };
  }

  private String classesOf(String process) throws Exception {
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    String pid = Long.toString(playground.handle(process).pid());
    return Shell.run(jcmd, "-J-XX:TieredStopAtLevel=1", pid, "VM.class_hierarchy").ok().out();
  }

  @Test
  @Order(1)
  void withoutTracesNoServerLoadsOpenTelemetry() throws Exception {
    Shell.run(write(0)).ok();

    for (String process : List.of("mds-1", "chunkserver-1", "host-1")) {
      assertThat(
              classesOf(process)
                  .lines()
                  .filter(
                      line -> line.contains("SwitchedTracer") || line.contains("io.opentelemetry")))
          .as(process)
          .isNotEmpty()
          .noneMatch(line -> line.contains("io.opentelemetry"));
    }
  }

  @Test
  @Order(2)
  void levelAndFormatChangeWhileTheServersRun() throws Exception {
    playground.assertRefused(
        2, "not a log level", "playground", "telemetry", "--log-level", "loud");
    playground.assertRefused(
        3, "mds-1", "playground", "telemetry", "mds-9", "--log-level", "debug");
    change("KURVE_LOG_FORMAT is now json", "--log-format", "json");

    change("KURVE_LOG is now debug", "mds-1", "--log-level", "DEBUG");
    playground.json("volume", "list");
    change("KURVE_LOG is now info", "mds-1", "--log-level", "info");

    assertThat(jsonLog("mds-1"))
        .filteredOn(has("level", "DEBUG"))
        .anyMatch(line -> line.get("message").asText().contains("VolumeAdmin/List took"));
    assertThat(jsonLog("host-1")).isNotEmpty().noneMatch(has("level", "DEBUG"));
    assertThat(playground.kurve("playground", "telemetry").ok().out())
        .containsPattern("mds-1 +info +- +json +-");
  }

  @Test
  @Order(3)
  void aSlowWriteIsTracedAndLoggedThoughNothingIsSampled() throws Exception {
    change(
        "KURVE_TRACE_ONE_IN is now 0",
        "--traces",
        receiver.endpoint().toString(),
        "--trace-one-in",
        "0");
    List<ProcessHandle> disks = new ArrayList<>();
    for (String name : CHUNKSERVERS) {
      disks.add(playground.handle(name));
    }
    String metrics = playground.process("host-1").get("metrics").asText();

    Shell.Running writer;
    try {
      for (ProcessHandle disk : disks) {
        TestPlayground.signal(disk, "STOP");
      }
      writer = Shell.start(write(7));
      Deadline.await(
          "the write is stalled",
          () -> TestPlayground.metricAt(metrics, "kurve_client_stalled_calls", "") > 0);
    } finally {
      for (ProcessHandle disk : disks) {
        TestPlayground.signal(disk, "CONT");
      }
    }
    Shell.await(writer).ok();

    Received request =
        receiver.await(
            span ->
                span.tag("kurve.offset").equals("28672") && span.tag("kurve.volume").equals(VOLUME),
            "volume-host volume write");
    Predicate<Received> same = span -> span.trace().equals(request.trace());
    assertThat(receiver.await(same, "volume-host volume write", "volume-host transfer").nanos())
        .isGreaterThan(Duration.ofMillis(100).toNanos());
    assertThat(
            receiver
                .await(same, "volume-host volume write", "volume-host call chunkserver")
                .tag("kurve.last_error"))
        .isNotEmpty();
    playground.awaitWhole();
    assertThat(count("host-1", "\"message\":\"slow: volume '" + VOLUME)).isPositive();
    assertThat(jsonLog("host-1"))
        .filteredOn(has("request_id", request.tag("kurve.request_id")))
        .anyMatch(has("volume", VOLUME).and(line -> line.path("volume_id").isNumber()));
  }

  @Test
  @Order(4)
  void sampledIoShowsItsStagesOnTheHostAndOnTheChunkserver() throws Exception {
    change("KURVE_TRACE_ONE_IN is now 1", "--trace-one-in", "1");

    Shell.run(write(9)).ok();
    Shell.run("dd", "if=/dev/kurve/" + VOLUME, "of=/dev/null", "bs=4k", "count=1", "iflag=direct")
        .ok();

    for (String stage : List.of("map", "queue", "transfer")) {
      receiver.await("volume-host volume write", "volume-host " + stage);
    }
    String call = "volume-host call chunkserver";
    assertThat(
            receiver
                .await(
                    "volume-host volume write",
                    call,
                    "chunkserver chunkserver write",
                    "chunkserver replicate")
                .nanos())
        .isPositive();
    assertThat(
            receiver
                .await(
                    "volume-host volume read",
                    call,
                    "chunkserver chunkserver read",
                    "chunkserver disk")
                .nanos())
        .isPositive();
  }

  @Test
  @Order(5)
  void aSampledFileOperationShowsWhatItWaitedFor(@TempDir Path folder) throws Exception {
    playground.json("fs", "create", "traced-files", "--size", "16MiB");
    playground.json("fs", "mount", "traced-files", folder.toString());
    try {
      Files.writeString(folder.resolve("file"), "text");
    } finally {
      playground.json("fs", "unmount", folder.toString());
      playground.json("fs", "delete", "traced-files", "--retention", "0");
    }

    assertThat(receiver.await("volume-host file create").tag("kurve.file_system"))
        .isEqualTo("traced-files");
    receiver.await("volume-host file create", "volume-host metaserver");
    receiver.await("volume-host file flush", "volume-host uploads");
    receiver.await("volume-host Mount", "volume-host FileSystemByName", "mds FileSystemByName");
  }

  @Test
  @Order(6)
  void aCsiCallThroughTheVolumeHostAndTheMdsIsOneTrace(@TempDir Path folder) throws Exception {
    change("KURVE_TRACE_ONE_IN is now 0", "--trace-one-in", "0");
    try (TestCsiDriver driver =
        new TestCsiDriver(
            playground,
            folder,
            "KURVE_LOG_FORMAT=json",
            "OTEL_EXPORTER_OTLP_ENDPOINT=" + receiver.endpoint())) {
      String handle = useAVolume(driver);

      receiver.await("csi CreateVolume", "csi Provision", "mds Provision");
      receiver.await("csi ControllerPublishVolume", "csi Publish", "mds Publish");
      Received opened =
          receiver.await(
              "csi NodeStageVolume",
              "csi Attach",
              "volume-host Attach",
              "volume-host Open",
              "mds Open");
      receiver.await(
          "csi NodeUnstageVolume",
          "csi Detach",
          "volume-host Detach",
          "volume-host Close",
          "mds Close");
      assertThat(receiver.await("csi NodeStageVolume", "csi mkfs.ext4").trace())
          .isEqualTo(opened.trace());
      assertThat(receiver.await("csi NodeStageVolume").tag("kurve.volume")).isEqualTo(handle);
      assertThat(receiver.await("csi ControllerGetVolume").span().getStatus().getMessage())
          .startsWith("NOT_FOUND");
      assertThat(receiver.all())
          .noneMatch(span -> span.span().getName().matches(".*/(Heartbeat|Renew)"));

      assertThat(objects(driver.log().stream()))
          .anyMatch(has("trace_id", opened.trace()).and(has("volume_handle", handle)));
      assertThat(jsonLog("host-1"))
          .anyMatch(has("trace_id", opened.trace()).and(has("volume", "pvc-traced")));
    }
  }

  /** Returns the handle that the volume had. */
  private static String useAVolume(TestCsiDriver driver) throws Exception {
    var controller = driver.startController();
    var node = driver.startNode();
    VolumeCapability.Builder ext4 = VolumeCapability.newBuilder();
    ext4.getFileSystemBuilder().setType("ext4");
    ext4.getSharingBuilder().setMode(Mode.SINGLE_NODE_WRITER);
    String staging = Files.createDirectory(driver.kubelet().resolve("staging")).toString();

    String handle =
        controller
            .createVolume(
                CreateVolumeRequest.newBuilder()
                    .setName("pvc-traced")
                    .setSize(CapacityRange.newBuilder().setLeastBytes(16 << 20))
                    .addCapabilities(ext4)
                    .putParameters("retention", "0")
                    .build())
            .getVolume()
            .getHandle();
    ControllerPublishVolumeResponse published =
        controller.controllerPublishVolume(
            ControllerPublishVolumeRequest.newBuilder()
                .setHandle(handle)
                .setNode("node/host-1")
                .setCapability(ext4)
                .build());
    var _ =
        node.nodeStageVolume(
            NodeStageVolumeRequest.newBuilder()
                .setHandle(handle)
                .putAllPublishContext(published.getContextMap())
                .setStagingPath(staging)
                .setCapability(ext4)
                .build());
    var _ =
        node.nodeUnstageVolume(
            NodeUnstageVolumeRequest.newBuilder().setHandle(handle).setPath(staging).build());
    var _ =
        controller.controllerUnpublishVolume(
            ControllerUnpublishVolumeRequest.newBuilder()
                .setHandle(handle)
                .setNode("node/host-1")
                .build());
    DeleteVolumeRequest volume = DeleteVolumeRequest.newBuilder().setHandle(handle).build();
    var _ = controller.deleteVolume(volume);
    assertThatThrownBy(() ->
            controller.controllerGetVolume(
                ControllerGetVolumeRequest.newBuilder().setHandle(handle).build()))
        .hasMessageContaining("NOT_FOUND");
    return handle;
  }
}

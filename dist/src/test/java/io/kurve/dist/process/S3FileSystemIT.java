package io.kurve.dist.process;

import static io.kurve.core.failure.Stages.await;
import static io.kurve.dist.process.FaultyS3.SLICE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.object.Bucket;
import io.kurve.dist.process.FaultyS3.Fault;
import io.kurve.objectstore.S3ObjectStore;
import io.kurve.testkit.object.S3TestServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.io.TempDir;

/** File systems on a real S3 server, behind a proxy with a private CA, mounted on two hosts. */
@Tag("long")
@TestInstance(Lifecycle.PER_CLASS)
class S3FileSystemIT {
  private static final int ALWAYS = Integer.MAX_VALUE;

  /** Too long for an inline slice, so the mount itself uploads it. */
  private static final int UPLOADED_BYTES = 40_000;

  private final Random random = new Random(1);
  private Path folder;
  S3TestServer server;
  private FaultyS3 proxy;
  private S3ObjectStore bucket;
  TestPlayground playground;

  /** Its prefix is its name. */
  private record Mounted(String name, Path one, Path two) {}

  S3TestServer startServer(Path home) throws Exception {
    return S3TestServer.start(home);
  }

  @BeforeAll
  void start(@TempDir Path temporary) throws Exception {
    folder = temporary;
    server = startServer(folder);
    bucket = new S3ObjectStore(Bucket.parse(server.createBucket("data")), S3TestServer.KEYS);
    proxy = new FaultyS3(server.address(), folder.resolve("ca.pem"));
    Map<String, String> variables = new HashMap<>(S3TestServer.KEYS);
    variables.put("AWS_CA_BUNDLE", folder.resolve("ca.pem").toString());
    playground =
        TestPlayground.upWithVariables(
            folder, variables, "--size", "64MiB", "--disk-size", "1GiB", "--hosts", "2");
  }

  @AfterEach
  void heal() {
    proxy.heal();
  }

  @AfterAll
  void stop() throws Exception {
    try (S3TestServer _ = server;
        S3ObjectStore _ = bucket;
        FaultyS3 _ = proxy;
        TestPlayground _ = playground) {
      assertThat(playground.json("fs", "list").findValuesAsText("state")).doesNotContain("ready");
    }
  }

  @Test
  void filesAreSharedCompactedCollectedAndPurged() throws Exception {
    Mounted files = mount("life");
    byte[] large = write(files.one().resolve("large"), 9_000_000);
    assertThat(slices(files)).hasSize(3);
    assertThat(playground.json("fs", "warmup", files.two().toString()).get("bytes").asLong())
        .isEqualTo(large.length);
    proxy.plan("GET" + SLICE, Fault.BUSY, ALWAYS);
    assertHolds(files.two().resolve("large"), large);
    proxy.heal();
    assertThat(playground.metric("host-2", "kurve_fsclient_cache_lookups_total", "hit"))
        .isPositive();
    assertThat(playground.metric("host-1", "kurve_fsclient_operation_seconds_count", "write"))
        .isPositive();

    Files.delete(files.two().resolve("large"));
    for (int line = 0; line < 9; line++) {
      Files.writeString(
          files.one().resolve("log"),
          "" + line,
          StandardOpenOption.CREATE,
          StandardOpenOption.APPEND);
    }
    Deadline.await("one compacted slice is left", () -> slices(files).size() == 1);
    assertThat(files.two().resolve("log")).hasContent("012345678");
    checkAndDelete(files);
  }

  @Test
  void f16FaultsOfS3AreRetriedOrGiveEio() throws Exception {
    Mounted files = mount("faults");
    for (Fault fault : List.of(Fault.BUSY, Fault.CUT, Fault.FLIP, Fault.NO_ANSWER)) {
      proxy.plan("PUT" + SLICE, fault, 2);
      byte[] content = write(files.one().resolve(fault.name()), 50_000);
      assertThat(proxy.spoiled()).as("%s of PUT", fault).isEqualTo(2);
      proxy.plan("GET" + SLICE, fault, 2);
      assertHolds(files.two().resolve(fault.name()), content);
      assertThat(proxy.spoiled()).as("%s of GET", fault).isEqualTo(2);
    }

    byte[] content = write(files.one().resolve("flipped"), UPLOADED_BYTES);
    proxy.plan("GET" + SLICE, Fault.FLIP, ALWAYS);
    assertUnreadable(files.two().resolve("flipped"));
    proxy.heal();
    assertHolds(files.two().resolve("flipped"), content);
    assertThat(playground.metric("host-2", "kurve_fsclient_store_errors_total", "get"))
        .isPositive();

    List<String> others = slices(files);
    write(files.one().resolve("lost"), UPLOADED_BYTES);
    slices(files).stream()
        .filter(key -> !others.contains(key))
        .forEach(key -> await(bucket.delete(key)));
    assertUnreadable(files.two().resolve("lost"));
    assertThatThrownBy(() -> playground.json("fs", "check", files.name()))
        .hasMessageContaining("is missing");
    Files.write(files.two().resolve("lost"), content);
    checkAndDelete(files);
  }

  @Test
  void f7InModeBackCloseDoesNotWaitForASlowUpload() throws Exception {
    Mounted files = mount("back", "--cache-mode", "back");
    proxy.plan("PUT" + SLICE, Fault.HOLD, ALWAYS);
    byte[] content = write(files.one().resolve("file"), 5_000_000);
    Deadline.await("the upload has begun", () -> proxy.spoiled() > 0);
    assertHolds(files.one().resolve("file"), content);
    assertThat(files.two().resolve("file")).isEmptyFile();
    assertThat(playground.metric("host-1", "kurve_fsclient_pending_bytes", ""))
        .isEqualTo(content.length);
    proxy.heal();
    Deadline.await(
        "the upload has ended",
        () -> playground.metric("host-1", "kurve_fsclient_pending_bytes", "") == 0);
    assertHolds(files.two().resolve("file"), content);
    checkAndDelete(files);
  }

  @Test
  void f23f33TarDoesNotWaitForTheBucketAndSmallFilesReachItLater() throws Exception {
    Path source = Files.createDirectory(folder.resolve("source"));
    byte[] small = write(source.resolve("small"), 1000);
    byte[] large = write(source.resolve("large"), 1_000_000);
    FileTime old = FileTime.fromMillis(1_000_000);
    Files.setLastModifiedTime(source.resolve("large"), old);
    Path archive = folder.resolve("source.tar");
    Shell.run("tar", "-cf", archive.toString(), "-C", source.toString(), "small", "large").ok();
    Mounted files = mount("tar", "--cache-mode", "back");
    proxy.plan("PUT" + SLICE, Fault.HOLD, ALWAYS);

    Shell.run("tar", "-xf", archive.toString(), "-C", files.one().toString()).ok();
    Shell.run("cp", "-a", source.resolve("large").toString(), files.one() + "/copy").ok();

    Deadline.await(
        "the small file is committed", () -> Files.size(files.two().resolve("small")) > 0);
    assertThat(slices(files)).isEmpty();
    playground.kill9("metaserver-1");
    playground.upAgain();
    assertHolds(files.two().resolve("small"), small);
    for (String name : List.of("large", "copy")) {
      assertThat(Files.getLastModifiedTime(files.one().resolve(name))).isEqualTo(old);
      assertThat(Files.getLastModifiedTime(files.two().resolve(name))).isNotEqualTo(old);
    }
    proxy.heal();
    for (String name : List.of("large", "copy")) {
      Path copy = files.two().resolve(name);
      Deadline.await("the mtime has arrived", () -> Files.getLastModifiedTime(copy).equals(old));
      assertHolds(copy, large);
    }
    Deadline.await("the small file is stored", () -> slices(files).size() == 3);
    checkAndDelete(files);
  }

  @Test
  void aWrongBucketOrEndpointIsReportedAtCreation() throws Exception {
    assertNotCreated(proxy.endpoint() + "/missing", "404 NoSuchBucket");
    int closed;
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      closed = socket.getLocalPort();
    }
    assertNotCreated("http://127.0.0.1:" + closed + "/data", "Connection refused");
  }

  @Test
  void aWrongKeyOrCertificateIsReportedAndRestartsKeepTheKeys() throws Exception {
    try (FaultyS3 stranger = new FaultyS3(server.address(), folder.resolve("stranger.pem"))) {
      assertNotCreated(stranger.endpoint() + "/data", "AWS_CA_BUNDLE");
    }
    playground.kill9("metaserver-1");
    playground.upAgain(Map.of("AWS_SECRET_ACCESS_KEY", "wrong"));
    assertNotCreated(proxy.endpoint() + "/data", "403 SignatureDoesNotMatch");

    playground.upAgain(S3TestServer.KEYS);
    playground.kurve("playground", "down").ok();
    playground.upAgain();
    Mounted files = mount("restarted");
    assertHolds(files.two().resolve("file"), write(files.one().resolve("file"), UPLOADED_BYTES));
    checkAndDelete(files);
  }

  @Test
  void f15TheStatusReportsAnOutageAndAnotherOwnerWhoseObjectsStay() throws Exception {
    Mounted files = mount("owned");
    write(files.one().resolve("file"), UPLOADED_BYTES);
    proxy.plan("", Fault.BUSY, ALWAYS);
    awaitReason("503");
    proxy.heal();
    playground.awaitHealth("ok");

    giveAway(files);
    write(files.one().resolve("file"), UPLOADED_BYTES);
    awaitReason("fs adopt owned");
    assertThat(slices(files)).hasSize(2);
    playground.json("fs", "adopt", files.name());
    Deadline.await("the old slice is collected", () -> slices(files).size() == 1);
    playground.awaitHealth("ok");

    unmount(files);
    playground.json("fs", "delete", files.name(), "--retention", "1h");
    giveAway(files);
    playground.json("fs", "purge", files.name());
    awaitReason("--keep-objects");
    playground.json("fs", "purge", files.name(), "--keep-objects");
    playground.awaitHealth("ok");
    assertThat(slices(files)).hasSize(1);
  }

  @Test
  void theStatusNamesAStalledBucketAndThenTheWritesThatAForcedUnmountLoses() throws Exception {
    Mounted files = mount("stalled", "--cache-mode", "back");
    proxy.plan("PUT" + SLICE, Fault.HOLD, ALWAYS);
    write(files.two().resolve("f"), UPLOADED_BYTES);
    String waiting = "s for bucket " + proxy.endpoint() + "/data/stalled";
    awaitReason(waiting);
    assertThat(playground.json("fs", "info", "stalled").get("problem").asText())
        .contains("host host-2 has waited", waiting);

    playground.json("fs", "unmount", files.two().toString(), "--force");
    awaitReason("FILE_SYSTEM_LOST_WRITES");
    proxy.heal();
    playground.kill9("host-2");
    playground.kill9("mds-1");
    playground.upAgain();
    awaitReason("FILE_SYSTEM_LOST_WRITES");

    Shell.run("rm", "-r", cacheOf("host-2").resolve("lost").toString()).ok();
    playground.awaitHealth("ok");
    playground.json("fs", "unmount", files.one().toString());
    playground.json("fs", "delete", files.name(), "--retention", "0", "--force");
  }

  @Test
  void aFullNodeDiskIsReportedAndLosesNothing() throws Exception {
    Path cache = cacheOf("host-1");
    Shell.run("mount", "-t", "tmpfs", "-o", "size=24m", "small", cache.toString()).ok();
    try {
      for (String name : List.of("read", "mounts", "lost")) {
        Files.createDirectory(cache.resolve(name));
      }
      Mounted files = mount("full", "--cache-mode", "back");
      byte[] large = write(files.one().resolve("large"), 30_000_000);
      Deadline.await(
          "the uploads",
          () -> playground.metric("host-1", "kurve_fsclient_pending_bytes", "") == 0);
      Deadline.await(
          "the notice",
          () ->
              playground
                  .kurve("fs", "info", "full")
                  .ok()
                  .out()
                  .contains("cache is off on host host-1"));
      assertThat(playground.kurve("cluster", "status").ok().out())
          .contains("CACHE_OFF", "--cache-free-size");

      proxy.plan("PUT" + SLICE, Fault.HOLD, ALWAYS);
      byte[] answered = write(files.one().resolve("answered"), UPLOADED_BYTES);
      assertThatThrownBy(() -> write(cache.resolve("filler"), 30_000_000))
          .hasMessageContaining("No space left");
      playground.kill9("host-1");
      assertHolds(files.one().resolve("answered"), answered);
      playground.awaitCommands("host-1");
      awaitReason("CACHE_DISK_FULL");
      proxy.heal();
      // Each of its writes of 8 KiB fits into the space that the uploads before it free.
      byte[] piecewise = write(files.one().resolve("piecewise"), 100_000);
      assertThat(
              Shell.run(
                      "dd",
                      "if=/dev/zero",
                      "bs=1M",
                      "count=1",
                      "of=" + files.one().resolve("refused"))
                  .err())
          .contains("No space left");
      assertHolds(files.two().resolve("piecewise"), piecewise);
      assertHolds(files.two().resolve("answered"), answered);
      assertHolds(files.one().resolve("large"), large);

      Files.delete(cache.resolve("filler"));
      write(files.one().resolve("refused"), 100_000);
      playground.awaitHealth("ok");
      checkAndDelete(files);
    } finally {
      Shell.run("umount", "--lazy", cache.toString()).ok();
    }
  }

  private Path cacheOf(String host) throws Exception {
    String cluster = playground.json("cluster", "status").get("cluster").asText();
    return playground.directory().resolve(host + "/run/cache/" + cluster);
  }

  private void giveAway(Mounted files) {
    String owner =
        objects(files).stream().filter(key -> key.endsWith("/owner")).findFirst().orElseThrow();
    await(bucket.put(owner, StandardCharsets.US_ASCII.encode("0123456789abcdef-1\n")));
  }

  private void awaitReason(String text) throws Exception {
    Deadline.await(
        "the status has " + text,
        () -> playground.json("cluster", "status").get("reasons").toString().contains(text));
  }

  private void assertNotCreated(String url, String answer) {
    assertThatThrownBy(
            () -> playground.json("fs", "create", "wrong", "--size", "64MiB", "--s3", url))
        .hasMessageContaining(answer);
  }

  private Mounted mount(String name, String... options) throws Exception {
    Mounted files = new Mounted(name, folder.resolve(name + "-1"), folder.resolve(name + "-2"));
    String url = proxy.endpoint() + "/data/" + name;
    playground.json(
        Stream.concat(
                Stream.of("fs", "create", name, "--size", "64MiB", "--s3", url), Stream.of(options))
            .toArray(String[]::new));
    playground.json("fs", "mount", name, files.one().toString());
    playground.json("fs", "mount", name, files.two().toString(), "--host", "host-2");
    return files;
  }

  private void unmount(Mounted files) throws Exception {
    playground.json("fs", "unmount", files.one().toString());
    playground.json("fs", "unmount", files.two().toString());
  }

  private void checkAndDelete(Mounted files) throws Exception {
    unmount(files);
    playground.json("fs", "check", files.name());
    playground.json("fs", "delete", files.name(), "--retention", "0", "--force");
    Deadline.await("the prefix is empty", () -> objects(files).isEmpty());
  }

  private List<String> objects(Mounted files) {
    return await(bucket.list(files.name() + "/", "", 1000));
  }

  private List<String> slices(Mounted files) {
    return objects(files).stream().filter(key -> !key.endsWith("/owner")).toList();
  }

  private byte[] write(Path file, int length) throws IOException {
    byte[] content = new byte[length];
    random.nextBytes(content);
    Files.write(file, content);
    return content;
  }

  private static void assertHolds(Path file, byte[] content) throws IOException {
    assertThat(ByteBuffer.wrap(Files.readAllBytes(file))).isEqualTo(ByteBuffer.wrap(content));
  }

  private static void assertUnreadable(Path file) {
    assertThatThrownBy(() -> Files.readAllBytes(file)).hasMessageContaining("Input/output error");
  }
}

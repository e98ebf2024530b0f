package io.kurve.dist;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.blockdev.keeper.KeeperChannel;
import io.kurve.blockdev.keeper.KeeperMain;
import io.kurve.blockdev.keeper.KeeperMessage;
import io.kurve.blockdev.keeper.KeptAttachment;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.VolumeId;
import io.kurve.linux.posix.Posix;
import io.kurve.testkit.log.Conditions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * What runs in a keeper's container: the image's launcher, kurve-listen and the keeper, whose JVM
 * starts when the test lets it (ADR 053).
 */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("slow")
final class KeeperContainerTest {
  private static final Path IMAGE = Path.of("src/image").toAbsolutePath();
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final int DEVICES = 50;

  @TempDir Path folder = Path.of("");
  private final List<Process> started = new ArrayList<>();

  /**
   * A host of the keeper before: says that it serves, deposits all without waiting, asks for a
   * successor, and dies.
   */
  static final class Host {
    private Host() {}

    /** With a second argument it is slow, and on a kernel that sends nothing again. */
    public static void main(String[] arguments) throws Exception {
      boolean slow = arguments.length > 1;
      KeeperChannel keeper = KeeperChannel.connect(Path.of(arguments[0]));
      keeper.send(new KeeperMessage.Serving());
      if (slow) {
        Files.createFile(Path.of(arguments[1]));
        var _ = (KeeperMessage.HandOver) keeper.receive().orElseThrow().message();
      }
      int descriptor = new Posix().open("/dev/null", Posix.O_RDONLY);
      for (int i = 1; i <= DEVICES; i++) {
        KeptAttachment kept =
            new KeptAttachment(
                new AttachmentId(i),
                new KeptAttachment.KeptVolume(new VolumeId(i), "v" + i, 1 << 24, 512, false, 1),
                new KeptAttachment.KeptDevice(i, "link"),
                new KeptAttachment.KernelTerms(1, 4096, !slow));
        keeper.sendWaiting(new KeeperMessage.Deposit(kept), descriptor, descriptor, descriptor);
      }
      if (slow) {
        var _ = System.in.read();
      } else {
        keeper.send(new KeeperMessage.Replace());
      }
    }
  }

  @BeforeEach
  void aKeeperWasThere() throws IOException {
    Files.createFile(folder.resolve("keeper.lock"));
    Path java = Files.createDirectories(folder.resolve("bin")).resolve("java");
    Files.writeString(
        java,
        """
        #!/bin/sh
        touch '%1$s/starting'
        until [ -e '%1$s/go' ]; do sleep 0.02; done
        rm '%1$s/starting' '%1$s/go'
        until [ "$1" = keeper ]; do shift; done
        shift
        exec '%2$s' "$@"
        """
            .formatted(folder, String.join("' '", java(KeeperMain.class))));
    Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwx------"));
  }

  @AfterEach
  void end() throws InterruptedException {
    for (Process process : started) {
      List<ProcessHandle> children = process.descendants().toList();
      process.destroyForcibly().waitFor();
      children.forEach(ProcessHandle::destroyForcibly);
    }
  }

  @Test
  void rule31ASuccessorThatCameFirstGetsAllThatADeadHostLeftInTheQueue() throws Exception {
    Process container = startContainer();
    letKeeperStart();
    await("ready");
    container.children().forEach(ProcessHandle::destroyForcibly);
    await("starting");

    try (KeeperChannel successor = succeed()) {
      assertThat(startHost().waitFor()).isZero();
      letKeeperStart();

      assertThat(given(successor)).isEqualTo(DEVICES);
      successor.send(new KeeperMessage.Remove(new AttachmentId(1)));
      assertThat(successor.receive().orElseThrow().message())
          .as("it is not asked to hand over")
          .isEqualTo(new KeeperMessage.Done());
    }
  }

  @Test
  void rule31AKeeperThatIsToldToStopWhileItStartsHoldsWhatIsInTheQueue() throws Exception {
    Process container = startContainer();
    assertThat(startHost().waitFor()).isZero();
    container.toHandle().destroy();
    letKeeperStart();
    Conditions.await(
        "the keeper has heard of it",
        PATIENCE,
        () ->
            !container.isAlive() || said().contains("not stopping until a volume host is serving"));
    assertThat(container.isAlive()).as(said()).isTrue();

    try (KeeperChannel successor = succeed()) {
      assertThat(given(successor)).isEqualTo(DEVICES);
      successor.send(new KeeperMessage.Serving());

      assertThat(container.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
    }
  }

  @Test
  void aHostIsNotKilledEarlyForBeingAskedToGoBeforeItsDepositsCame() throws Exception {
    startContainer();
    Process host = startHost(folder.resolve("serving").toString());
    await("serving");

    try (KeeperChannel successor = succeed()) {
      letKeeperStart();
      Conditions.await(
          "its time is over", PATIENCE, () -> !host.isAlive() || said().contains("gets more time"));
      host.getOutputStream().close();

      assertThat(host.waitFor()).as(said()).isZero();
      assertThat(given(successor)).isEqualTo(DEVICES);
    }
  }

  @Test
  void aKeeperThatIsKilledBeforeItServesEndsItsContainer() throws Exception {
    Process container = startContainer();
    container.children().forEach(ProcessHandle::destroyForcibly);

    assertThat(container.waitFor()).isEqualTo(137);
  }

  private Process startContainer() throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(
            IMAGE.resolve("kurve").toString(),
            "keeper",
            "--socket",
            socket().toString(),
            "--run-dir",
            folder.toString(),
            "--ready-file",
            folder.resolve("ready").toString(),
            "--restarted-by",
            "supervisor");
    builder.environment().merge("PATH", folder.resolve("bin") + ":" + IMAGE, (a, b) -> b + ":" + a);
    Process container = start(builder);
    await("starting");
    return container;
  }

  private void letKeeperStart() throws IOException {
    Files.createFile(folder.resolve("go"));
  }

  private Process startHost(String... more) throws IOException {
    List<String> command = new ArrayList<>(java(Host.class));
    command.add(socket().toString());
    command.addAll(List.of(more));
    return start(new ProcessBuilder(command));
  }

  private Process start(ProcessBuilder builder) throws IOException {
    Process process =
        builder
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(folder.resolve("said").toFile()))
            .start();
    started.add(process);
    return process;
  }

  private KeeperChannel succeed() throws IOException {
    KeeperChannel successor = KeeperChannel.connect(socket());
    successor.send(new KeeperMessage.Succeed());
    return successor;
  }

  private static int given(KeeperChannel successor) throws IOException {
    for (int count = 0; ; count++) {
      KeeperChannel.Received received = successor.receive().orElseThrow();
      if (!(received.message() instanceof KeeperMessage.Given)) {
        assertThat(received.message()).isEqualTo(new KeeperMessage.AllGiven());
        return count;
      }
      for (int descriptor : received.descriptors()) {
        new Posix().close(descriptor);
      }
    }
  }

  private Path socket() {
    return folder.resolve("socket");
  }

  private void await(String file) {
    Conditions.await(file, PATIENCE, () -> Files.exists(folder.resolve(file)));
  }

  private String said() {
    try {
      return Files.readString(folder.resolve("said"));
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private static List<String> java(Class<?> main) {
    return List.of(
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "--enable-native-access=ALL-UNNAMED",
        "-Xmx32m",
        "-XX:+UseSerialGC",
        "-XX:TieredStopAtLevel=1",
        "-cp",
        System.getProperty("java.class.path"),
        main.getName());
  }
}

package io.kurve.blockdev.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.blockdev.block.AttachmentOpener;
import io.kurve.blockdev.block.AttachmentReleaser;
import io.kurve.blockdev.block.BlockDevices;
import io.kurve.blockdev.block.HostFixture;
import io.kurve.blockdev.block.Inheritance;
import io.kurve.blockdev.block.RunDirectory;
import io.kurve.blockdev.block.VolumeHost;
import io.kurve.blockdev.keeper.KeptAttachment;
import io.kurve.blockdev.keeper.OldKernel;
import io.kurve.core.metadata.VolumeHostService.AttachedDevice;
import io.kurve.core.time.SystemRandom;
import io.kurve.linux.posix.DescriptorOwner;
import io.kurve.linux.posix.MountTable;
import io.kurve.linux.posix.Posix;
import io.kurve.testkit.disk.LoopDeviceLock;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Hosts in processes of their own go on with each other's device, under a real keeper and fio. They
 * are told that the kernel cannot resend requests. KeeperIT runs with the kernel as it is.
 */
@Timeout(300)
@Tag("slow")
@ExtendWith(LoopDeviceLock.class)
class HandOverTest {
  private static final String MAIN = "io.kurve.blockdev.keeper.KeeperMain";

  /** Together they want more buffers than there are. A successor resumes them before demo. */
  private static final List<String> STALLED = List.of("s1", "s2", "s3", "s4");

  @TempDir Path directory = Path.of("/");

  /** A volume host without a cluster. */
  static final class Host {
    private Host() {}

    public static void main(String[] args) throws Exception {
      Path directory = Path.of(args[0]);
      DescriptorOwner descriptors = new DescriptorOwner(new Posix());
      KeeperLink link = KeeperLink.connect(directory.resolve("keeper.sock"), descriptors);
      List<KeptAttachment> left = link.succeed();
      RunDirectory run = RunDirectory.lock(directory.resolve("run"));
      BlockDevices kernel =
          BlockDevices.in(
              run,
              directory.resolve("links"),
              new BlockDevices.Held(descriptors, link),
              new Posix(),
              new CollectorRegistry(),
              (what, cause) -> new AssertionError(what, cause));
      ExecutorService executor = Executors.newFixedThreadPool(4);
      AttachmentReleaser releaser = new AttachmentReleaser(new SystemRandom());
      VolumeHost host =
          new VolumeHost(
              new AttachmentOpener(
                  (name, request, takeOver) ->
                      CompletableFuture.completedFuture(volume(directory, name)),
                  run,
                  kernel.devices(),
                  releaser),
              kernel.devices(),
              releaser,
              executor,
              VolumeHost.Conditions.STANDARD);
      Inheritance inheritance =
          new Inheritance(
              kernel.mounts(),
              kernel.devices(),
              descriptors,
              link,
              resumption -> {
                try {
                  return CompletableFuture.completedFuture(new FileVolume(directory, resumption));
                } catch (IOException e) {
                  throw new UncheckedIOException(e);
                }
              });
      List<KeptAttachment> known = left.stream().map(OldKernel::withoutResending).toList();
      kernel.leftovers().keep(inheritance.goOn(known, host));
      kernel.leftovers().clear();
      AttachedDevice device = HostFixture.await(host.attach("demo"));
      if (List.of(args).contains("stalled")) {
        STALLED.forEach(name -> HostFixture.await(host.attach(name)));
      }
      link.serve(
          () -> {
            try {
              host.handOver(Duration.ofSeconds(2));
            } catch (InterruptedException e) {
              throw new IllegalStateException(e);
            }
            Runtime.getRuntime().halt(75);
          },
          () -> {
            host.shutDown();
            Runtime.getRuntime().halt(0);
          });
      Path started = directory.resolve("started.new");
      Files.writeString(started, ProcessHandle.current().pid() + " " + device.device());
      Files.move(started, directory.resolve("started"), StandardCopyOption.ATOMIC_MOVE);
      Thread.currentThread().join();
    }

    private static FileVolume volume(Path directory, String name) {
      try {
        return new FileVolume(directory, name, name.equals("demo") ? 7 : STALLED.indexOf(name) + 1);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  @Test
  void rule29HostsGoInEveryWayAndFioSeesNothing() throws Exception {
    Process keeper = startKeeper();
    try {
      Serving first = awaitOther(0);
      Process fio = fio(first.device());
      assertThat(fio.waitFor(1, TimeUnit.SECONDS)).isFalse();
      HostFixture.run("kill", "-KILL", Long.toString(first.pid()));
      Serving second = awaitOther(first.pid());
      assertThat(second.device()).isEqualTo(first.device());
      assertThat(fio.waitFor(1, TimeUnit.SECONDS)).isFalse();
      HostFixture.run("kill", "-STOP", Long.toString(second.pid()));
      replace();
      assertThat(ProcessHandle.of(second.pid())).as("it must not come back").isEmpty();
      Serving third = awaitOther(second.pid());
      assertThat(fio.waitFor(1, TimeUnit.SECONDS)).isFalse();
      replace();
      Serving fourth = awaitOther(third.pid());
      assertThat(fourth.device()).isEqualTo(first.device());
      requireVerified(fio, "fio.out");
    } finally {
      end(keeper);
    }
  }

  @Test
  @Tag("long")
  void rule31AHostWhoseKeeperDiesServesOnAndTheNextKeeperHoldsAll() throws Exception {
    Process keeper = startKeeper();
    try {
      Serving host = awaitOther(0);
      assertThat(keeper.destroyForcibly().waitFor()).isNotZero();
      keeper = startKeeper();
      Process fio = fio(host.device());
      // The new one has it all once it can give it to another.
      HostFixture.awaitTrue("replaced", () -> isReplaced());
      Serving next = awaitOther(host.pid());
      assertThat(next.device()).isEqualTo(host.device());
      requireVerified(fio, "fio.out");
    } finally {
      end(keeper);
    }
  }

  @Test
  @Tag("long")
  void rule29ManyKillsUnderRequestsOfAllSizesCauseNoError() throws Exception {
    Process keeper = startKeeper();
    try {
      Serving host = awaitOther(0);
      // After five short lives in a row, the keeper would delay the next start.
      for (int kill = 0; kill < 5; kill++) {
        Process fio =
            fio(
                host.device(),
                "4k",
                64,
                "fio.out",
                "--bssplit=4k/40:16k/20:128k/20:1m/20",
                "--time_based",
                "--runtime=3");
        assertThat(fio.waitFor(1, TimeUnit.SECONDS)).isFalse();
        HostFixture.run("kill", "-KILL", Long.toString(host.pid()));
        host = awaitOther(host.pid());
        requireVerified(fio, "fio.out");
      }
    } finally {
      end(keeper);
    }
  }

  @Test
  @Tag("long")
  void rule29AKilledHostOfAnEarlierReleaseMeansErrorsAndALine() throws Exception {
    Process keeper = startKeeper();
    try {
      Serving first = awaitOther(0);
      Process fio = fio(first.device());
      assertThat(fio.waitFor(1, TimeUnit.SECONDS)).isFalse();
      // Such a host leaves a zero in the marker of its memory file.
      String clearMarker =
          "dd if=/dev/zero bs=8 seek=3 count=1 conv=notrunc of=$(find /proc/%d/fd -lname '/memfd:kurve*')"
              .formatted(keeper.pid());
      HostFixture.run("sh", "-c", clearMarker);
      HostFixture.run("kill", "-KILL", Long.toString(first.pid()));
      assertThat(fio.waitFor(120, TimeUnit.SECONDS)).isTrue();
      assertThat(Files.readString(directory.resolve("fio.out"))).contains("Input/output error");
      Serving second = awaitOther(first.pid());
      assertThat(Files.readString(directory.resolve("keeper.out")))
          .contains("of volume demo: its device is lost")
          .contains("which this kernel can't resend");
      HostFixture.run("dd", "if=" + second.device(), "of=/dev/null", "bs=4k", "count=1");
    } finally {
      end(keeper);
    }
  }

  @Test
  @Tag("long")
  void rule29StalledDevicesWithoutBuffersDoNotHoldUpASuccessor() throws Exception {
    Process keeper = startKeeper("stalled");
    try {
      Serving first = awaitOther(0);
      List<Process> writers = new ArrayList<>();
      for (String name : STALLED) {
        Files.createFile(directory.resolve(name + ".stalled"));
        writers.add(fio(directory.resolve("links/" + name).toString(), "128k", 64, name + ".out"));
      }
      requireVerified(fio(first.device()), "fio.out");

      HostFixture.run("kill", "-KILL", Long.toString(first.pid()));
      Serving second = awaitOther(first.pid());
      replace();
      requireVerified(fio(awaitOther(second.pid()).device()), "fio.out");

      assertThat(writers).allMatch(Process::isAlive);
      endStalls();
      for (String name : STALLED) {
        requireVerified(writers.get(STALLED.indexOf(name)), name + ".out");
      }
    } finally {
      endStalls();
      end(keeper);
    }
  }

  private void endStalls() throws IOException {
    for (String name : STALLED) {
      Files.deleteIfExists(directory.resolve(name + ".stalled"));
    }
  }

  private void requireVerified(Process fio, String output) throws Exception {
    assertThat(fio.waitFor(240, TimeUnit.SECONDS)).isTrue();
    assertThat(fio.exitValue()).as(Files.readString(directory.resolve(output))).isZero();
  }

  private record Serving(long pid, String device) {}

  private Serving awaitOther(long than) throws IOException {
    Path started = directory.resolve("started");
    HostFixture.awaitTrue(
        "a host other than " + than, () -> Files.exists(started) && read().pid() != than);
    return read();
  }

  private Serving read() {
    try {
      String[] words = Files.readString(directory.resolve("started")).split(" ");
      return new Serving(Long.parseLong(words[0]), words[1]);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void replace() throws IOException, InterruptedException {
    HostFixture.run(java(MAIN, "--replace", "--socket", socket()));
  }

  private boolean isReplaced() {
    try {
      return HostFixture.tryRun(java(MAIN, "--replace", "--socket", socket())).exitCode() == 0;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private Process startKeeper(String... more) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                java(
                    MAIN,
                    "--socket",
                    socket(),
                    "--run-dir",
                    directory.resolve("run").toString(),
                    "--ready-file",
                    directory.resolve("keeper.ready").toString(),
                    "--")));
    command.addAll(List.of(java(Host.class.getName(), directory.toString())));
    command.addAll(List.of(more));
    return new ProcessBuilder(command)
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.appendTo(directory.resolve("keeper.out").toFile()))
        .start();
  }

  private String socket() {
    return directory.resolve("keeper.sock").toString();
  }

  private static String[] java(String main, String... arguments) {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=ALL-UNNAMED",
                "-Xmx128m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                main));
    command.addAll(List.of(arguments));
    return command.toArray(String[]::new);
  }

  private Process fio(String device) throws IOException {
    return fio(device, "4k", 16, "fio.out");
  }

  private Process fio(String device, String size, int depth, String output, String... more)
      throws IOException {
    Stream<String> command =
        Stream.of(
            "fio",
            "--name=verify",
            "--filename=" + device,
            "--rw=randwrite",
            "--bs=" + size,
            "--size=" + FileVolume.SIZE / 2,
            "--ioengine=libaio",
            "--direct=1",
            "--iodepth=" + depth,
            "--verify=crc32c",
            "--verify_fatal=1",
            "--verify_state_save=0",
            "--verify_backlog=512");
    return new ProcessBuilder(Stream.concat(command, Stream.of(more)).toList())
        .redirectErrorStream(true)
        .redirectOutput(directory.resolve(output).toFile())
        .start();
  }

  private void end(Process keeper) throws Exception {
    keeper.destroy();
    assertThat(keeper.waitFor(120, TimeUnit.SECONDS)).isTrue();
    String said = Files.readString(directory.resolve("keeper.out"));
    assertThat(MountTable.own().mounts())
        .as(said)
        .noneMatch(mount -> mount.point().startsWith(directory.toString()));
    assertThat(HostFixture.run("losetup", "-a")).as(said).doesNotContain(directory.toString());
  }
}

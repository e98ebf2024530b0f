package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.dist.process.Shell.Result;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.extension.ExtendWith;

/** A volume host goes, in order or not, and another goes on with its devices under I/O. */
@Tag("long")
@TestInstance(Lifecycle.PER_CLASS)
@ExtendWith(SharedPlayground.class)
@Order(SharedPlayground.ORDER)
final class KeeperIT {

  /** So long a host lives before its end: one that ends sooner is started again more slowly. */
  private static final Duration SETTLES = Duration.ofSeconds(6);

  private static final long BESIDE_FIO = 400L << 20;

  private final TestPlayground playground;

  KeeperIT(TestPlayground playground) {
    this.playground = playground;
  }

  @BeforeEach
  void awaitWhole() throws Exception {
    playground.upAgain();
    playground.awaitWhole();
  }

  private interface End {
    void of(ProcessHandle host) throws Exception;
  }

  @Test
  void rule29ThreeVolumeHostsKilledUnderFioAreNotNoticed() throws Exception {
    endUnderFio("kill -9", 3, TestPlayground::kill9);
  }

  @Test
  void rule29AGracefulRestartIsNotNoticed() throws Exception {
    endUnderFio("SIGTERM", 2, host -> TestPlayground.signal(host, "TERM"));
  }

  @Test
  void rule29AReplacedVolumeHostIsNotNoticed() throws Exception {
    endUnderFio("kurve keeper --replace", 2, host -> replace().ok());
  }

  @Test
  void rule29AStoppedVolumeHostDoesNotComeBack() throws Exception {
    try (SteadyFio _ = SteadyFio.start(playground.device(), "32m");
        OverlappingWriters _ = OverlappingWriters.start(playground.device(), BESIDE_FIO)) {
      Written written = new Written(playground.device());
      ProcessHandle host = playground.handle("host-1");
      written.awaitProgress();
      TestPlayground.signal(host, "STOP");
      replace().ok();
      assertThat(host.isAlive()).isFalse();
      Shell.run("kill", "-CONT", Long.toString(host.pid())); // there is nobody
      written.awaitProgress();
    }
  }

  @Test
  void rule31AKeeperThatDiesIsReplacedAndGetsAllFromTheHost() throws Exception {
    try (SteadyFio _ = SteadyFio.start(playground.device(), "32m");
        OverlappingWriters _ = OverlappingWriters.start(playground.device(), BESIDE_FIO)) {
      Written written = new Written(playground.device());
      ProcessHandle host = playground.handle("host-1");
      ProcessHandle keeper = playground.handle("keeper-1");
      written.awaitProgress();
      TestPlayground.kill9(keeper);
      written.awaitProgress();
      assertThat(host.isAlive()).isTrue();
      playground.upAgain();
      assertThat(playground.handle("host-1")).as("it served on").isEqualTo(host);
      Deadline.await(
          "the next keeper holds the device",
          () ->
              playground
                  .log("host-1")
                  .contains("reconnected to a keeper and sent it 1 attachments"));
      TestPlayground.kill9(host);
      written.awaitProgress();
    }
  }

  @Test
  void aHostThatIsKilledWhileADetachWritesOutIsFollowedByAnother() throws Exception {
    String device = playground.device();
    List<ProcessHandle> away = new ArrayList<>();
    for (int i = 1; i <= 3; i++) {
      away.add(playground.handle("chunkserver-" + i));
    }
    ProcessHandle host = playground.handle("host-1");
    Shell.run("dd", "if=/dev/zero", "of=" + device, "bs=1M", "count=8", "conv=fsync").ok();
    Shell.Running detach;
    try {
      for (ProcessHandle chunkserver : away) {
        TestPlayground.signal(chunkserver, "STOP");
      }
      Shell.run("dd", "if=" + Shell.ROOT.resolve("README.md"), "of=" + device, "bs=64k").ok();
      detach = playground.start("volume", "detach", "demo");
      Deadline.await("it is written out", () -> writesOut(device));
      long before = handOvers();
      TestPlayground.kill9(host);
      Deadline.await("another host serves it", () -> handOvers() > before);
    } finally {
      for (ProcessHandle chunkserver : away) {
        TestPlayground.signal(chunkserver, "CONT");
      }
    }
    Result detached = Shell.await(detach);
    System.out.println("the detach whose host was killed: " + detached.err());
    Deadline.await("it is written", () -> !writesOut(device));
    Shell.run("cmp", "-n", "4096", Shell.ROOT.resolve("README.md").toString(), device).ok();
    playground.awaitCommands("host-1");
    playground.kurve("volume", "detach", "demo").ok();
    playground.kurve("volume", "attach", "demo").ok();
    Path again = Path.of(playground.device());
    Shell.run("cmp", "-n", "4096", Shell.ROOT.resolve("README.md").toString(), again.toString())
        .ok();
  }

  @Test
  void rule29AHostThatWasFencedWhileItWasDownIsFollowedByErrorsOnly() throws Exception {
    String device = playground.device();
    ProcessHandle host = playground.handle("host-1");
    ProcessHandle keeper = playground.handle("keeper-1");
    Shell.Running writer =
        Shell.start("dd", "if=/dev/zero", "of=" + device, "bs=4k", "count=64k", "oflag=direct");
    new Written(device).awaitProgress();
    TestPlayground.signal(keeper, "STOP"); // nobody follows yet
    try {
      assertThat(host.destroyForcibly()).isTrue();
      // Nobody but its keeper can take it away, but it runs no more and has nothing open.
      Deadline.await("the host is dead", () -> TestPlayground.commandLine(host.pid()).isEmpty());
      playground.kurve("volume", "detach", "demo", "--force").ok();
    } finally {
      TestPlayground.signal(keeper, "CONT");
    }
    assertThat(Shell.await(writer).err()).contains("Input/output error");
    Result read = Shell.run("dd", "if=" + device, "of=/dev/null", "count=1", "iflag=direct");
    assertThat(read.exit()).isNotZero();
    playground.awaitCommands("host-1");
    playground.kurve("volume", "attach", "demo").ok();
    Shell.run("dd", "if=" + playground.device(), "of=/dev/null", "count=1", "iflag=direct").ok();
  }

  /** All tests write to the same log. */
  private long handOvers() throws Exception {
    return playground.log("host-1").lines().filter(line -> line.contains("demo resumed")).count();
  }

  private static boolean writesOut(String device) {
    return ProcessHandle.allProcesses()
        .map(process -> TestPlayground.commandLine(process.pid()))
        .anyMatch(line -> line.startsWith("sync\0") && line.contains(device + "\0"));
  }

  private void endUnderFio(String how, int times, End end) throws Exception {
    String device = playground.device();
    try (SteadyFio _ = SteadyFio.start(playground.device(), "32m");
        OverlappingWriters _ = OverlappingWriters.start(playground.device(), BESIDE_FIO)) {
      Written written = new Written(device);
      written.awaitProgress();
      for (int i = 0; i < times; i++) {
        endOnce(how, end, written);
      }
    }
    assertThat(playground.device()).as("the same one all the time").isEqualTo(device);
  }

  private void endOnce(String how, End end, Written written) throws Exception {
    ProcessHandle host = playground.handle("host-1");
    Instant settled = host.info().startInstant().orElseThrow().plus(SETTLES);
    Deadline.await("the host has settled", () -> Instant.now().isAfter(settled));
    try (StallWatch watch = StallWatch.of(written::sectors)) {
      end.of(host);
      host.onExit().get();
      written.awaitProgress();
      watch.report(how + " of the volume host");
    }
  }

  private Result replace() throws Exception {
    return Shell.kurve(
        "keeper",
        "--replace",
        "--socket",
        playground.directory().resolve("host-1/run/fd.sock").toString());
  }
}

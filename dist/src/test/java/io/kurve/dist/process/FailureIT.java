package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.dist.process.Shell.Result;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.extension.ExtendWith;

/** Processes die, hang and move under I/O, on one playground: each test begins with a whole one. */
@TestInstance(Lifecycle.PER_CLASS)
@ExtendWith(SharedPlayground.class)
@Order(SharedPlayground.ORDER)
final class FailureIT {

  private final TestPlayground playground;

  FailureIT(TestPlayground playground) {
    this.playground = playground;
  }

  @BeforeEach
  void awaitWhole() throws Exception {
    playground.upAgain();
    playground.awaitWhole();
    Shell.run(Fio.wipe(playground.device(), "64m")).ok();
  }

  @Test
  void aKilledChunkserverIsNotNoticedByFio() throws Exception {
    String killed;
    try (SteadyFio _ = SteadyFio.start(playground.device(), "256m")) {
      Written written = new Written(playground.device());
      written.awaitProgress();
      killed = oneThatLeads(written);
      try (StallWatch watch = StallWatch.of(written::sectors)) {
        TestPlayground.kill9(playground.handle(killed));
        written.awaitProgress();
        written.awaitProgress();
        watch.report("a chunkserver was killed");
      }
      playground.upAgain();
    }

    playground.awaitHealth("ok");
    // A replica is healthy once its log is nearly complete, but counts entries as it applies them.
    Deadline.await(
        killed + " counts what it missed",
        () -> caughtUp(killed, "log") + caughtUp(killed, "delta") > 0);
    assertThat(caughtUp(killed, "full")).isZero();
  }

  /** Of what is being written: a segment lies on one copyset, and a follower's death is easy. */
  private String oneThatLeads(Written written) throws Exception {
    Map<String, String> metrics = new TreeMap<>();
    Map<String, Double> counted = new TreeMap<>();
    for (String name : List.of("chunkserver-1", "chunkserver-2", "chunkserver-3")) {
      metrics.put(name, playground.process(name).get("metrics").asText());
    }
    for (Map.Entry<String, String> server : metrics.entrySet()) {
      counted.put(server.getKey(), -replicated(server.getValue()));
    }
    written.awaitProgress();
    written.awaitProgress();
    for (Map.Entry<String, String> server : metrics.entrySet()) {
      counted.merge(server.getKey(), replicated(server.getValue()), Double::sum);
    }
    Map.Entry<String, Double> most =
        Collections.max(counted.entrySet(), Map.Entry.comparingByValue());
    assertThat(most.getValue()).as("what a chunkserver has replicated").isPositive();
    return most.getKey();
  }

  private static double replicated(String metrics) throws Exception {
    return TestPlayground.metricAt(
        metrics, "kurve_chunkserver_stage_seconds_count", "stage=\"replicate\"");
  }

  private double caughtUp(String name, String kind) throws Exception {
    return playground.metric(name, "kurve_catch_up_bytes_total", "kind=\"" + kind + "\"");
  }

  @Test
  @Tag("long")
  void aChunkserverThatHangsIsNotNoticedByFio() throws Exception {
    try (SteadyFio _ = SteadyFio.start(playground.device(), "256m")) {
      Written written = new Written(playground.device());
      written.awaitProgress();
      ProcessHandle hangs = playground.handle(oneThatLeads(written));
      try {
        try (StallWatch watch = StallWatch.of(written::sectors)) {
          TestPlayground.signal(hangs, "STOP");
          written.awaitProgress();
          written.awaitProgress();
          watch.report("a chunkserver hung");
        }
        Deadline.await("the MDS misses it", () -> !playground.health().equals("ok"));
        written.awaitProgress();
      } finally {
        TestPlayground.signal(hangs, "CONT");
      }
    }
    playground.awaitWhole();
  }

  @Test
  @Tag("long")
  void rule18TwoChunkserversSwapAddressesUnderLoad() throws Exception {
    List<ProcessHandle> swapped = new ArrayList<>();
    List<ProcessHandle> both =
        List.of(playground.handle("chunkserver-1"), playground.handle("chunkserver-2"));
    List<String> first = command("chunkserver-1");
    List<String> second = command("chunkserver-2");
    try {
      try (SteadyFio _ = SteadyFio.start(playground.device(), "64m")) {
        Written written = new Written(playground.device());
        written.awaitProgress();
        for (ProcessHandle process : both) {
          TestPlayground.kill9(process);
        }
        swapped.add(start(withPortsOf(first, second)));
        swapped.add(start(withPortsOf(second, first)));
        written.awaitProgress();
      }
      playground.awaitHealth("ok");
    } finally {
      for (ProcessHandle process : swapped) {
        TestPlayground.kill9(process);
      }
    }
    playground.upAgain();
    playground.awaitWhole();
    Shell.run("dd", "if=" + playground.device(), "of=/dev/null", "bs=1M", "count=64").ok();
  }

  private List<String> command(String name) throws Exception {
    String line = TestPlayground.commandLine(playground.handle(name).pid());
    return List.of(line.split("\0"));
  }

  private static List<String> withPortsOf(List<String> command, List<String> other) {
    List<String> mixed = new ArrayList<>(command);
    for (String option : List.of("--data-port", "--control-port", "--metrics-port")) {
      mixed.set(command.indexOf(option) + 1, other.get(other.indexOf(option) + 1));
    }
    return mixed;
  }

  private static ProcessHandle start(List<String> command) throws Exception {
    return new ProcessBuilder(command)
        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
        .redirectError(ProcessBuilder.Redirect.DISCARD)
        .start()
        .toHandle();
  }

  @Test
  @Tag("long")
  void twoKilledChunkserversStallIoUntilOneIsBack() throws Exception {
    ProcessHandle first = playground.handle("chunkserver-1");
    ProcessHandle third = playground.handle("chunkserver-3");
    List<String> again = command("chunkserver-1");
    String metrics = playground.process("chunkserver-1").get("metrics").asText();
    Shell.Running fio = fio("64m");
    Written written = new Written(playground.device());
    written.awaitProgress();
    TestPlayground.kill9(first);
    TestPlayground.kill9(third);
    playground.awaitHealth("stalled");
    long stalledAt = written.sectors();
    assertThat(playground.health()).isEqualTo("stalled");
    assertThat(written.sectors()).isEqualTo(stalledAt);
    assertThat(fio.process().isAlive()).isTrue();
    long begin = System.nanoTime();
    ProcessHandle back = start(again);
    try {
      Deadline.await("writes go on", () -> written.sectors() > stalledAt);
      System.out.printf(
          "two chunkservers were killed: I/O went on %d ms after one was started%n",
          Deadline.since(begin).toMillis());
      Shell.await(fio).ok();
      assertThat(TestPlayground.metricAt(metrics, "kurve_catch_up_bytes_total", "kind=\"full\""))
          .isZero();
    } finally {
      TestPlayground.kill9(back);
    }
    playground.upAgain();
    playground.awaitWhole();
    assertThat(caughtUp("chunkserver-3", "full")).isZero();
    assertThat(caughtUp("chunkserver-3", "log") + caughtUp("chunkserver-3", "delta")).isPositive();
  }

  @Test
  @Tag("long")
  void aKilledMdsStopsNoIoButToWhatIsNotMapped() throws Exception {
    playground.kurve("volume", "create", "late", "--size", "64MiB").ok();
    String late = playground.json("volume", "attach", "late").get("device").asText();
    Shell.run(Fio.verify(playground.device(), "16m")).ok();
    playground.kill9("mds-1");
    Shell.Running first =
        Shell.start("dd", "if=/dev/zero", "of=" + late, "bs=4k", "count=1", "oflag=direct");
    Shell.run(Fio.verify(playground.device(), "16m", "--offset=16m")).ok();
    assertThat(first.process().isAlive()).isTrue();
    playground.upAgain();
    Shell.await(first).ok();
    playground.awaitHealth("ok");
    Shell.run(Fio.verify(playground.device(), "16m", "--offset=32m")).ok();
    playground.kurve("volume", "detach", "late").ok();
    playground.kurve("volume", "delete", "late").ok();
  }

  @Test
  void whatWasAcknowledgedIsThereAfterEverythingWasKilled() throws Exception {
    Shell.run("mkfs.ext4", "-q", "-F", playground.device()).ok();
    Path mnt = playground.mount();
    Shell.run(Fio.verify(mnt + "/before", "16m", "--end_fsync=1")).ok();
    List<ProcessHandle> everything = playground.handles();
    Shell.Running fio =
        Shell.start(Fio.verify(mnt + "/during", "64m", "--time_based", "--runtime=60"));
    new Written(playground.device()).awaitProgress();
    for (ProcessHandle process : everything) {
      TestPlayground.kill9(process);
    }
    assertThat(Shell.await(fio).exit()).isNotZero();
    for (Result refused :
        List.of(
            playground.kurve("playground", "down"),
            playground.kurve("playground", "destroy", "--yes"))) {
      assertThat(refused.exit()).isEqualTo(5);
      assertThat(refused.err()).contains("mounted at " + mnt);
    }
    playground.unmount();

    playground.upAgain();
    Path again = playground.mount();
    Shell.run(Fio.verify(again + "/before", "16m", "--verify_only")).ok();
    playground.unmount();
    Shell.run("e2fsck", "-fn", playground.device()).ok();
  }

  /** As a power cut of all machines at once, but for what the kernel still has of files. */
  @Test
  @Tag("long")
  void everyNumberThatWasAcknowledgedIsThereAfterEverythingWasKilled() throws Exception {

    NumberedWrites writes = new NumberedWrites();
    // The keeper first: it would start another host.
    List<ProcessHandle> everything = new ArrayList<>(List.of(playground.handle("keeper-1")));
    everything.addAll(playground.handles());
    writes.start(playground.device());
    Deadline.await("numbers are acknowledged", () -> writes.acknowledged() > 3000);
    everything.forEach(ProcessHandle::destroyForcibly);
    for (ProcessHandle process : everything) {
      process.onExit().get();
    }
    writes.awaitEnd();
    long begin = System.nanoTime();
    playground.upAgain();
    System.out.printf(
        "everything was killed after %d acknowledged writes: the device was back %d ms after `up`"
            + " began%n",
        writes.acknowledged(), Deadline.since(begin).toMillis());
    writes.verify(playground.device());
  }

  private Shell.Running fio(String size) throws Exception {
    return Shell.start(Fio.verify(playground.device(), size));
  }
}

package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.metadata.HostAndPort;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * One host runs git, rsync and a deployment by rename, and two hosts that only read must never see
 * an earlier state. {@code -Dkurve.leases.minutes=60} repeats the round of faults for an hour.
 *
 * <p>This JVM opens no file in a mount. A new child process would close its copy of the descriptor,
 * and so wait for the very host that it is meant to resume.
 */
@Tag("long")
final class LeaseFaultsIT {
  private static final Path PROGRAMS = Shell.ROOT.resolve("dist/src/test/workloads/site");
  private static final List<String> FILE_SYSTEMS = List.of("plain", "early");
  private static final int WRITER = 1;

  private final List<Shell.Running> followers = new ArrayList<>();

  @TempDir private Path folder;

  @Test
  @Timeout(value = 1, unit = TimeUnit.DAYS)
  void f37f40ReadersStayCurrentWhileHoldersArePausedCutOffAndKilled() throws Exception {
    Duration duration = Duration.ofMinutes(Long.getLong("kurve.leases.minutes", 0));
    try (TestPlayground playground =
        TestPlayground.up(folder, "--size", "16MiB", "--disk-size", "2GiB", "--hosts", "3")) {
      createAndMount(playground);
      await(start("change", WRITER));
      followers.addAll(start("follow", 2, 3));
      awaitReaders(start("verify", 2, 3));
      List<String> sessions = sessions(playground);

      long begin = System.nanoTime();
      for (int round = 1; round == 1 || Deadline.since(begin).compareTo(duration) < 0; round++) {
        changeUnderEachFault(playground, 2 + round % 2, 3 - round % 2);
        // `playground up` would replace a fenced mount.
        assertThat(sessions(playground)).as("no mount was fenced").isEqualTo(sessions);
        System.out.printf(
            "round %d ended after %d s: release %s is verified%n",
            round, Deadline.since(begin).toSeconds(), note("early", "deployed").strip());
      }

      createNotes("finished");
      await(followers);
      assertThat(playground.lostFiles("host-" + WRITER)).isEmpty();
      for (String name : FILE_SYSTEMS) {
        playground.json("fs", "check", name, "--data");
      }
    }
  }

  private void createAndMount(TestPlayground playground) throws Exception {
    playground.json("fs", "create", "plain", "--size", "64MiB");
    playground.json("fs", "create", "early", "--size", "64MiB", "--early-replies");
    for (String name : FILE_SYSTEMS) {
      Files.createDirectory(folder.resolve(name));
      for (int host = 1; host <= 3; host++) {
        String path = mount(name, host).toString();
        playground.json("fs", "mount", name, path, "--host", "host-" + host);
      }
    }
  }

  private void changeUnderEachFault(TestPlayground playground, int holder, int healthy)
      throws Exception {
    ProcessHandle process = playground.handle("host-" + holder);
    HostAndPort metaserver =
        HostAndPort.parse(playground.process("metaserver-1").get("address").asText());
    List<Callable<AutoCloseable>> holderFaults =
        List.of(
            () -> pause(process),
            () -> new NetworkCut(process, metaserver),
            () -> killAndRestart(playground, process));
    for (Callable<AutoCloseable> fault : holderFaults) {
      awaitLeases(playground, holder);
      List<Shell.Running> onTheHolder;
      try (AutoCloseable _ = fault.call()) {
        await(start("change", WRITER));
        // These must wait for the fault's end, and not use what their host has cached.
        onTheHolder = start("verify", holder);
        await(start("verify", healthy));
      }
      awaitReaders(onTheHolder);
      killDuringChanges(playground, "metaserver-1", holder);
    }
    killDuringChanges(playground, "host-" + WRITER, holder);
  }

  private void killDuringChanges(TestPlayground playground, String process, int holder)
      throws Exception {
    ProcessHandle victim = playground.handle(process);
    awaitLeases(playground, holder);
    List<Shell.Running> streams = start("stream", WRITER);
    List<Shell.Running> changes = start("change", WRITER);
    for (String name : FILE_SYSTEMS) {
      awaitProgress(
          streams,
          "creates and renames are acknowledged in " + name,
          () -> Files.exists(folder.resolve(name, "streaming")));
    }
    try (AutoCloseable _ = killAndRestart(playground, victim)) {
      createNotes("killed");
    }
    await(streams);
    await(changes);
    awaitReaders(start("verify", 2, 3));
  }

  private static AutoCloseable pause(ProcessHandle process) throws Exception {
    TestPlayground.signal(process, "STOP");
    return () -> TestPlayground.signal(process, "CONT");
  }

  /** Closing the result waits for the restart. */
  private static AutoCloseable killAndRestart(TestPlayground playground, ProcessHandle process)
      throws Exception {
    TestPlayground.kill9(process);
    Shell.Running restart = playground.start("playground", "up");
    return () -> Shell.await(restart).ok();
  }

  /** Otherwise the next fault would meet a host without leases. */
  private void awaitLeases(TestPlayground playground, int host) throws Exception {
    awaitCachedNames(
        playground,
        host,
        FILE_SYSTEMS.stream().map(name -> mount(name, host).resolve("current/version")).toList());
    await(start("list", host));
  }

  /** The kernel caches a name only while the host has a lease on it. */
  static void awaitCachedNames(TestPlayground playground, int host, List<Path> files)
      throws Exception {
    String metrics = playground.process("host-" + host).get("metrics").asText();
    Deadline.await(
        "the kernel caches names",
        () -> {
          double before = lookups(metrics);
          for (Path file : files) {
            for (int i = 0; i < 50; i++) {
              assertThat(file).exists();
            }
          }
          return lookups(metrics) - before < 50;
        });
  }

  private static double lookups(String metrics) throws Exception {
    return TestPlayground.metricAt(
        metrics, "kurve_fsclient_operation_seconds_count", "operation=\"lookup\"");
  }

  private static List<String> sessions(TestPlayground playground) throws Exception {
    List<String> ids = new ArrayList<>();
    Deadline.await(
        "the MDS knows a session of each mount",
        () -> {
          ids.clear();
          for (String name : FILE_SYSTEMS) {
            ids.addAll(playground.json("fs", "info", name).get("sessions").findValuesAsText("id"));
          }
          return ids.size() >= 3 * FILE_SYSTEMS.size();
        });
    return ids;
  }

  private void awaitReaders(List<Shell.Running> verifiers) throws Exception {
    await(verifiers);
    for (String name : FILE_SYSTEMS) {
      String release = note(name, "deployed");
      awaitProgress(
          followers,
          "the followers have read the latest release in " + name,
          () ->
              note(name, "followed-2").equals(release) && note(name, "followed-3").equals(release));
    }
  }

  /** Fails at once if one of the programs has failed. */
  private static void awaitProgress(
      List<Shell.Running> programs, String what, Deadline.Condition condition) throws Exception {
    Deadline.await(
        what,
        () -> {
          await(programs.stream().filter(program -> !program.process().isAlive()).toList());
          return condition.holds();
        });
  }

  /** Starts the action in both file systems on each of the hosts. */
  private List<Shell.Running> start(String action, int... hosts) throws Exception {
    List<Shell.Running> programs = new ArrayList<>();
    for (String name : FILE_SYSTEMS) {
      String notes = folder.resolve(name).toString();
      for (int host : hosts) {
        programs.add(Shell.start(PROGRAMS.toString(), notes, Integer.toString(host), action));
      }
    }
    return programs;
  }

  private static void await(List<Shell.Running> programs) throws Exception {
    for (Shell.Running program : programs) {
      Shell.await(program).ok();
    }
  }

  private Path mount(String fileSystem, int host) {
    return folder.resolve(fileSystem, "mount-" + host);
  }

  private String note(String fileSystem, String note) throws Exception {
    Path file = folder.resolve(fileSystem, note);
    return Files.exists(file) ? Files.readString(file) : "";
  }

  private void createNotes(String note) throws Exception {
    for (String name : FILE_SYSTEMS) {
      Files.createFile(folder.resolve(name, note));
    }
  }
}

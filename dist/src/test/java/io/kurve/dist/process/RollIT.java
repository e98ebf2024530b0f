package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ExitCode;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Chunkservers and the MDS are restarted one by one, each with a permit, under I/O. */
@Tag("long")
final class RollIT {
  private static final List<String> SERVERS =
      List.of("chunkserver-1", "chunkserver-2", "chunkserver-3");

  @Test
  void rule35NobodyNoticesThatAllServersAreRestartedAlsoWhileTwoDisksAreDrained(
      @TempDir Path folder) throws Exception {
    try (TestPlayground playground =
        TestPlayground.up(folder, "--size", "512MiB", "--disk-size", "2GiB", "--disks", "5")) {
      String device = playground.device();
      SteadyFio fio = SteadyFio.gentle(device);
      Written written = new Written(device);
      written.awaitProgress();
      String first = SERVERS.getFirst();
      Deadline.await(first + " may be stopped", () -> mayBeStopped(playground, first));
      Deadline.await("it leads nothing", () -> playground.disk(first).get("leaders").asInt() == 0);
      restartAll(playground, written, "restarted one by one");
      playground.kurve("disk", "drain", "chunkserver-4").ok();
      playground.kurve("disk", "drain", "chunkserver-5").ok();
      restartAll(playground, written, "restarted while two disks are drained");
      written.awaitProgress();
      fio.close();
      Shell.run(Fio.verify(device, "16m")).ok();
    }
  }

  private static void restartAll(TestPlayground playground, Written written, String how)
      throws Exception {
    try (StallWatch watch = StallWatch.of(written::requests)) {
      for (String server : SERVERS) {
        Deadline.await(server + " may be stopped", () -> mayBeStopped(playground, server));
        restart(playground, server);
      }
      restart(playground, "mds-1");
      watch.report("servers " + how);
    }
  }

  private static boolean mayBeStopped(TestPlayground playground, String server) throws Exception {
    int exit = playground.kurve("cluster", "ok-to-stop", server).exit();
    assertThat(exit).isIn(ExitCode.OK.number(), ExitCode.NOT_NOW.number());
    return exit == ExitCode.OK.number();
  }

  private static void restart(TestPlayground playground, String name) throws Exception {
    ProcessHandle process = playground.handle(name);
    assertThat(process.destroy()).isTrue();
    process.onExit().get();
    playground.upAgain();
  }
}

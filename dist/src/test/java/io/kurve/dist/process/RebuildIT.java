package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a disk held that dies for good, or is drained, goes to the fourth disk, under I/O. */
@Tag("long")
final class RebuildIT {
  private static final Duration GRACE = Duration.ofSeconds(10);

  @Test
  void rule15AfterTheGracePeriodAllCopysetsHaveThreeReplicasAgain(@TempDir Path folder)
      throws Exception {
    try (TestPlayground playground =
        TestPlayground.up(
            folder,
            "--size",
            "512MiB",
            "--disk-size",
            "2GiB",
            "--disks",
            "4",
            "--grace",
            GRACE.toSeconds() + "s")) {
      String device = playground.device();
      Shell.run(atRest(device, "--end_fsync=1")).ok();
      SteadyFio fio = SteadyFio.gentle(device);
      Written written = new Written(device);
      written.awaitProgress();
      playground.kill9("chunkserver-1");
      long begin = System.nanoTime();
      Deadline.await(
          "its replicas begin to move", () -> reasons(playground).contains("REPLICAS_MOVING"));
      Deadline.await(
          "only the disk itself is missing",
          () -> reasons(playground).equals(Set.of("DISK_OFFLINE")));
      System.out.printf(
          "chunkserver killed for good: three replicas again after %d ms, %d ms of them grace%n",
          Deadline.since(begin).toMillis(), GRACE.toMillis());
      playground.kurve("disk", "remove", "chunkserver-1").ok();
      assertThat(playground.json("cluster", "status").toString())
          .as("nobody hears of it any more")
          .doesNotContain("chunkserver-1");
      playground.awaitHealth("ok");
      written.awaitProgress();
      fio.close();

      // Without the new replicas none of its copysets has a majority now.
      playground.kill9("chunkserver-2");
      Shell.run(atRest(device, "--verify_only")).ok();
      Shell.run(Fio.verify(device, "16m")).ok();

      playground.upAgain();
      playground.awaitHealth("ok");
      // A disk that was removed is not missed: the cluster is well before it is heard of again.
      Deadline.await(
          "what it held before belongs to nobody",
          () ->
              playground
                  .log("chunkserver-1")
                  .lines()
                  .anyMatch(line -> line.matches(".*the replica of copyset-.*is removed.*")));
      Shell.run(atRest(device, "--verify_only")).ok();
    }
  }

  @Test
  void aDrainedDiskIsEmptiedUnderWritesAndCanBeTakenAway(@TempDir Path folder) throws Exception {
    try (TestPlayground playground =
        TestPlayground.up(folder, "--size", "512MiB", "--disk-size", "2GiB", "--disks", "4")) {
      String device = playground.device();
      Shell.run(atRest(device, "--end_fsync=1")).ok();
      SteadyFio fio = SteadyFio.gentle(device);
      Written written = new Written(device);
      written.awaitProgress();
      playground.kurve("disk", "replace", "chunkserver-1", "chunkserver-4").ok();
      long begin = System.nanoTime();
      Deadline.await(
          "its replicas begin to move",
          () ->
              playground.json("cluster", "status").get("reasons").findValuesAsText("text").stream()
                  .anyMatch(text -> text.matches(".*; [1-9][0-9]* (is|are) in progress.*")));
      playground.kill9("mds-1");
      playground.upAgain();
      Deadline.await(
          "it is empty",
          () -> {
            JsonNode disk = playground.disk("chunkserver-1");
            return disk.get("draining").asBoolean()
                && disk.get("copysets").asInt() == 0
                && disk.get("used_bytes").asLong() == 0;
          });
      System.out.printf(
          "chunkserver drained: empty after %d ms%n", Deadline.since(begin).toMillis());
      written.awaitProgress();
      fio.close();
      playground.awaitHealth("ok");

      // It is missed by nobody, and each of the others can be.
      playground.kill9("chunkserver-1");
      playground.kill9("chunkserver-2");
      Shell.run(atRest(device, "--verify_only")).ok();
      Shell.run(Fio.verify(device, "16m")).ok();
      playground.upAgain();
      playground.awaitHealth("ok");
      playground.kurve("disk", "undrain", "chunkserver-1").ok();
      assertThat(playground.disk("chunkserver-1").get("draining").asBoolean()).isFalse();
    }
  }

  @Test
  void rule15CopysetsGoOnWithTheLastOfTheirThreeDisks(@TempDir Path folder) throws Exception {
    try (TestPlayground playground =
        TestPlayground.up(folder, "--size", "512MiB", "--disk-size", "2GiB")) {
      String device = playground.device();
      Shell.run(atRest(device, "--end_fsync=1")).ok();
      playground.kill9("chunkserver-1");
      playground.kill9("chunkserver-2");
      Deadline.await(
          "both are given up by the MDS",
          () -> playground.kurve("copyset", "recover").out().contains("demo"));
      assertThat(reasons(playground)).contains("COPYSET_NO_QUORUM");
      playground.kurve("copyset", "recover", "--accept-loss").ok();
      Shell.run(atRest(device, "--verify_only")).ok();
      Shell.run(Fio.verify(device, "16m", "--end_fsync=1")).ok();

      playground.upAgain();
      for (String lost : List.of("chunkserver-1", "chunkserver-2")) {
        assertThat(playground.log(lost)).contains("its copyset has moved on to a later generation");
      }
      Shell.run(atRest(device, "--verify_only")).ok();
      Shell.run(Fio.verify(device, "16m", "--verify_only")).ok();
    }
  }

  private static String[] atRest(String device, String option) {
    return Fio.verify(device, "64m", "--offset=256m", "--bs=64k", option);
  }

  private static Set<String> reasons(TestPlayground playground) throws Exception {
    Set<String> codes = new TreeSet<>();
    for (JsonNode reason : playground.json("cluster", "status").get("reasons")) {
      codes.add(reason.get("code").asText());
    }
    return codes;
  }
}

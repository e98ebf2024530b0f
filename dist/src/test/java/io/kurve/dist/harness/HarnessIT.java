package io.kurve.dist.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * {@code -Dkurve.harness.minutes} says how long, {@code -Dkurve.harness.seed} with what seed; else
 * each run takes another.
 */
@Tag("long")
final class HarnessIT {
  private static final Path FOLDER = Path.of("target", "harness").toAbsolutePath();
  private static final int MINUTES = 5;
  private static final Duration FINDS = Duration.ofMinutes(6);

  /** What it leaves behind when it fails is there until the same seed runs again. */
  @Test
  @Timeout(value = 1, unit = TimeUnit.DAYS)
  void whateverGoesWrongAllThatClientsSeeIsExplained() throws Exception {
    Duration time = Duration.ofMinutes(Integer.getInteger("kurve.harness.minutes", MINUTES));
    long seed = Long.getLong("kurve.harness.seed", ThreadLocalRandom.current().nextInt(1_000_000));
    Path folder = FOLDER.resolve("seed-" + seed);
    Folders.remove(folder);
    Harness.Tally tally;
    try (Harness harness = new Harness(folder, seed, Optional.empty())) {
      tally = harness.run(time);
    }
    assertThat(tally.localReadBytes()).as("bytes read on the host's own machine").isPositive();
    Folders.remove(folder);
    System.out.printf(
        "harness: seed %d, %d min, %d rounds, %d requests, %d MiB of local reads, all explained%n",
        seed, time.toMinutes(), tally.rounds(), tally.requests(), tally.localReadBytes() >> 20);
  }

  /** Else it would find nothing, whatever there is. */
  @ParameterizedTest
  @EnumSource(PlantedBug.class)
  void aPlantedBugIsFound(PlantedBug bug) throws Exception {
    Path folder = FOLDER.resolve(bug.name());
    Folders.remove(folder);
    AssertionError found = foundIn(folder, bug);
    assertThat(found).hasMessageContaining(bug.finding());
    String what = String.valueOf(found.getMessage());
    System.out.printf("harness: %s is found: %s%n", bug, what.lines().findFirst().orElse(""));
    Folders.remove(folder);
  }

  private static AssertionError foundIn(Path folder, PlantedBug bug) throws Exception {
    try (Harness harness = new Harness(folder, 1, Optional.of(bug))) {
      var _ = harness.run(FINDS);
    } catch (AssertionError found) {
      return found;
    }
    throw new AssertionError(bug + " is not found in " + FINDS.toMinutes() + " minutes");
  }
}

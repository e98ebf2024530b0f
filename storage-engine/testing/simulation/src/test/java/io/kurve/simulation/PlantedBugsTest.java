package io.kurve.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.EnumSource.Mode.EXCLUDE;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A test of the test: it finds what it is there for, by what it does to data. That a run stalls is
 * no proof. Without a bug the same seeds end well in {@link SimulationTest}.
 */
@Tag("slow")
class PlantedBugsTest {
  private static final long FIRST_SEED = 1;

  @ParameterizedTest
  @EnumSource(
      mode = EXCLUDE,
      names = {
        "FOLLOWER_LAG_IGNORED",
        "FSYNC_SKIPPED",
        "BLOCK_CHECKSUM_NOT_VERIFIED",
        "FENCE_BEFORE_DATA"
      })
  void aBugThatShowsInFewSeedsIsCaught(PlantedBug bug) {
    assertCaught(bug);
  }

  @ParameterizedTest
  @EnumSource(
      names = {
        "FOLLOWER_LAG_IGNORED",
        "FSYNC_SKIPPED",
        "BLOCK_CHECKSUM_NOT_VERIFIED",
        "FENCE_BEFORE_DATA"
      })
  @Tag("long")
  void aBugThatNeedsManySeedsIsCaught(PlantedBug bug) {
    assertCaught(bug);
  }

  private static void assertCaught(PlantedBug bug) {
    FormattedDisks disks = new FormattedDisks();
    long begin = System.nanoTime();
    long seed = FIRST_SEED;
    @Nullable SimulationFailure caught = null;
    while (caught == null && seed <= SimulationTest.LONG_SEEDS) {
      SimulationFailure failure = Simulation.failure(seed++, disks, bug.adapters());
      caught = symptoms(bug).stream().anyMatch(firstLine(failure)::contains) ? failure : null;
    }
    assertThat(caught).as("%s after %d seeds", bug, seed - FIRST_SEED).isNotNull();
    System.out.printf(
        "%s is caught after %d ms: %s%n",
        bug, (System.nanoTime() - begin) / 1_000_000, firstLine(caught));
  }

  /** How the simulation reports the promise that the bug breaks. */
  private static List<String> symptoms(PlantedBug bug) {
    return switch (bug) {
      case FSYNC_SKIPPED -> List.of("the replicas of copyset-");
      // An acknowledged write is lost. The reader meets a torn block, or the block's older content.
      case FENCE_BEFORE_DATA ->
          List.of("is damaged on all replicas", "is not what was written", "can't be explained");
      case ANSWER_BEFORE_COMMIT,
          ATTACHMENT_NOT_CHECKED,
          BLOCK_CHECKSUM_NOT_VERIFIED,
          FOLLOWER_LAG_IGNORED,
          RETRY_APPLIED_TWICE ->
          List.of("can't be explained");
      case GRANT_BEFORE_COMMIT -> List.of("a last read failed");
      case SLOT_LEAKED -> List.of("slots are not given back");
    };
  }

  private static String firstLine(@Nullable Throwable failure) {
    return String.valueOf(failure).lines().findFirst().orElse("");
  }
}

package io.kurve.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.EnumSource.Mode.EXCLUDE;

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
      caught = failure != null && firstLine(failure).contains(broken(bug)) ? failure : null;
    }
    assertThat(caught).as("%s after %d seeds", bug, seed - FIRST_SEED).isNotNull();
    System.out.printf(
        "%s is caught after %d ms: %s%n",
        bug, (System.nanoTime() - begin) / 1_000_000, firstLine(caught));
  }

  /** The promise that it breaks, as the simulation names it. */
  private static String broken(PlantedBug bug) {
    return switch (bug) {
      case FSYNC_SKIPPED -> "the replicas of copyset-";
      case FENCE_BEFORE_DATA -> "is damaged on all replicas";
      case ANSWER_BEFORE_COMMIT,
          ATTACHMENT_NOT_CHECKED,
          BLOCK_CHECKSUM_NOT_VERIFIED,
          FOLLOWER_LAG_IGNORED,
          RETRY_APPLIED_TWICE ->
          "can't be explained";
      case GRANT_BEFORE_COMMIT -> "a last read failed";
      case SLOT_LEAKED -> "slots are not given back";
    };
  }

  private static String firstLine(@Nullable Throwable failure) {
    return String.valueOf(failure).lines().findFirst().orElse("");
  }
}

package io.kurve.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.id.ClusterId;
import io.kurve.simulation.FileSystemHistory.Action;
import io.kurve.testkit.TestCosts;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Features of file systems in random orders, on the real MDS, chunkservers, metaservers and
 * backups.
 */
final class FileSystemHistoriesTest {
  private final List<FormattedDisks> clusters =
      Stream.of(1, 2, 3)
          .map(number -> new FormattedDisks(new ClusterId(new UUID(0, number)), 16))
          .toList();

  @Test
  void anImportKeepsItsSnapshotsThroughARollbackAndTheDeletionOfItsOldPrefix() {
    TestCosts.SEEDS.count(1);
    var _ =
        new FileSystemHistory(1, clusters)
            .run(
                List.of(
                    Action.LOSE_CLUSTER,
                    Action.SNAPSHOT,
                    Action.ROLL_BACK,
                    Action.FLATTEN,
                    Action.DELETE_OLD_PREFIXES,
                    Action.BACK_UP),
                1);
  }

  @Test
  @Tag("long")
  void aSeedRunsTheSameTwice() {
    assertThat(run(1)).isEqualTo(run(1));
  }

  @Test
  @Tag("long")
  @Timeout(value = 1, unit = TimeUnit.HOURS)
  void allThatIsListedStaysReadableAndNothingIsLeft() {
    SimulationTest.seeds(150).forEach(this::run);
  }

  private long run(long seed) {
    return new FileSystemHistory(seed, clusters)
        .run(seed % 2 == 0 ? List.of(Action.LOSE_CLUSTER) : List.of(), 16);
  }
}

package io.kurve.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.testkit.TestCosts;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Many short runs, each twice, side by side: {@code -Dkurve.simulation.seeds} says how many, {@code
 * -Dkurve.simulation.seed} the first of them, and that one only if nothing says how many.
 */
class SimulationTest {
  private static final int CHECK_SEEDS = 9;
  private static final int SNAPSHOT_SEEDS = 5;
  private static final int SCRUB_SEEDS = 3;

  /** So many seeds with snapshots also reach the rare events. */
  private static final int MANY_SNAPSHOT_SEEDS = 20;

  /** Enough for the rare steps of a replica move to occur. */
  static final int LONG_SEEDS = 500;

  @Test
  void everySeedKeepsAllPromisesAndRunsTheSameTwice() throws Exception {
    runSeeds(CHECK_SEEDS, Simulation::run);
  }

  @Test
  void rule37And40SnapshotsAndClonesMatchTheirModelWhateverGoesWrong() throws Exception {
    runWithSnapshots(SNAPSHOT_SEEDS);
  }

  @Test
  @Tag("long")
  @Timeout(value = 1, unit = TimeUnit.HOURS)
  void manySeedsWithSnapshotsMatchTheirModel() throws Exception {
    runWithSnapshots(200);
  }

  @Test
  @Tag("long")
  @Timeout(value = 1, unit = TimeUnit.HOURS)
  void manySeedsKeepAllPromisesAndRunTheSameTwice() throws Exception {
    runSeeds(LONG_SEEDS, Simulation::run);
  }

  @Test
  void rule52AScrubHasNoFalseFindingAndRepairsAFollowerThatNobodyReads() throws Exception {
    runSeeds(SCRUB_SEEDS, Simulation::runWithScrub);
  }

  @Test
  @Tag("long")
  @Timeout(value = 1, unit = TimeUnit.HOURS)
  void manySeedsWithAScrubHaveNoFalseFinding() throws Exception {
    runSeeds(80, Simulation::runWithScrub);
  }

  @Test
  @Tag("long")
  @Timeout(value = 1, unit = TimeUnit.HOURS)
  void everyAcknowledgedWriteOutlivesTheMetadataStore() throws Exception {
    runSeeds(40, Simulation::runWithLostStores);
  }

  private static void runWithSnapshots(int defaultCount) throws Exception {
    List<Simulation.Trace> traces = runSeeds(defaultCount, Simulation::runWithSnapshots);
    if (traces.size() >= MANY_SNAPSHOT_SEEDS) {
      assertThat(traces).as("migrations of extents").anyMatch(trace -> trace.migrations() > 0);
      assertThat(traces).as("repacks").anyMatch(trace -> trace.repacks() > 0);
    }
  }

  private static List<Simulation.Trace> runSeeds(
      int defaultCount, BiFunction<Long, FormattedDisks, Simulation.Trace> simulation)
      throws Exception {
    FormattedDisks disks = new FormattedDisks();
    FormattedDisks others = new FormattedDisks();
    List<Long> seeds = seeds(defaultCount);
    int count = seeds.size();
    List<Simulation.Trace> traces = new ArrayList<>();
    long events = 0;
    long entries = 0;
    long installs = 0;
    MoveCounts.Counts moves = new MoveCounts.Counts(0, 0, 0, 0);
    try (ExecutorService beside = Executors.newSingleThreadExecutor()) {
      for (long seed : seeds) {
        Future<Simulation.Trace> again = beside.submit(() -> simulation.apply(seed, others));
        Simulation.Trace trace = simulation.apply(seed, disks);
        assertThat(again.get()).as("the other run of seed %d", seed).isEqualTo(trace);
        traces.add(trace);
        events += trace.events();
        entries += trace.entries();
        installs += trace.installs();
        moves = moves.plus(trace.moves());
      }
    }
    long localReads = traces.stream().mapToLong(Simulation.Trace::localReads).sum();
    if (count >= CHECK_SEEDS) {
      assertThat(localReads).as("reads from local followers").isPositive();
    }
    if (count >= LONG_SEEDS) {
      assertThat(moves.back()).as("steps back").isPositive();
      assertThat(moves.removed()).as("replicas that their disks removed").isPositive();
    }
    System.out.printf(
        "simulation: %d seeds twice, %d events, %d entries, %d installs, %d local reads, %s each%n",
        count, events, entries, installs, localReads, moves);
    return traces;
  }

  static List<Long> seeds(int defaultCount) {
    Long named = Long.getLong("kurve.simulation.seed");
    long first = named == null ? 1 : named;
    long count = Integer.getInteger("kurve.simulation.seeds", named == null ? defaultCount : 1);
    TestCosts.SEEDS.count(count);
    return LongStream.range(first, first + count).boxed().toList();
  }
}

package io.kurve.metaserver.tree;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.metaserver.memory.TaskLimit;
import io.kurve.metaserver.volume.SimulatedVolume;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Stores that share one heap. The I/O of a volume stalls until it is attached to the rig. */
final class ManyStoresTest {
  private static final long BUDGET_BYTES = 128 << 10;
  private static final int KEYS = 15;
  private static final byte[] VALUE = new byte[3000];

  private final StoreRig rig = new StoreRig();
  private final StoreMemory memory = StoreMemory.forHeap(rig.loop, 16 * BUDGET_BYTES);

  private CompletableFuture<TreeStore> open(SimulatedVolume volume) {
    return TreeStore.open(
            rig.loop, volume, _ -> new CompletableFuture<>(), memory, StoreRig.RECORD, rig.tuning)
        .toCompletableFuture();
  }

  private List<TreeStore> openAll(List<SimulatedVolume> volumes) {
    volumes.forEach(rig::attach);
    return volumes.stream().map(this::open).toList().stream().map(rig::await).toList();
  }

  private static List<SimulatedVolume> blank(int count) {
    return Stream.generate(() -> new SimulatedVolume(StoreRig.VOLUME_BYTES)).limit(count).toList();
  }

  private void limitMemtablesTo(long bytes) {
    rig.beforeEachRequestEnds = () -> assertThat(memory.memtables().usedBytes()).isLessThan(bytes);
  }

  @Test
  void afterACrashStoresReplayInTurnsAndWaitForTheirPredecessorsTogether() {
    StoreRig earlier = new StoreRig();
    TreeStore crashed = earlier.open();
    IntStream.range(0, KEYS)
        .forEach(key -> earlier.await(StoreRig.put(crashed, StoreRig.key(key), VALUE)));
    limitMemtablesTo(2 * BUDGET_BYTES + (long) TaskLimit.MAX_RUNNING * KEYS * VALUE.length);
    long begunNanos = rig.loop.nanoTime();

    List<TreeStore> stores =
        openAll(Stream.generate(() -> earlier.volume.afterCrash(_ -> false)).limit(40).toList());

    assertThat(Duration.ofNanos(rig.loop.nanoTime() - begunNanos))
        .isEqualTo(Answers.SUCCESSOR_WAIT);
    assertThat(stores).allSatisfy(store -> assertThat(rig.entries(store)).hasSize(KEYS));
  }

  @Test
  void aStalledStartGivesWayOnlyToOneThatWaits() {
    List<CompletableFuture<TreeStore>> stalled =
        blank(TaskLimit.MAX_RUNNING).stream().map(this::open).toList();
    CompletableFuture<TreeStore> healthy = open(rig.volume);
    rig.settle();
    assertThat(rig.volume.bytesRead()).isZero();

    rig.loop.advance(TaskLimit.STALL_TIME);

    assertThat(rig.outcome(healthy)).isEmpty();
    assertThat(rig.outcome(stalled.getFirst())).hasValue(ErrorCode.UNAVAILABLE);
    assertThat(stalled.stream().skip(1)).noneMatch(CompletableFuture::isDone);
  }

  @Test
  void aFailedStartFreesItsPlace() {
    for (int start = 0; start <= TaskLimit.MAX_RUNNING; start++) {
      SimulatedVolume tooSmall = new SimulatedVolume(16 << 20);
      rig.attach(tooSmall);
      assertThat(rig.outcome(open(tooSmall))).hasValue(ErrorCode.INVALID_ARGUMENT);
    }
  }

  @Test
  void busyStoresShareOneBudgetForTheirMemtables() {
    List<TreeStore> stores = openAll(blank(30));
    limitMemtablesTo(4 * BUDGET_BYTES);

    IntStream.range(0, KEYS)
        .boxed()
        .flatMap(key -> stores.stream().map(store -> StoreRig.put(store, StoreRig.key(key), VALUE)))
        .toList()
        .forEach(rig::await);

    assertThat(stores).allSatisfy(store -> assertThat(rig.entries(store)).hasSize(KEYS));
    stores.forEach(store -> rig.await(store.close()));
    assertThat(memory.memtables().usedBytes()).isZero();
  }
}

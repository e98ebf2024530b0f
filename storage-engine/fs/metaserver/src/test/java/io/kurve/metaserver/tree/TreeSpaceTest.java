package io.kurve.metaserver.tree;

import static io.kurve.metaserver.tree.StoreRig.bytes;
import static io.kurve.metaserver.tree.StoreRig.get;
import static io.kurve.metaserver.tree.StoreRig.key;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.metaserver.store.KeyValueStore;
import io.kurve.metaserver.store.Transaction;
import io.kurve.metaserver.volume.Checksums;
import io.kurve.metaserver.volume.LoopVolume;
import io.kurve.metaserver.volume.SimulatedVolume;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Trees that outgrow the cache and the volume. */
final class TreeSpaceTest {
  private static final int BATCH = 40;
  private static final byte[] VALUE = new byte[3000];

  private final StoreRig rig = new StoreRig();

  private static CompletionStage<Integer> putBatch(TreeStore store, int batch) {
    return putBatch(store, batch, _ -> {});
  }

  private static CompletionStage<Integer> putBatch(
      TreeStore store, int batch, Consumer<Transaction> reserve) {
    return store.run(transaction -> {
      reserve.accept(transaction);
      IntStream.range(0, BATCH)
          .forEach(number -> transaction.put(key(batch * BATCH + number), VALUE));
      return batch;
    });
  }

  /** Returns the number of keys. */
  private int fill(TreeStore store) {
    rig.largestVolumeBytes = StoreRig.VOLUME_BYTES;
    int batches = 0;
    while (rig.outcome(putBatch(store, batches)).isEmpty()) {
      batches++;
    }
    assertThat(rig.outcome(putBatch(store, batches))).hasValue(ErrorCode.NO_SPACE);
    return batches * BATCH;
  }

  @Test
  void aTreeMuchLargerThanTheCacheGrowsItsVolumeAndStartsWithoutReadingPages() {
    long cacheBytes = 256 << 10;
    rig.cache = new PageCache(cacheBytes);
    rig.beforeEachRequestEnds =
        () -> assertThat(rig.cache.usedBytes()).isLessThanOrEqualTo(cacheBytes);
    TreeStore store = rig.open();
    IntStream.range(0, 200).forEach(batch -> rig.await(putBatch(store, batch)));
    assertThat(rig.volume.volume().sizeBytes()).isEqualTo(2 * StoreRig.VOLUME_BYTES);

    List<CompletionStage<Optional<byte[]>>> reads =
        IntStream.range(0, 1000).mapToObj(number -> get(store, key(number * 8))).toList();
    rig.loop.runUntilIdle();
    assertThat(rig.volume.pending()).hasSizeLessThan(150);
    assertThat(reads).allMatch(read -> rig.await(read).isPresent());
    rig.checkpoint();
    rig.await(store.close());
    assertThat(rig.cache.usedBytes()).isZero();

    StoreRig next = rig.restarted();
    TreeStore reopened = next.open();
    assertThat(next.volume.bytesRead())
        .isEqualTo((2 + StoreRig.JOURNAL_BLOCKS) * SimulatedVolume.BLOCK + Page.BYTES);
    assertThat(next.entries(reopened)).hasSize(200 * BATCH);
  }

  @Test
  void f20AFullVolumeStillDeletesAndThenHasAllItsPagesAgain() {
    TreeStore store = rig.open();
    int keys = fill(store);
    for (int number = 0; number < keys; number += BATCH) {
      int first = number;
      rig.await(
          store.run(transaction -> {
            transaction.useReserve();
            IntStream.range(first, first + BATCH).forEach(each -> transaction.delete(key(each)));
            transaction.put(bytes("doomed"), VALUE);
            return first;
          }));
    }
    rig.checkpoint();
    assertThat(
            rig.await(FreeMap.read(new LoopVolume(rig.loop, rig.volume), rig.superblock()))
                .usedPages())
        .as("the free map's two pages and one leaf")
        .isEqualTo(3);
    assertThat(rig.outcome(putBatch(store, 0))).isEmpty();
  }

  @Test
  void f20AnsweredWritesLeaveAPartOfTheReserveForDeletions() {
    TreeStore store = rig.open();
    int full = fill(store) / BATCH;
    int batches = full;
    while (rig.outcome(putBatch(store, batches, Transaction::useReserveForWrites)).isEmpty()) {
      batches++;
    }

    assertThat((batches - full) * BATCH * VALUE.length).isGreaterThan(8 << 20);
    assertThat(rig.outcome(putBatch(store, batches, Transaction::useReserve))).isEmpty();
  }

  @Test
  void growthIsTriedAgainAfterItFailed() {
    TreeStore store = rig.open();
    int keys = fill(store);
    rig.largestVolumeBytes = Long.MAX_VALUE;
    rig.loop.advance(Space.RETRY);
    assertThat(rig.outcome(putBatch(store, keys / BATCH))).isEmpty();
  }

  @Test
  void putsWaitForAnMdsThatIsDown() {
    TreeStore store = rig.open();
    int keys = fill(store);
    rig.growthFailure = ErrorCode.UNAVAILABLE;
    rig.loop.advance(Space.RETRY);
    CompletableFuture<Integer> waiting = putBatch(store, keys / BATCH).toCompletableFuture();
    rig.checkpoint();
    assertThat(waiting).isNotDone();
    rig.largestVolumeBytes = Long.MAX_VALUE;
    assertThat(rig.outcome(waiting)).isEmpty();
  }

  @Test
  void f2ACheckpointWithoutSpaceForAllItsCopiesPublishesInParts() {
    rig.largestVolumeBytes = StoreRig.VOLUME_BYTES;
    TreeStore store = rig.open();
    int batches = 0;
    while (rig.outcome(putBatch(store, batches, Transaction::useReserve)).isEmpty()) {
      batches++;
    }
    rig.checkpoint();
    int keys = batches * BATCH;
    Superblock before = rig.superblock();
    rig.await(
        store.run(transaction -> {
          IntStream.range(0, keys / 4).forEach(number -> transaction.delete(key(4 * number)));
          return keys;
        }));
    while (rig.superblock().generation() == before.generation()) {
      assertThat(rig.step()).isTrue();
    }
    assertThat(rig.superblock().replayFrom()).isEqualTo(before.replayFrom());
    IntStream.range(0, 100).forEach(_ -> rig.step());
    StoreRig next = new StoreRig(rig.volume.afterCrash(block -> block % 2 == 0));
    next.largestVolumeBytes = StoreRig.VOLUME_BYTES;
    TreeStore reopened = next.open();
    next.settle();
    assertThat(next.superblock().replayFrom()).isNotEqualTo(before.replayFrom());
    assertThat(next.entries(reopened)).hasSize(keys - keys / 4);
  }

  @Test
  void theLargestTransactionFitsANewVolumeOfTheUsualSize() {
    StoreRig usual = new StoreRig(new SimulatedVolume(64 << 20));
    usual.tuning = TreeStore.Tuning.DEFAULT;
    TreeStore store = usual.open();
    int keys = KeyValueStore.MAX_TRANSACTION_BYTES / 16;
    usual.await(
        store.run(transaction -> {
          IntStream.range(0, keys).forEach(number -> transaction.put(key(number), new byte[12]));
          return keys;
        }));
    StoreRig next = usual.restarted();
    TreeStore reopened = next.open();
    next.settle();
    assertThat(next.entries(reopened)).hasSize(keys);
  }

  @Test
  void theFreeMapOfALargeVolumeHasTwoPagesInEachGroup() {
    SimulatedVolume large = new SimulatedVolume(5L << 30);
    StoreRig life = new StoreRig(large);
    LoopVolume volume = new LoopVolume(life.loop, large);
    Superblock first = Superblock.first(StoreRig.LAYOUT, 5L << 30, StoreRig.RECORD);
    FreeMap map = life.await(FreeMap.read(volume, first));
    assertThat(map.nextFree(131_072, _ -> false)).isEqualTo(131_074);
    map.take(new PageRef(262_146, 1, 0));
    byte[] bits = map.encode();
    Superblock second =
        new Superblock(
            first.layout(),
            1,
            first.pageCount(),
            PageRef.NONE,
            Checksums.of(bits),
            JournalMark.ORIGIN,
            0,
            StoreRig.RECORD);
    life.await(FreeMap.write(volume, second, bits));
    assertThat(life.await(FreeMap.read(volume, second)).nextFree(262_144, _ -> false))
        .isEqualTo(262_147);
  }
}

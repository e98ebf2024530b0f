package io.kurve.metaserver.tree;

import static io.kurve.metaserver.tree.StoreRig.bytes;
import static io.kurve.metaserver.tree.StoreRig.get;
import static io.kurve.metaserver.tree.StoreRig.key;
import static io.kurve.metaserver.tree.StoreRig.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.ErrorCode;
import io.kurve.metaserver.store.KeyValueStore;
import io.kurve.metaserver.volume.LoopVolume;
import io.kurve.metaserver.volume.SimulatedVolume.Request;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class TreeStoreTest {
  private static final byte[] KEY = bytes("key");

  private final StoreRig rig = new StoreRig();
  private final TreeStore store = rig.open();

  @Test
  void waitingTransactionsShareOneFrame() {
    int before = rig.volume.writes();
    rig.await(
        LoopVolume.all(
            IntStream.range(0, 100).mapToObj(number -> put(store, key(number), KEY)).toList()));
    assertThat(rig.volume.writes()).isEqualTo(before + 1);
  }

  @Test
  void anOperationThatThrowsChangesNothing() {
    CompletionStage<Long> tooLong =
        store.run(transaction -> {
          transaction.put(KEY, KEY);
          transaction.put(key(1), new byte[KeyValueStore.MAX_VALUE_BYTES + 1]);
          return 0L;
        });
    assertThatThrownBy(() -> rig.await(tooLong)).hasCauseInstanceOf(IllegalArgumentException.class);
    assertThat(rig.entries(store)).isEmpty();
  }

  @Test
  void f1ReadsAndFailuresWaitForTheWritesTheyCouldSee() {
    rig.volume.hold(Request::isWrite);
    List<CompletableFuture<?>> calls =
        List.of(
            put(store, KEY, KEY).toCompletableFuture(),
            get(store, KEY).toCompletableFuture(),
            store
                .<Long>run(_ -> {
                  throw new IllegalStateException("the key exists");
                })
                .toCompletableFuture());
    rig.settle();
    assertThat(calls).noneMatch(CompletableFuture::isDone);
    rig.volume.hold(_ -> false);
    rig.settle();
    assertThat(calls).allMatch(CompletableFuture::isDone);
  }

  @Test
  void f1ACheckpointNeverOvertakesTheJournal() {
    rig.volume.hold(request -> request.offset() == StoreRig.LAYOUT.blockOffset(1));
    var unused = put(store, KEY, KEY);
    rig.checkpoint();
    StoreRig next = rig.restarted();
    assertThat(next.entries(next.open())).isEmpty();
  }

  @Test
  void anOperationWhosePageIsReplacedMeanwhileSeesTheNewOne() {
    rig.await(put(store, KEY, bytes("first")));
    rig.checkpoint();
    StoreRig next = rig.restarted();
    TreeStore cold = next.open();
    long page = StoreRig.LAYOUT.pageOffset(next.superblock().root().number());
    next.volume.hold(request -> !request.isWrite() && request.offset() == page);
    CompletionStage<Optional<byte[]>> read = get(cold, KEY);
    next.await(put(cold, KEY, bytes("second")));
    next.checkpoint();
    next.volume.hold(_ -> false);
    assertThat(next.await(read)).hasValue(bytes("second"));
  }

  @Test
  void f2APageIsNotReusedWhileItIsBeingRead() {
    rig.await(put(store, KEY, bytes("first")));
    rig.checkpoint();
    StoreRig next = rig.restarted();
    next.cache = new PageCache(0);
    TreeStore cold = next.open();
    long page = StoreRig.LAYOUT.pageOffset(next.superblock().root().number());
    next.await(put(cold, key(1), KEY));
    next.volume.hold(Request::isWrite);
    next.checkpoint();
    // The checkpoint has read the page and will free it. Now an operation begins to read it.
    next.volume.hold(request -> !request.isWrite() && request.offset() == page);
    CompletionStage<Optional<byte[]>> read = get(cold, KEY);
    next.settle();
    next.await(put(cold, key(2), KEY));
    next.checkpoint();
    assertThat(next.superblock().generation()).isEqualTo(3);
    next.volume.hold(_ -> false);
    assertThat(next.await(read)).hasValue(bytes("first"));
  }

  @Test
  void f4AServerThatHasOnlyReadGivesNoStaleAnswer() {
    rig.await(put(store, KEY, bytes("old")));
    StoreRig successor = new StoreRig(rig.volume.takeOver());
    successor.await(put(successor.open(), KEY, bytes("new")));
    assertThat(successor.loop.nanoTime()).isGreaterThanOrEqualTo(Duration.ofSeconds(2).toNanos());
    rig.loop.advance(Duration.ofSeconds(1));
    assertThat(rig.outcome(get(store, KEY))).hasValue(ErrorCode.NOT_LEADER);
    assertThat(rig.await(store.ended()).code()).isEqualTo(ErrorCode.FENCED);
  }

  @Test
  void f4TheLeaseCountsFromTheStartOfTheRequest() {
    CompletionStage<Long> write = put(store, KEY, KEY);
    rig.loop.advance(Duration.ofSeconds(1));
    rig.step();
    rig.volume.takeOver();
    assertThat(rig.outcome(write)).hasValue(ErrorCode.NOT_LEADER);
  }

  @Test
  void f4AKnownFenceEndsWaitingOperations() {
    rig.volume.hold(_ -> true);
    CompletionStage<Long> write = put(store, KEY, KEY);
    rig.settle();
    rig.volume.abort("unpublished");
    assertThat(rig.outcome(write)).hasValue(ErrorCode.NOT_LEADER);
  }

  @Test
  void f4OnlyAClosedJournalSparesTheSuccessorTheWait() {
    CompletableFuture<Long> applied = put(store, KEY, KEY).toCompletableFuture();
    rig.loop.runUntilIdle();
    CompletionStage<Long> notBegun = put(store, key(1), KEY);
    rig.await(store.close());
    assertThat(applied).isCompleted();
    assertThat(rig.outcome(notBegun)).hasValue(ErrorCode.NOT_LEADER);
    assertThat(rig.outcome(get(store, KEY))).hasValue(ErrorCode.NOT_LEADER);

    StoreRig second = rig.restarted();
    assertThat(second.entries(second.open())).hasSize(1);
    assertThat(second.loop.nanoTime()).isZero();

    StoreRig third = second.restarted();
    third.open();
    assertThat(third.loop.nanoTime()).isEqualTo(Duration.ofSeconds(2).toNanos());
  }

  @Test
  void tooManyWaitingOperationsAreRefused() {
    rig.volume.hold(_ -> true);
    List<CompletionStage<Long>> waiting =
        IntStream.range(0, TreeStore.MAX_OPERATIONS).mapToObj(_ -> put(store, KEY, KEY)).toList();
    assertThat(rig.outcome(get(store, KEY))).hasValue(ErrorCode.OVERLOAD);
    rig.volume.hold(_ -> false);
    rig.await(LoopVolume.all(waiting));
  }

  @Test
  void startsWithoutWritesNeverFillTheRing() {
    rig.await(put(store, KEY, KEY));
    StoreRig life = rig;
    for (int count = 0; count < 2 * StoreRig.JOURNAL_BLOCKS; count++) {
      life = life.restarted();
      assertThat(life.entries(life.open())).hasSize(1);
    }
  }

  @Test
  void theSuperblocksKeepTheNewestRecord() {
    assertThat(rig.await(TreeStore.readRecord(rig.loop, rig.volume))).hasValue(StoreRig.RECORD);
    byte[] largest = new byte[TreeStore.MAX_RECORD_BYTES];
    store.updateRecord(largest);
    rig.settle();
    assertThat(rig.await(TreeStore.readRecord(rig.loop, rig.volume))).hasValue(largest);
  }
}

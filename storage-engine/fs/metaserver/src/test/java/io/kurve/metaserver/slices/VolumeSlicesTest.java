package io.kurve.metaserver.slices;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.ManagedSlices;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.metaserver.store.Transaction;
import io.kurve.metaserver.tree.StoreRig;
import io.kurve.metaserver.tree.TreeStore;
import io.kurve.metaserver.volume.LoopVolume;
import io.kurve.metaserver.volume.SimulatedVolume;
import io.kurve.metaserver.volume.SimulatedVolume.Request;
import io.kurve.testkit.golden.GoldenFile;
import io.kurve.testkit.time.SeededRandom;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class VolumeSlicesTest {
  private static final int BLOCK = SimulatedVolume.BLOCK;
  private static final int LARGEST = FileLimits.BLOCK_BYTES;

  private StoreRig rig = new StoreRig();
  private SimulatedVolume data = new SimulatedVolume(32 << 20);
  private TreeStore store = rig.open();
  private VolumeSlices slices = open();

  private VolumeSlices open() {
    rig.attach(data);
    return rig.await(VolumeSlices.open(rig.loop, data, store));
  }

  private void crash(LongPredicate lands) {
    rig = new StoreRig(rig.volume.afterCrash(lands));
    data = data.afterCrash(lands);
    store = rig.open();
    slices = open();
  }

  private static SliceId id(int number) {
    return SliceId.newBuilder().setId(number).setToken(-number).build();
  }

  private static ByteBuffer content(int number, int length) {
    byte[] bytes = new byte[length];
    new Random(number).nextBytes(bytes);
    return ByteBuffer.wrap(bytes);
  }

  private CompletionStage<Void> put(int number, int length) {
    return slices.put(id(number), content(number, length));
  }

  private void assertHolds(int number, int length) {
    assertThat(rig.await(slices.get(id(number), 0, Integer.MAX_VALUE)))
        .isEqualTo(content(number, length));
  }

  private List<SliceId> listed() {
    List<SliceId> all = new ArrayList<>();
    List<SliceId> page = rig.await(slices.list(Optional.empty(), 7));
    while (!page.isEmpty()) {
      assertThat(page).hasSizeLessThanOrEqualTo(7);
      all.addAll(page);
      page = rig.await(slices.list(Optional.of(page.getLast()), 7));
    }
    return all;
  }

  @Test
  void rangesAreCutAtTheEndOfTheSlice() {
    ByteBuffer source = content(1, 10_000).position(1000);
    rig.await(slices.put(id(1), source));
    assertThat(source.position()).isEqualTo(1000);
    assertThat(rig.await(slices.get(id(1), 4000, 200))).isEqualTo(source.slice(5000, 200));
    assertThat(rig.await(slices.get(id(1), 8900, 200))).isEqualTo(source.slice(9900, 100));
    assertThat(rig.await(slices.get(id(1), Integer.MAX_VALUE, 200)).remaining()).isZero();
    rig.await(put(2, 0));
    assertHolds(2, 0);
    assertThat(rig.outcome(slices.get(id(3), 0, 1))).hasValue(ErrorCode.NOT_FOUND);
    assertThat(rig.outcome(slices.delete(id(3)))).isEmpty();
    assertThat(rig.outcome(slices.get(id(1), -1, 1))).hasValue(ErrorCode.INVALID_ARGUMENT);
    assertThat(rig.outcome(put(4, LARGEST + 1))).hasValue(ErrorCode.INVALID_ARGUMENT);
  }

  @Test
  void f8ARepeatedPutTakesNoSpaceAndAnotherContentIsRefused() {
    int free = slices.freeBlocks();
    rig.await(LoopVolume.all(List.of(put(1, 5000), put(1, 5000))));
    assertThat(rig.outcome(slices.put(id(1), content(2, 5000)))).hasValue(ErrorCode.ALREADY_EXISTS);
    assertThat(slices.freeBlocks()).isEqualTo(free - 2);
    assertHolds(1, 5000);
  }

  @Test
  void f20AFullVolumeSaysSoKeepsItsReserveAndUsesNewSpace() {
    List<Boolean> calls = new ArrayList<>();
    slices.whenShort(() -> calls.add(slices.isShort()));
    IntStream.range(0, 3).forEach(number -> rig.await(put(number, LARGEST)));
    assertThat(calls).isEmpty();
    rig.await(put(3, LARGEST));
    assertThat(rig.outcome(put(4, 1))).hasValue(ErrorCode.NO_SPACE);
    assertThat(calls).containsExactly(true, true);
    assertThat(rig.outcome(put(3, LARGEST))).as("repeated").isEmpty();
    assertThat(rig.outcome(slices.withReserve().put(id(5), content(5, LARGEST)))).isEmpty();
    data.resize(48 << 20);
    assertThat(slices.isShort()).isFalse();
    assertThat(rig.outcome(put(4, LARGEST))).isEmpty();
  }

  @Test
  void aSliceSpansAsManyRunsAsItNeeds() {
    data.resize(8 << 20);
    ManagedSlices all = slices.withReserve();
    for (int number = 0; number < 2048; number++) {
      rig.await(all.put(id(number), content(number, 1)));
    }
    IntStream.range(0, 1024).forEach(number -> rig.await(all.delete(id(2 * number))));
    rig.await(all.put(id(1000), content(1000, LARGEST - 1)));
    crash(_ -> false);
    assertThat(slices.freeBlocks()).isZero();
    assertHolds(1000, LARGEST - 1);
    assertHolds(1001, 1);
    assertThat(listed()).hasSize(1025).doesNotHaveDuplicates();
  }

  @Test
  void f2BlocksAreNotReusedWhileTheyAreBeingRead() {
    rig.await(put(1, BLOCK));
    int free = slices.freeBlocks();
    data.hold(request -> !request.isWrite());
    CompletionStage<ByteBuffer> read = slices.get(id(1), 0, BLOCK);
    rig.await(slices.delete(id(1)));
    rig.await(put(2, BLOCK));
    data.hold(_ -> false);
    assertThat(rig.await(read)).isEqualTo(content(1, BLOCK));
    assertThat(slices.freeBlocks()).isEqualTo(free);
  }

  @Test
  void f2BlocksAreNotReusedBeforeTheDeletionIsDurable() {
    rig.await(put(1, BLOCK));
    rig.volume.hold(Request::isWrite);
    var unusedDeletion = slices.delete(id(1));
    rig.settle();
    var unusedPut = put(2, BLOCK);
    rig.settle();
    crash(_ -> false);
    assertHolds(1, BLOCK);
  }

  @Test
  void f2BlocksOfAPutWithAnUnknownOutcomeAreNotReused() {
    rig.volume.hold(Request::isWrite);
    CompletionStage<Void> unknown = put(1, BLOCK);
    rig.settle();
    rig.volume.abort("unpublished");
    assertThat(rig.outcome(unknown)).hasValue(ErrorCode.NOT_LEADER);
    assertThat(rig.outcome(put(2, BLOCK))).hasValue(ErrorCode.NOT_LEADER);
    crash(_ -> true);
    assertHolds(1, BLOCK);
  }

  @Test
  void aFencedDataVolumeSendsTheCallerToTheSuccessor() {
    data.takeOver();
    assertThat(rig.outcome(put(1, 1))).hasValue(ErrorCode.NOT_LEADER);
  }

  @Test
  void f2f7CrashesLoseNoAnsweredSliceAndLeakNoBlock() {
    SeededRandom random = new SeededRandom(1);
    int total = slices.freeBlocks();
    Set<Integer> kept = new HashSet<>();
    for (int number = 0; number < 400; number++) {
      int slice = number;
      CompletionStage<Void> call;
      if (random.chance(3)) {
        int victim = random.nextInt(number + 1);
        kept.remove(victim);
        call = slices.delete(id(victim));
      } else {
        call = put(slice, lengthOf(slice)).thenRun(() -> kept.add(slice));
      }
      if (!random.chance(10)) {
        rig.await(call);
        continue;
      }
      (random.chance(2) ? data : rig.volume).hold(Request::isWrite);
      rig.settle();
      crash(_ -> !random.chance(4));
      List<Integer> found = listed().stream().map(id -> (int) id.getId()).toList();
      assertThat(found).containsAll(kept);
      found.forEach(each -> assertHolds(each, lengthOf(each)));
      assertThat(total - slices.freeBlocks())
          .isEqualTo(found.stream().mapToInt(each -> Math.ceilDiv(lengthOf(each), BLOCK)).sum());
    }
  }

  private static int lengthOf(int slice) {
    return slice * 7919 % 20_000;
  }

  /** The file has each record as key length u8, value length u8, key and value. */
  @Test
  void theRecordsAreWrittenAsBefore() {
    rig.await(slices.put(id(7), ByteBuffer.allocate(5000)));
    ByteArrayOutputStream records = new ByteArrayOutputStream();
    for (Transaction.Entry entry : rig.entries(store)) {
      records.write(entry.key().length);
      records.write(entry.value().length);
      records.writeBytes(entry.key());
      records.writeBytes(entry.value());
    }
    new GoldenFile(getClass(), "slice-records-v1.hex").assertWrites(records.toByteArray());
  }
}

package io.kurve.chunkserver.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.kurve.chunkserver.copyset.Samples;
import io.kurve.chunkserver.layer.ExtentSlots;
import io.kurve.chunkserver.layer.Footprint;
import io.kurve.chunkserver.layer.LayerUsage;
import io.kurve.chunkserver.layer.Pieces;
import io.kurve.chunkserver.store.SlotStore;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.data.DataReply;
import io.kurve.core.data.DataRequest;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ChunkserverCommands;
import io.kurve.core.metadata.ChunkserverRegistry;
import io.kurve.core.metadata.ChunkserverRegistry.MetadataReserve;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.SnapshotStep;
import io.kurve.core.metadata.VolumeUsage;
import io.kurve.core.unit.ChunkserverHeap;
import io.kurve.core.unit.Geometry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** What a copyset's leader does for snapshots and clones. */
class LeaderSnapshotsTest {
  private static final ChunkserverCommands.Authority MDS =
      new ChunkserverCommands.Authority(Samples.TERM, 1, 1);
  private static final Lineage WITH_SNAPSHOT =
      new Lineage(Samples.VOLUME, 2, List.of(1L), Optional.empty());
  private static final Lineage WITHOUT =
      new Lineage(Samples.VOLUME, 2, List.of(), Optional.empty());

  private final ServiceWorld world = new ServiceWorld().ready(10);
  private long requests;

  private void settle() {
    do {
      world.log.applyAll();
      world.loop.runUntilIdle();
    } while (world.log.waiting() > 0);
  }

  private CompletableFuture<Boolean> step(Lineage lineage, SnapshotStep step) {
    CompletionStage<Boolean> answer =
        world.commands.snapshotStep(ServiceWorld.SELF, MDS, Samples.COPYSET, lineage, step);
    settle();
    return answer.toCompletableFuture();
  }

  private void takeSnapshot() {
    assertThat(step(WITH_SNAPSHOT, new SnapshotStep.Cut(1))).isCompletedWithValue(true);
    assertThat(step(WITH_SNAPSHOT, new SnapshotStep.Release(1))).isCompletedWithValue(true);
  }

  private void dropSnapshot() {
    assertThat(step(WITHOUT, new SnapshotStep.Drop(1))).isCompletedWithValue(true);
    world.copysets.extents().runOnce();
    settle();
  }

  private String write(long chunk, int block, int value) {
    ServiceWorld.Answer answer = world.write(++requests, chunk, block, value);
    settle();
    return answer.code();
  }

  private void written(long chunk, int block, int value) {
    assertThat(write(chunk, block, value)).isEqualTo("Done");
  }

  private void assertReads(int block, int value) {
    assertThat(world.read(101, block).get())
        .isInstanceOfSatisfying(
            DataReply.Data.class,
            data -> assertThat(data.data()).isEqualTo(Samples.filled(1, value)));
  }

  private int extentSlots() {
    return world.copysets.extents().measure().slots();
  }

  private static SlotStore.Slot extentSlot(ServiceWorld of) {
    return of.replica.machine().slots().stream()
        .filter(slot -> ExtentSlots.isOne(slot.address()))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void rule42AHoldEndsWithoutTheMdsAlsoUnderTheNextLeader() {
    written(101, 0, 1);
    assertThat(step(WITH_SNAPSHOT, new SnapshotStep.Cut(1))).isCompletedWithValue(true);
    world.log.follow(Optional.empty());
    world.log.lead();
    assertThat(write(101, 0, 2)).isEqualTo("OVERLOAD");
    assertReads(0, 1);
    world.loop.advance(SnapshotStep.LONGEST_HOLD.minusMillis(1));
    assertThat(write(101, 0, 2)).isEqualTo("OVERLOAD");
    world.loop.advance(Duration.ofMillis(1));
    assertThat(write(101, 0, 2)).isEqualTo("OVERLOAD");
    written(101, 0, 2);
    assertThat(step(WITH_SNAPSHOT, new SnapshotStep.Release(1))).isCompletedWithValue(false);
  }

  @Test
  void rule45ADamagedExtentIsNeverLookedThroughOrFolded() {
    written(101, 0, 1);
    takeSnapshot();
    written(101, 0, 2);
    written(101, Pieces.BLOCKS, 3);
    for (ReplicaId id : List.of(ServiceWorld.SECOND, ServiceWorld.THIRD)) {
      ServiceWorld peer = follower(id);
      peer.store.damage(extentSlot(peer), 0);
    }
    world.store.damage(extentSlot(world), 0);
    assertThat(world.read(101, 0).code()).isEqualTo("DATA_LOST");
    dropSnapshot();
    assertThat(world.read(101, 0).code()).isEqualTo("DATA_LOST");
    assertReads(Pieces.BLOCKS, 3);
    assertThat(extentSlots()).isEqualTo(1);

    written(101, 0, 4);
    dropSnapshot();
    assertReads(0, 4);
    assertThat(extentSlots()).isZero();
  }

  @Test
  void aDamagedExtentIsRepairedFromAPeer() {
    written(101, 5, 1);
    takeSnapshot();
    written(101, Pieces.BLOCKS + 5, 2);
    follower(ServiceWorld.SECOND);
    world.store.damage(extentSlot(world), 5);
    assertReads(Pieces.BLOCKS + 5, 2);
  }

  private ServiceWorld follower(ReplicaId id) {
    ServiceWorld peer = new ServiceWorld();
    peer.log.replicate(world.log);
    world.peers.put(id, new SynchronousReplica(peer));
    return peer;
  }

  @Test
  void rule49ExtentsTakeNoReservedSlotAndADeletionFreesTheWaitingWrites() {
    written(101, 0, 1);
    takeSnapshot();
    world.copysets.extents().allow(Map.of(Samples.COPYSET, 1));
    for (int piece = 0; piece < Pieces.PER_CHUNK; piece++) {
      written(101, piece * Pieces.BLOCKS, 2);
    }
    Lineage second = new Lineage(Samples.VOLUME, 3, List.of(1L, 2L), Optional.empty());
    assertThat(step(second, new SnapshotStep.Cut(2))).isCompletedWithValue(true);
    assertThat(step(second, new SnapshotStep.Release(2))).isCompletedWithValue(true);
    assertThat(write(101, 0, 3)).isEqualTo("NO_SPACE");
    written(102, 0, 4);

    Lineage first = new Lineage(Samples.VOLUME, 3, List.of(1L), Optional.empty());
    assertThat(step(first, new SnapshotStep.Drop(2))).isCompletedWithValue(true);
    written(101, 0, 3);
    assertReads(0, 3);
  }

  @Test
  void onlyTheMetadataOfFileSystemsMayUseItsReserve() {
    written(101, 0, 1);
    takeSnapshot();
    ExtentUpkeep extents = world.copysets.extents();
    extents.allow(Map.of(Samples.COPYSET, 0));

    extents.allowMetadata(
        Map.of(Samples.COPYSET, new MetadataReserve(Set.of(new VolumeId(999)), 5)));
    assertThat(write(101, 0, 2)).isEqualTo("NO_SPACE");

    extents.allowMetadata(Map.of(Samples.COPYSET, new MetadataReserve(Set.of(Samples.VOLUME), 5)));
    written(101, 0, 3);
    assertReads(0, 3);
  }

  @Test
  void rule49AFullControlAreaStopsNewExtentsButNotPlainWritesOrDeletion() {
    written(101, 0, 1);
    takeSnapshot();
    written(101, 0, 2);
    world.store.controlCapacityBytes = 1024;
    assertThat(world.copysets.extents().measure().slotsLeft()).isZero();
    assertThat(write(101, Pieces.BLOCKS, 3)).isEqualTo("NO_SPACE");
    written(101, 1, 4);
    written(102, 0, 5);
    dropSnapshot();
    written(101, Pieces.BLOCKS, 3);
    assertThat(extentSlots()).isZero();
  }

  @Test
  void theHeapLimitsExtentsBeforeALargeControlAreaDoes() {
    world.store.controlCapacityBytes = 1 << 30;

    int inBaseHeap = ExtentUpkeep.atStart(world.store, ChunkserverHeap.BASE_BYTES).slotsLeft();

    assertThat(((long) inBaseHeap * Geometry.CHUNK_BYTES) >> 30).isBetween(300L, 320L);
    assertThat(world.copysets.extents().measure().slotsLeft()).isCloseTo(inBaseHeap, within(1));
    assertThat(ExtentUpkeep.atStart(world.store, 2L << 30).slotsLeft())
        .isGreaterThan(9 * inBaseHeap);
    assertThat(ExtentUpkeep.atStart(world.store, 1024).slotsLeft()).isZero();
  }

  @Test
  void aFollowersFullControlAreaStopsDiscardsThatNeedAnExtent() {
    written(101, 0, 1);
    takeSnapshot();
    DataRequest.Discard discard = new DataRequest.Discard(0, Geometry.BLOCK_BYTES);
    world
        .copysets
        .extents()
        .allow(Map.of(Samples.COPYSET, ChunkserverRegistry.HeartbeatReply.CONTROL_FULL));
    assertThat(world.send(ServiceWorld.id(++requests), 101, discard).code()).isEqualTo("NO_SPACE");
    world.copysets.extents().allow(Map.of(Samples.COPYSET, 0));
    ServiceWorld.Answer answer = world.send(ServiceWorld.id(++requests), 101, discard);
    settle();
    assertThat(answer.get()).isInstanceOf(DataReply.Done.class);
  }

  /** The snapshots of other volumes take the place of 46 GiB of extents. */
  @Test
  void aCopysetAtItsLimitOfLayersNamesItAndTakesWritesAgainWithoutTheSnapshot() {
    written(101, 0, 1);
    takeSnapshot();
    List<Long> snapshots = LongStream.rangeClosed(1, 256).boxed().toList();
    for (int volume = 1000; volume < 4100; volume++) {
      if (volume == 2550) {
        assertThat(world.replica.machine().withLayers(LayerUsage::percentOfLimit))
            .isBetween(50, 55);
      }
      Lineage other = new Lineage(new VolumeId(volume), 257, snapshots, Optional.empty());
      assertThat(step(other, new SnapshotStep.Release(256))).isCompleted();
    }

    ServiceWorld.Answer refused = world.write(++requests, 101, 0, 2);
    assertThat(refused.code()).isEqualTo("NO_SPACE");
    assertThat(refused.get().toString()).contains("46 GiB", "delete snapshots");
    assertThat(world.replica.machine().withLayers(LayerUsage::percentOfLimit)).isEqualTo(100);

    dropSnapshot();
    written(101, 0, 2);
  }

  @Test
  void aCompareAndWriteComparesWithTheTopLayer() {
    written(101, 0, 1);
    takeSnapshot();
    written(101, 0, 2);
    ServiceWorld.Answer stale = world.compareAndWrite(++requests, 0, 3, ServiceWorld.crc(1));
    settle();
    assertThat(stale.get()).isEqualTo(new DataReply.Mismatch(ServiceWorld.crc(2)));
    ServiceWorld.Answer fresh = world.compareAndWrite(++requests, 0, 3, ServiceWorld.crc(2));
    settle();
    assertThat(fresh.get()).isInstanceOf(DataReply.Done.class);
    assertReads(0, 3);
  }

  @Test
  void flatteningCopiesAWholeChunkInOneCall() {
    for (int piece = 0; piece < Pieces.PER_CHUNK; piece++) {
      written(101, piece * Pieces.BLOCKS, piece);
    }
    takeSnapshot();
    VolumeId clone = new VolumeId(9);
    Lineage lineage =
        new Lineage(clone, 1, List.of(), Optional.of(new Lineage.Origin(Samples.VOLUME, 1)));
    assertThat(step(lineage, new SnapshotStep.DropOrigin())).isCompletedWithValue(false);
    assertThat(
            step(lineage, new SnapshotStep.Flatten(new ChunkAddress(clone, 1, new ChunkId(901)))))
        .isCompletedWithValue(true);
    assertThat(step(lineage, new SnapshotStep.DropOrigin())).isCompletedWithValue(true);
    assertThat(world.replica.machine().usage())
        .contains(new VolumeUsage(clone, Geometry.CHUNK_BYTES, Geometry.CHUNK_BYTES, Map.of()));
  }

  private void runUpkeep() {
    world.copysets.extents().runOnce();
    settle();
  }

  private Footprint footprint() {
    return world.replica.machine().withLayers(Footprint::of);
  }

  @Test
  void d25ALeaderSwitchesToDenseExtentsOnlyInFormat3() {
    world.store.format = ClusterFormat.WITH_SNAPSHOTS;
    written(101, 0, 1);
    takeSnapshot();
    written(101, 0, 2);
    runUpkeep();
    assertThat(footprint().storedBytes()).as("layers that older software can't read").isZero();

    world.store.format = ClusterFormat.WITH_DENSE_EXTENTS;
    runUpkeep();

    assertThat(footprint().storedBytes()).isPositive();
    assertReads(0, 2);
  }

  @Test
  void aFullControlAreaIsRelievedByRepacking() {
    world.store.format = ClusterFormat.WITH_DENSE_EXTENTS;
    written(101, 0, 1);
    takeSnapshot();
    for (int block = 9; block >= 0; block--) {
      written(101, block, block);
    }
    long before = footprint().storedBytes();
    world.copysets.extents().allow(Map.of(Samples.COPYSET, 5));
    runUpkeep();
    assertThat(footprint().storedBytes()).isEqualTo(before);

    world
        .copysets
        .extents()
        .allow(Map.of(Samples.COPYSET, ChunkserverRegistry.HeartbeatReply.CONTROL_FULL));
    assertThat(write(101, 20, 3)).isEqualTo("NO_SPACE");
    runUpkeep();

    assertThat(footprint().storedBytes()).isLessThan(before);
    assertReads(7, 7);
  }

  @Test
  void d9RepackingTakesNoReservedSlotAndLeavesTheLastSpareOne() {
    SpaceGate gate = new SpaceGate(world.store, world.logs::space, ServiceLimits.defaults());
    assertThat(gate.reserveForRepack(Samples.COPYSET).blocks()).isZero();
    gate.allow(Map.of(Samples.COPYSET, 2));
    assertThat(gate.reserveForRepack(Samples.COPYSET).blocks()).isPositive();
    assertThat(gate.reserveForRepack(Samples.COPYSET).blocks()).isZero();
  }
}

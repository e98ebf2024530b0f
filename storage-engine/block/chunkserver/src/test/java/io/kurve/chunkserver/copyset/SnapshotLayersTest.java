package io.kurve.chunkserver.copyset;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.chunkserver.layer.ChangedBlocks;
import io.kurve.chunkserver.layer.LayerUsage;
import io.kurve.chunkserver.layer.Pieces;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ByteRange;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.SnapshotStep;
import io.kurve.core.metadata.VolumeUsage;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.unit.Geometry;
import io.kurve.testkit.golden.GoldenFile;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Single situations of snapshots and clones in one replica. */
class SnapshotLayersTest {
  private final RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(3);
  private final Replica replica = new Replica(16);
  private final LayeredReplica layers = new LayeredReplica(replica);
  private final long volume = layers.create();

  @Test
  void rule38AClearBitHidesWhatTheDiskHolds() throws IOException {
    layers.write(volume, 0, 0, 4, 10);
    layers.snapshot(volume);
    layers.write(volume, 0, 0, 1, 20);
    replica.checkpoint();
    layers.write(volume, 0, 1, 1, 30);
    // The blocks reach the disk with valid checksums; the newer control state does not.
    replica.store.checkpoint(List.of(), Set.of());
    replica.store.crash(random);
    replica.machine = replica.start();
    assertThat(layers.read(volume, 0, 0, 3)).containsExactly(20, 11, 12);
    replica.replay();
    assertThat(layers.read(volume, 0, 0, 3)).containsExactly(20, 30, 12);
  }

  @Test
  void rule39AnotherVolumeGetsAFoldedExtentsSlotOnlyAfterACheckpoint() throws IOException {
    layers.write(volume, 0, 0, 2, 10);
    long snapshot = layers.snapshot(volume);
    layers.write(volume, 0, 0, 1, 20);
    replica.checkpoint();
    layers.drop(volume, snapshot);
    layers.foldAll();
    // As another copyset's checkpoint would.
    replica.store.checkpoint(List.of(), Set.of());
    long other = layers.create();
    layers.write(other, 0, 0, 1, 99);
    assertThat(replica.store.slotsUsed()).isEqualTo(3);
    replica.store.checkpoint(List.of(), Set.of());
    replica.store.crash(random);
    replica.machine = replica.start();
    assertThat(layers.read(volume, 0, 0, 2)).containsExactly(20, 11);
    replica.replay();
    replica.checkpoint();
    assertThat(replica.store.slotsUsed()).isEqualTo(2);
  }

  @Test
  void rule40AHeldWriteIsAppliedOnceAfterTheRelease() throws IOException {
    Command before = layers.newWrite(volume, 0, 0, 1, 10);
    layers.done(before);
    long snapshot = layers.cut(volume);
    Command held = layers.newWrite(volume, 0, 0, 1, 20);
    assertThat(replica.apply(held)).isEqualTo(new CommandReply.Held(snapshot));
    layers.done(before);
    replica.checkpoint();
    replica.crashAndReplay(random);
    assertThat(replica.apply(held)).isEqualTo(new CommandReply.Held(snapshot));
    assertThat(layers.read(volume, 0, 0, 1)).containsExactly(10);
    layers.done(layers.step(volume, new SnapshotStep.Release(snapshot)));
    layers.done(layers.step(volume, new SnapshotStep.Release(snapshot)));
    layers.done(held);
    layers.write(volume, 0, 0, 1, 30);
    layers.done(held);
    assertThat(layers.read(volume, 0, 0, 1)).containsExactly(30);
    assertThat(layers.read(layers.cloneOf(volume, snapshot), 0, 0, 1)).containsExactly(10);
  }

  @Test
  void rule40AReleaseFailsUnlessTheHoldLastedFromTheEndOfTheEpoch() {
    long expired = layers.cut(volume);
    layers.done(new Command.EndHold(new VolumeId(volume), expired));
    assertDeclined(new SnapshotStep.Cut(expired));
    assertDeclined(new SnapshotStep.Release(expired));

    long overtaken = layers.announce(volume);
    layers.grant(volume, Optional.of(layers.lineage(volume)));
    assertDeclined(new SnapshotStep.Cut(overtaken));
    assertDeclined(new SnapshotStep.Release(overtaken));
    layers.write(volume, 0, 0, 1, 10);
  }

  private void assertDeclined(SnapshotStep step) {
    assertThat(replica.apply(layers.step(volume, step))).isEqualTo(new CommandReply.Declined());
  }

  @Test
  void rule43ALateCutOrGrantBringsNoSnapshotBackAndAnOldLineageRemovesNone() {
    Lineage first = layers.lineage(volume);
    long dropped = layers.announce(volume);
    Command lateCut = layers.step(volume, new SnapshotStep.Cut(dropped));
    Lineage withDropped = layers.lineage(volume);
    layers.drop(volume, dropped);
    assertThat(replica.apply(lateCut)).isEqualTo(new CommandReply.Declined());
    layers.write(volume, 0, 0, 1, 10);
    long kept = layers.cut(volume);
    layers.grant(volume, Optional.of(withDropped));
    layers.grant(volume, Optional.of(first));
    layers.done(new Command.EndHold(new VolumeId(volume), dropped));
    layers.done(layers.step(volume, new SnapshotStep.Release(kept)));
    assertThat(replica.machine.contents().lineages()).containsExactly(layers.lineage(volume));
  }

  @Test
  void rule44AFoldThatAWriteHasOvertakenChangesNothing() throws IOException {
    layers.write(volume, 0, 0, 1, 10);
    long snapshot = layers.snapshot(volume);
    layers.write(volume, 0, 0, 1, 20);
    layers.drop(volume, snapshot);
    List<Command> folds = layers.folds(1);
    layers.write(volume, 0, 0, 1, 30);
    layers.done(folds.getFirst());
    assertThat(layers.read(volume, 0, 0, 1)).containsExactly(30);
  }

  @Test
  void rule47ACloneWhoseOriginIsGoneIsNotReadAsZeros() {
    layers.write(volume, 0, 0, 1, 10);
    long snapshot = layers.snapshot(volume);
    long clone = layers.cloneOf(volume, snapshot);
    ChunkAddress chunk = LayeredReplica.address(clone, 0);
    CommandReply lost =
        new CommandReply.OriginLost(new Lineage.Origin(new VolumeId(volume), snapshot));
    layers.drop(volume, snapshot);
    assertThat(replica.machine.readVerdict(chunk, new AttachmentId(clone))).contains(lost);
    layers.purge(volume);
    assertThat(replica.machine.readVerdict(chunk, new AttachmentId(clone))).contains(lost);
    assertThat(replica.apply(layers.step(clone, new SnapshotStep.Flatten(chunk)))).isEqualTo(lost);
  }

  @Test
  void rule50AVolumeWithoutALineageKeepsTheControlStateInFormat1() throws IOException {
    Replica old = new Replica(4);
    LayeredReplica plain = new LayeredReplica(old);
    long id = plain.createInFormat1();
    plain.write(id, 0, 0, 2, 10);
    plain.discard(id, 0, 0, 1);
    old.checkpoint();
    assertThat(old.store.control().state().toArray()[4]).isEqualTo((byte) 2);
    assertThat(old.log).extracting(entry -> (int) entry.get(4)).containsExactly(2, 1, 1);
  }

  @Test
  void theOriginStaysUntilEveryChunkIsFlattened() throws IOException {
    layers.write(volume, 0, 0, 1, 10);
    layers.write(volume, 1, 0, 1, 20);
    long clone = layers.cloneOf(volume, layers.snapshot(volume));
    layers.fills(clone, 0).forEach(layers::done);
    assertThat(replica.apply(layers.step(clone, new SnapshotStep.DropOrigin())))
        .isEqualTo(new CommandReply.Declined());
    layers.flatten(clone, 2);
    layers.purge(volume);
    assertThat(layers.read(clone, 1, 0, 2)).containsExactly(20, 0);
  }

  @Test
  void singleBlockDiscardsInAnyOrderAddUpToAFreeChunk() throws IOException {
    for (int first = 0; first < Geometry.BLOCKS_PER_CHUNK; first += 256) {
      layers.write(volume, 0, first, 256, 1);
    }
    layers.discard(volume, 0, 0, 4 * Pieces.BLOCKS);
    assertThat(layers.usage(volume).heldBytes()).isEqualTo(15 << 20);
    assertThat(layers.usage(volume).allocatedBytes()).isEqualTo(Geometry.CHUNK_BYTES);
    List<Integer> blocks =
        new ArrayList<>(IntStream.range(0, Geometry.BLOCKS_PER_CHUNK).boxed().toList());
    Collections.shuffle(blocks, random);
    blocks.forEach(block -> layers.discard(volume, 0, block, 1));
    replica.checkpoint();
    assertThat(replica.store.slotsUsed()).isZero();
  }

  @Test
  void writingAndDiscardingInTurnDoesNotUseUpSlots() {
    layers.write(volume, 0, 0, 1, 10);
    layers.snapshot(volume);
    for (int round = 0; round < 50; round++) {
      for (int index = 0; index < 2; index++) {
        layers.write(volume, index, 0, 1, 20);
        layers.discard(volume, index, 0, Pieces.BLOCKS);
      }
    }
    assertThat(replica.store.slotsUsed()).isEqualTo(1);
    assertThat(replica.store.checkpoints()).isZero();
  }

  @Test
  void aSnapshotShowsTheSpaceThatItsDeletionFrees() throws IOException {
    layers.write(volume, 0, 0, 3 * Pieces.BLOCKS, 10);
    long first = layers.snapshot(volume);
    layers.write(volume, 0, 0, 1, 20);
    layers.discard(volume, 0, Pieces.BLOCKS, Pieces.BLOCKS);
    long second = layers.snapshot(volume);
    layers.write(volume, 0, 0, 1, 30);
    assertThat(layers.usage(volume))
        .isEqualTo(
            new VolumeUsage(
                new VolumeId(volume),
                5L * Pieces.BYTES,
                2L * Geometry.CHUNK_BYTES,
                Map.of(first, 2L * Pieces.BYTES, second, (long) Pieces.BYTES)));
    layers.drop(volume, first);
    layers.foldAll();
    assertThat(layers.usage(volume).heldBytes()).isEqualTo(3L * Pieces.BYTES);
  }

  @Test
  void changedBlocksAreExactInChunksThatTheEarlierSnapshotHad() {
    layers.write(volume, 1, 0, 200, 10);
    Lineage.Origin since = new Lineage.Origin(new VolumeId(volume), layers.snapshot(volume));
    layers.write(volume, 1, 63, 2, 20);
    layers.discard(volume, 1, 100, 1);
    Lineage.Origin later = new Lineage.Origin(new VolumeId(volume), layers.snapshot(volume));
    layers.write(volume, 1, 5, 1, 30);
    Supplier<List<ByteRange>> changed =
        () ->
            replica.machine.withLayers(
                all -> ChangedBlocks.inSegment(all, later, Optional.of(since), 0));
    assertThat(changed.get())
        .containsExactly(
            new ByteRange(Geometry.CHUNK_BYTES + 63 * 4096, 8192),
            new ByteRange(Geometry.CHUNK_BYTES + 100 * 4096, 4096));
    layers.drop(volume, since.epoch());
    assertThatThrownBy(changed::get).hasMessageContaining("no snapshot of epoch 1");
  }

  @Test
  void manyExtentsTakeSeveralSlotsAndGiveAllBack() throws IOException {
    layers.write(volume, 0, 0, 1, 1);
    for (int round = 0; round < 3; round++) {
      layers.snapshot(volume);
      for (int piece = 0; piece < Pieces.PER_CHUNK; piece++) {
        layers.write(volume, 0, piece * Pieces.BLOCKS + round, 1, 10 + round);
      }
    }
    assertThat(replica.machine.withLayers(LayerUsage::extentSlots)).isEqualTo(3);
    assertThat(replica.machine.contents().chunks())
        .containsExactly(LayeredReplica.address(volume, 0));
    layers.drop(volume, 1);
    layers.foldAll();
    layers.snapshot(volume);
    layers.write(volume, 0, 3, 1, 13);
    replica.checkpoint();
    replica.crashAndReplay(random);
    assertThat(layers.read(volume, 0, 0, 5)).containsExactly(10, 11, 12, 13, 0);
    layers.lineage(volume).snapshots().forEach(snapshot -> layers.drop(volume, snapshot));
    layers.foldAll();
    replica.checkpoint();
    assertThat(replica.store.slotsUsed()).isEqualTo(1);
    assertThat(layers.read(volume, 0, 63 * Pieces.BLOCKS, 4)).containsExactly(10, 11, 12, 0);
  }

  @Test
  void goldenFilesOfFormat2() throws Exception {
    replica.store.format = ClusterFormat.WITH_SNAPSHOTS;
    layers.write(volume, 0, 0, 1, 10);
    long first = layers.snapshot(volume);
    long clone = layers.cloneOf(volume, first);
    layers.write(volume, 0, 1, 1, 20);
    layers.discard(volume, 0, 0, 1);
    long second = layers.snapshot(volume);
    layers.discard(volume, 0, 1, 1);
    layers.discard(clone, 0, 1, 63);
    layers.done(layers.step(clone, new SnapshotStep.Flatten(LayeredReplica.address(clone, 1))));
    layers.done(new Command.EndHold(new VolumeId(volume), second));
    layers.cut(clone);
    replica.checkpoint();
    GoldenFile control = new GoldenFile(getClass(), "copyset-control-v3.hex");
    control.assertWrites(replica.store.control().state().toArray());
    ControlCodec.Decoded read =
        ControlCodec.decode(Bytes.copyOf(control.read()), List.of(), address -> address);
    assertThat(ControlCodec.encode(read.control(), read.chunks(), read.lastChanges()).toArray())
        .isEqualTo(control.read());

    layers.flatten(clone, 1);
    layers.drop(volume, first);
    layers.foldAll();
    ByteArrayOutputStream written = new ByteArrayOutputStream();
    for (ByteBuffer entry : replica.log) {
      Command command = CommandCodec.decode(entry);
      assertThat(CommandCodec.encode(command)).isEqualTo(entry);
      if (!(command instanceof Command.BlockChange)) {
        byte[] header = new byte[entry.getInt(8)];
        entry.get(0, header);
        written.writeBytes(header);
      }
    }
    new GoldenFile(getClass(), "copyset-snapshot-commands-v1.hex")
        .assertWrites(written.toByteArray());
  }
}

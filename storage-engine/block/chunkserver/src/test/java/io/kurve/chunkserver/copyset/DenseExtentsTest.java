package io.kurve.chunkserver.copyset;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.chunkserver.layer.BlockRun;
import io.kurve.chunkserver.layer.ChangedBlocks;
import io.kurve.chunkserver.layer.Footprint;
import io.kurve.chunkserver.layer.Pieces;
import io.kurve.chunkserver.layer.RepackScan;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ByteRange;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.VolumeUsage;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.unit.Geometry;
import io.kurve.testkit.golden.GoldenFile;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Single situations of format 3 in one replica. */
class DenseExtentsTest {
  private static final long BLOCK = Geometry.BLOCK_BYTES;

  private final RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(3);
  private final Replica replica = new Replica(80);
  private final LayeredReplica layers = new LayeredReplica(replica);
  private final long volume = layers.create();

  private long denseSnapshot() {
    layers.useDenseExtents();
    layers.write(volume, 0, 0, Pieces.BLOCKS, 10);
    return layers.snapshot(volume);
  }

  /** Backwards, so that each block gets an extent. Block n holds 100 + n. */
  private void fragment(int blocks) {
    for (int block = blocks - 1; block >= 0; block--) {
      layers.write(volume, 0, block, 1, 100 + block);
    }
  }

  private void overwriteChunk() {
    for (int first = 0; first < Geometry.BLOCKS_PER_CHUNK; first += 256) {
      layers.write(volume, 0, first, 256, 1);
    }
  }

  private Footprint footprint() {
    return replica.machine.withLayers(Footprint::of);
  }

  private List<BlockRun> runs(int first, int count) {
    return replica.machine.withLayers(
        all -> all.locate(LayeredReplica.address(volume, 0), first, count));
  }

  private List<ByteRange> changes(long since, long snapshot) {
    VolumeId id = new VolumeId(volume);
    return replica.machine.withLayers(all ->
        ChangedBlocks.inSegment(
            all, new Lineage.Origin(id, snapshot), Optional.of(new Lineage.Origin(id, since)), 0));
  }

  @Test
  void scatteredWritesTakeOnlyTheirBlocksAndTheSnapshotShowsThem() {
    layers.useDenseExtents();
    int chunks = 64;
    for (int piece = 0; piece < chunks * Pieces.PER_CHUNK; piece++) {
      layers.write(volume, piece % chunks, piece / chunks * Pieces.BLOCKS, 1, 1);
    }
    long snapshot = layers.snapshot(volume);

    random
        .ints(0, chunks * Geometry.BLOCKS_PER_CHUNK / 2)
        .distinct()
        .limit(2560)
        .forEach(page -> layers.write(volume, page % chunks, page / chunks * 2, 2, 2));

    assertThat(layers.usage(volume))
        .isEqualTo(
            new VolumeUsage(
                new VolumeId(volume), 1044L << 20, 1056L << 20, Map.of(snapshot, 20L << 20)));
  }

  @Test
  void smallSequentialWritesShareAnExtentAndOverwritesTakeNothing() {
    denseSnapshot();
    layers.write(volume, 0, 0, 1, 20);
    layers.write(volume, 0, 1, 1, 20);
    Footprint before = footprint();
    for (int block = 0; block < Pieces.BLOCKS; block++) {
      layers.write(volume, 0, block, 1, 30);
    }
    assertThat(footprint()).isEqualTo(before);
    assertThat(layers.usage(volume).heldBytes()).isEqualTo(2L * Pieces.BYTES);
  }

  @Test
  void d7AHiddenBlockIsFreeAlsoAfterARestart() throws IOException {
    denseSnapshot();
    layers.write(volume, 0, 0, 3, 20);
    layers.discard(volume, 0, 1, 1);
    replica.checkpoint();
    layers.write(volume, 0, 3, 1, 30);
    List<BlockRun> before = runs(3, 1);

    replica.crashAndReplay(random);

    assertThat(runs(3, 1)).as("the place after the replay").isEqualTo(before);
    assertThat(before.getFirst().firstBlock()).isOne();
    assertThat(layers.read(volume, 0, 0, 5)).containsExactly(20, 0, 22, 30, 14);
  }

  @Test
  void aWriteFillsSingleFreeBlocksAndOnlyAPermittedRepackAddsASlot() throws IOException {
    denseSnapshot();
    overwriteChunk();
    for (int piece = 1; piece <= 7; piece++) {
      layers.discard(volume, 0, piece * Pieces.BLOCKS, 1);
    }
    layers.snapshot(volume);
    layers.write(volume, 0, 0, 7, 20);
    assertThat(runs(0, 7)).hasSize(7);
    assertThat(layers.repacks(RepackScan.Pressure.HIGH, false)).isEmpty();
    Command.Repack repack =
        (Command.Repack) layers.repacks(RepackScan.Pressure.HIGH, true).getFirst();

    layers.done(new Command.Repack(repack.target(), false, repack.blocks(), repack.checksums()));
    assertThat(footprint().extentSlots()).isOne();
    layers.done(repack);

    assertThat(footprint().extentSlots()).isEqualTo(2);
    assertThat(runs(0, 7)).hasSize(1);
    assertThat(layers.read(volume, 0, 0, 8)).containsExactly(20, 21, 22, 23, 24, 25, 26, 8);
  }

  @ParameterizedTest
  @ValueSource(strings = {"123", "132", "213", "231", "312", "321"})
  void d8FoldsInAnyOrderTakeNeitherBlocksNorMetadata(String order) throws IOException {
    denseSnapshot();
    for (int round = 0; round < 3; round++) {
      layers.write(volume, 0, round, 5 - 2 * round, 20 + 10 * round);
      layers.write(volume, 0, (1 + round) * Pieces.BLOCKS, 1, 50);
      layers.snapshot(volume);
    }
    // Ends the versions of single pieces in the layers below.
    layers.discard(volume, 0, 5, 1);
    for (String snapshot : order.split("")) {
      layers.drop(volume, Long.parseLong(snapshot));
      for (List<Command> folds = layers.folds(1); !folds.isEmpty(); folds = layers.folds(1)) {
        Footprint before = footprint();
        layers.done(folds.getFirst());
        assertThat(footprint().storedBytes())
            .as("metadata after a fold")
            .isLessThanOrEqualTo(before.storedBytes());
        assertThat(footprint().extentSlots()).isLessThanOrEqualTo(before.extentSlots());
      }
      assertThat(layers.read(volume, 0, 0, 7)).containsExactly(20, 30, 40, 32, 24, 0, 16);
    }
    assertThat(footprint().extentSlots()).isZero();
  }

  @Test
  void d9ARepackKeepsContentAndChangedBlocks() throws IOException {
    long first = denseSnapshot();
    fragment(20);
    layers.discard(volume, 0, 0, 1);
    assertThat(layers.repacks(RepackScan.Pressure.LOW, true)).isEmpty();
    long second = layers.snapshot(volume);
    replica.checkpoint();

    layers.repacks(RepackScan.Pressure.LOW, false).forEach(layers::done);
    layers.write(volume, 0, 30, 19, 1); // reuses the places that the checkpoint names
    replica.crashAndReplay(random);

    assertThat(changes(first, second))
        .as("changed blocks")
        .containsExactly(new ByteRange(0, 20 * BLOCK));
    assertThat(runs(1, 19)).hasSize(1);
    assertThat(layers.read(layers.cloneOf(volume, second), 0, 0, 3)).containsExactly(0, 101, 102);
  }

  @Test
  void d9ARepackThatAWriteHasOvertakenChangesNothingEvenAfterACut() throws IOException {
    denseSnapshot();
    fragment(8);
    Command repack = layers.repacks(RepackScan.Pressure.HIGH, true).getFirst();
    layers.write(volume, 0, 0, 1, 30);
    layers.done(repack);
    layers.snapshot(volume);
    layers.write(volume, 0, 1, 1, 40);
    layers.done(repack);
    assertThat(layers.read(volume, 0, 0, 3)).containsExactly(30, 40, 102);
  }

  @Test
  void d9ADamagedBlockIsNotRepacked() {
    denseSnapshot();
    fragment(8);
    replica.store.damage(replica.slot(runs(0, 1).getFirst().slot().chunk().value()), 3);
    assertThatThrownBy(() -> layers.repacks(RepackScan.Pressure.HIGH, true))
        .isInstanceOf(DamagedBlockException.class);
  }

  @Test
  void extentsOfFormat2GiveBackTheirHolesAndThenTheirSlots() throws IOException {
    layers.write(volume, 0, 0, 1, 1);
    for (int round = 0; round < 3; round++) {
      layers.snapshot(volume);
      for (int piece = 0; piece < Pieces.PER_CHUNK; piece++) {
        layers.write(volume, 0, piece * Pieces.BLOCKS + round, 1, 10 + round);
      }
    }
    replica.checkpoint();
    layers.useDenseExtents();
    assertThat(layers.usage(volume).heldBytes()).isEqualTo(4L * Pieces.BYTES);
    assertThat(footprint().extentSlots()).isEqualTo(3);
    assertThat(layers.repacks(RepackScan.Pressure.FULL, true)).isEmpty();

    layers.repacks(RepackScan.Pressure.LOW, false).forEach(layers::done);
    replica.crashAndReplay(random);

    assertThat(footprint().extentSlots()).isOne();
    assertThat(layers.repacks(RepackScan.Pressure.LOW, true)).isEmpty();
    assertThat(layers.read(volume, 0, 63 * Pieces.BLOCKS, 4)).containsExactly(10, 11, 12, 0);
  }

  /** Leaves every kind of word in the layers. */
  private void migrate() throws IOException {
    layers.write(volume, 0, 0, 1, 10);
    layers.snapshot(volume);
    layers.write(volume, 0, 1, 1, 20);
    layers.discard(volume, 0, 0, 1);
    layers.write(volume, 0, Pieces.BLOCKS, 1, 30);
    layers.snapshot(volume);
    layers.useDenseExtents();
    fragment(8);
    layers.discard(volume, 0, 2, 1);
    layers.done(layers.repacks(RepackScan.Pressure.HIGH, true).getFirst());
  }

  @Test
  void d26PlacesAgreeWheneverAStoreLearnsTheFormatAndLosesPower() throws IOException {
    migrate();
    for (int checkpoint = 1; checkpoint <= replica.log.size(); checkpoint++) {
      Replica other = new Replica(4);
      other.log.addAll(replica.log.subList(0, checkpoint));
      other.replay();
      other.store.format = ClusterFormat.WITH_DENSE_EXTENTS;
      other.checkpoint();
      other.follow(replica);
      other.crashAndReplay(random);
      assertThat(other.machine.digest())
          .as("checkpoint at %d", checkpoint)
          .isEqualTo(replica.machine.digest());
    }
  }

  @Test
  void goldenFilesOfFormat3() throws Exception {
    replica.store.format = ClusterFormat.WITH_DENSE_EXTENTS;
    migrate();
    replica.checkpoint();
    ByteArrayOutputStream written = new ByteArrayOutputStream();
    written.writeBytes(replica.store.control().state().toArray());
    written.writeBytes(replica.store.control().layers().getFirst().entry());
    for (ByteBuffer entry : replica.log) {
      Command command = CommandCodec.decode(entry);
      assertThat(CommandCodec.encode(command)).isEqualTo(entry);
      if (command instanceof Command.Repack || command instanceof Command.UseDenseExtents) {
        written.writeBytes(Bytes.copyOf(entry.slice(0, entry.getInt(8))).toArray());
      }
    }
    new GoldenFile(getClass(), "copyset-dense-v1.hex").assertWrites(written.toByteArray());
  }

  @Test
  void contentsNameTheFormatOfTheStoreOrTheLog() {
    replica.store.format = ClusterFormat.WITH_SNAPSHOTS;
    assertThat(replica.machine.contents().format()).isEqualTo(2);
    layers.useDenseExtents();
    assertThat(replica.machine.contents().format()).isEqualTo(3);
  }

  @Test
  void theSpaceOfSnapshotsFollowsWritesAndDeletions() {
    long first = denseSnapshot();
    layers.write(volume, 0, 0, 1, 20);
    assertThat(layers.usage(volume).snapshotBytes()).isEqualTo(Map.of(first, BLOCK));
    layers.write(volume, 0, 1, 1, 20);
    long second = layers.snapshot(volume);
    long third = layers.snapshot(volume);
    layers.write(volume, 0, 0, 1, 30);
    assertThat(layers.usage(volume).snapshotBytes()).isEqualTo(Map.of(first, 2 * BLOCK));

    layers.drop(volume, second);

    assertThat(layers.usage(volume).snapshotBytes())
        .isEqualTo(Map.of(first, 2 * BLOCK, third, BLOCK));
  }
}

package io.kurve.chunkserver.store;

import static io.kurve.chunkserver.store.StoreFixture.COPYSET_A;
import static io.kurve.chunkserver.store.StoreFixture.COPYSET_B;
import static io.kurve.chunkserver.store.StoreFixture.open;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.chunkserver.store.SlotStore.CopysetControl;
import io.kurve.chunkserver.store.SlotStore.NoFreeSlot;
import io.kurve.chunkserver.store.SlotStore.Slot;
import io.kurve.core.disk.Disk;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metastore.Bytes;
import io.kurve.testkit.disk.PowerLoss;
import io.kurve.testkit.disk.SyntheticDisk;
import io.kurve.testkit.disk.VolatileDisk;
import io.kurve.testkit.failure.HaltingFaultHandler.Halted;
import io.kurve.testkit.golden.GoldenFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checkpoints that write only what changed. */
final class ControlDeltasTest {
  private static final int STATE_BYTES = 40 << 10;

  private final VolatileDisk disk = StoreFixture.formattedDisk(1);

  /** Each index has a state of another length, which shares nearly all bytes with the others. */
  private static CopysetControl control(
      CopysetKey copyset, int index, int bytes, List<Slot> slots) {
    byte[] shared = new byte[bytes];
    new Random(copyset.id().value()).nextBytes(shared);
    ByteBuffer state = ByteBuffer.allocate(index + bytes).put(index, shared).putInt(999, index);
    CopysetControl small = StoreFixture.control(copyset, index, slots);
    return new CopysetControl(
        copyset, small.at(), small.membership(), false, slots, Bytes.copyOf(state.array()));
  }

  private static CopysetControl stateAt(int index) {
    return control(COPYSET_A, index, STATE_BYTES, List.of());
  }

  private static ChunkStore inFormat2(Disk disk) {
    ChunkStore store = open(disk);
    store.raiseFormat(2);
    return store;
  }

  private static ControlAreas.Stored stored(Disk disk) {
    Superblock superblock = Superblocks.load(disk).current();
    return new ControlAreas(disk, superblock.layout(), StoreFixture.STORE)
        .choose(superblock.controlSequence());
  }

  private static void checkpoint(ChunkStore store, int from, int to) {
    for (int index = from; index <= to; index++) {
      store.checkpoint(List.of(stateAt(index)), Set.of());
    }
  }

  @Test
  void format1WritesOnlyImages() {
    ChunkStore store = open(disk);
    for (int index = 1; index <= 4; index++) {
      checkpoint(store, index, index);
      assertThat(stored(disk).deltas()).isZero();
    }
  }

  @Test
  void deltasFollowAnImageUntilItsAreaIsFull() {
    ChunkStore store = inFormat2(disk);
    List<Integer> deltas = new ArrayList<>();
    for (int index = 1; index <= 7; index++) {
      checkpoint(store, index, index);
      deltas.add(stored(disk).deltas());
      assertThat(stored(disk).image().controls().values()).containsExactly(stateAt(index));
    }
    assertThat(deltas).containsExactly(0, 1, 2, 0, 1, 2, 0);
    store.close();
    assertThat(StoreChecker.check(disk).findings()).isEmpty();
  }

  @Test
  void aStartReadsABoundedNumberOfDeltas() {
    try (SyntheticDisk large = new SyntheticDisk(1 << 30)) {
      StoreFixture.format(large, FormatRequest.of(StoreFixture.IDENTITY));
      ChunkStore store = inFormat2(large);
      store.checkpoint(List.of(control(COPYSET_B, 1, 2 << 20, List.of())), Set.of());
      for (int index = 1; index <= ControlAreas.MOST_DELTAS; index++) {
        store.checkpoint(List.of(control(COPYSET_A, index, 2000, List.of())), Set.of());
      }
      assertThat(stored(large).deltas()).isEqualTo(ControlAreas.MOST_DELTAS);

      store.checkpoint(List.of(), Set.of());

      assertThat(stored(large).deltas()).isZero();
      assertThat(open(large).controls()).isEqualTo(store.controls());
    }
  }

  @Test
  void rule06APowerCutAtAnyWriteLeavesTheLastCheckpointOrTheOneUnderWay() throws NoFreeSlot {
    boolean finished = false;
    for (int cut = 1; !finished; cut++) {
      VolatileDisk victim = StoreFixture.formattedDisk(cut);
      ChunkStore store = inFormat2(victim);
      Map<CopysetKey, CopysetControl> durable = Map.of();
      Map<CopysetKey, CopysetControl> next = Map.of();
      victim.losePowerAt(cut);
      try {
        for (int index = 1; index <= 8; index++) {
          // The other copyset comes and goes with a slot.
          CopysetControl other = durable.get(COPYSET_B);
          next = new TreeMap<>(Map.of(COPYSET_A, stateAt(index)));
          if (other == null) {
            Slot slot = store.allocate(StoreFixture.chunk(100 + index), COPYSET_B);
            next.put(COPYSET_B, StoreFixture.control(COPYSET_B, index, List.of(slot)));
          } else {
            store.free(other.slots().getFirst());
          }
          store.checkpoint(
              List.copyOf(next.values()), other == null ? Set.of() : Set.of(COPYSET_B));
          durable = next;
        }
        finished = true;
        assertThat(cut).isGreaterThan(40);
      } catch (PowerLoss e) {
        victim.restart();
        ChunkStore restarted = open(victim);
        assertThat(restarted.controls()).as("cut %d", cut).isIn(durable, next);
        assertThat(restarted.damagedHeaders()).isZero();
        checkpoint(restarted, 20, 20);
        assertThat(open(victim).controls()).isEqualTo(restarted.controls());
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5})
  void rotInAnyFrameOfTheNewestCheckpointIsFoundOut(int pagesBeforeEnd) {
    checkpoint(inFormat2(disk), 1, 3);

    disk.flipBit(stored(disk).end() - (long) pagesBeforeEnd * Page.BYTES + 20, 1);

    assertThatThrownBy(() -> open(disk))
        .isInstanceOfSatisfying(
            KurveException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.BAD_STORE))
        .hasMessageContaining("checkpoint 4 is damaged");
  }

  @Test
  void aDeltaThatWasPassedOverDoesNotComeBack() {
    ChunkStore store = inFormat2(disk);
    checkpoint(store, 1, 1);
    long delta = stored(disk).end();
    // The delta gets whole to the disk, the superblock that names it does not.
    disk.failDurableWrite(3);
    assertThatThrownBy(() -> checkpoint(store, 2, 2)).isInstanceOf(Halted.class);
    assertThat(stored(disk).deltas()).isOne();

    disk.failReads(delta, 512);
    assertThat(open(disk).controls().values()).containsExactly(stateAt(1));
    disk.healReads();
    assertThat(open(disk).controls().values()).containsExactly(stateAt(1));
  }

  @Test
  void aDeltaHasTheGoldenBytes() throws IOException {
    ChunkStore store = inFormat2(disk);
    store.checkpoint(List.of(stateAt(1), StoreFixture.control(COPYSET_B, 1, List.of())), Set.of());
    long offset = stored(disk).end();
    store.checkpoint(List.of(stateAt(2)), Set.of(COPYSET_B));

    ByteBuffer frame = Disk.allocateAligned(2 * Page.BYTES);
    disk.readDirect(offset, frame);
    int payloadBytes = (int) frame.getLong(48);
    ByteBuffer used =
        ByteBuffer.allocate(60 + payloadBytes)
            .put(frame.slice(0, 60))
            .put(frame.slice(Page.BYTES, payloadBytes));
    new GoldenFile(getClass(), "control-delta-v1.hex").assertWrites(used.array());
  }

  /** Adds, replaces and removes layers, and now and then all layers of a chunk. */
  private static CopysetControl withChangedLayers(CopysetControl before, int index, Random random) {
    Map<Long, StoredLayers> layers = StoredLayers.byChunk(before.layers());
    for (long chunk = 1; chunk <= 4; chunk++) {
      StoredLayers old = layers.getOrDefault(chunk, StoredLayers.none(chunk));
      byte[] layer = new byte[1 + random.nextInt(40)];
      random.nextBytes(layer);
      int from = random.nextInt(old.count() + 1);
      int to = Math.min(old.count(), from + random.nextInt(3));
      layers.put(chunk, old.replace(from, to, List.of(layer)));
    }
    layers.remove(index % 5L);
    CopysetControl plain = stateAt(index);
    return new CopysetControl(
        COPYSET_A,
        plain.at(),
        plain.membership(),
        false,
        List.of(),
        plain.state(),
        List.copyOf(layers.values()));
  }

  @Test
  void d10AnImageWithItsDeltasHasTheCapturedLayersAfterAnyPowerCut() {
    boolean finished = false;
    for (int cut = 1; !finished; cut++) {
      Random random = new Random(cut);
      VolatileDisk victim = StoreFixture.formattedDisk(cut);
      ChunkStore store = inFormat2(victim);
      checkpoint(store, 1, 1);
      CopysetControl durable = stateAt(1);
      CopysetControl next = durable;
      victim.losePowerAt(cut);
      try {
        for (int index = 2; index <= 7; index++) {
          CopysetControl abandoned = withChangedLayers(durable, index, random);
          next = withChangedLayers(abandoned, index, random);
          store.checkpoint(List.of(next), Set.of());
          durable = next;
        }
        finished = true;
        assertThat(store.format()).isEqualTo(ClusterFormat.WITH_DENSE_EXTENTS);
      } catch (PowerLoss e) {
        victim.restart();
        assertThat(open(victim).controls().get(COPYSET_A))
            .as("layers after cut %d", cut)
            .isIn(durable, next);
      }
    }
  }
}

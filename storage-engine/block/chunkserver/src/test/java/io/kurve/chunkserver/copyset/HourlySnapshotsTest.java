package io.kurve.chunkserver.copyset;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.chunkserver.layer.FoldTarget;
import io.kurve.chunkserver.layer.Footprint;
import io.kurve.chunkserver.layer.LayerUsage;
import io.kurve.chunkserver.layer.Layers;
import io.kurve.chunkserver.layer.SlotEdit;
import io.kurve.chunkserver.service.ExtentUpkeep;
import io.kurve.chunkserver.store.ChunkStore;
import io.kurve.chunkserver.store.FilledStore;
import io.kurve.chunkserver.store.SlotStore;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.CopysetGeneration;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.log.LogPosition;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.SnapshotStep;
import io.kurve.core.unit.ChunkserverHeap;
import io.kurve.core.unit.Geometry;
import io.kurve.testkit.disk.SyntheticDisk;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A database of 1 TiB on a disk of 4 TiB rewrites 1 % an hour in random pages of 8 KiB. Layers,
 * store, checkpoints and budgets are the real ones. There is no log and no payload.
 */
@Tag("long")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class HourlySnapshotsTest {
  private static final long DISK_BYTES = 4L << 40;
  private static final long HEAP_BYTES = ChunkserverHeap.bytesFor(DISK_BYTES);
  private static final int CHUNKS = 65_536;
  private static final int PAGES_PER_CHUNK = Geometry.BLOCKS_PER_CHUNK / 2;
  private static final int WRITES_PER_CHUNK = Math.ceilDiv(PAGES_PER_CHUNK, 100);
  private static final int HOURS = 24;

  /** So few that each holds more than format 2 allows. */
  private static final int COPYSETS = 4;

  @AutoClose private final SyntheticDisk disk = new SyntheticDisk(DISK_BYTES);
  private final Map<Integer, SlotStore.Slot> slotsByNumber = new HashMap<>();
  private final SplittableRandom random = new SplittableRandom(1);

  @Test
  void aDayOfSnapshotsFitsIntoTheDefaultHeapAndControlArea() throws Exception {
    FilledStore filled = new FilledStore(disk);
    SlotStore.Slot unused = new SlotStore.Slot(0, 1, Samples.chunk(101), Samples.COPYSET);
    filled.fill(List.of(), number -> slotsByNumber.getOrDefault(number, unused));
    long heapBefore = LargeDiskTest.liveHeapBytes();
    ChunkStore store = filled.open();
    List<Copyset> copysets = new ArrayList<>();
    for (int number = 0; number < COPYSETS; number++) {
      copysets.add(new Copyset(store, number));
    }

    for (int hour = 1; hour <= HOURS + 1; hour++) {
      Footprint used = Footprint.NONE;
      for (Copyset copyset : copysets) {
        copyset.runHour(hour);
        used = used.plus(Footprint.of(copyset.layers));
        assertThat(LayerUsage.percentOfLimit(copyset.layers)).isZero();
      }
      List<SlotStore.CopysetControl> captured = copysets.stream().map(Copyset::capture).toList();
      ExtentUpkeep.Space space = ExtentUpkeep.space(store, HEAP_BYTES, used);
      assertThat(space.slotsLeft())
          .as("the MDS refuses snapshots from 80 percent")
          .isGreaterThan(space.slots() / 4);
      if (hour >= HOURS) {
        long live = LargeDiskTest.liveHeapBytes() - heapBefore;
        System.out.printf("hour %d: live heap %d MiB, %s, %s%n", hour, live >> 20, used, space);
        assertThat(live)
            .isLessThan(400L << 20)
            .isLessThan(ChunkserverHeap.metadataBytes(HEAP_BYTES));
        assertThat(((long) space.slots() * Geometry.CHUNK_BYTES) >> 30).isBetween(245L, 255L);
      }
      store.checkpoint(captured, Set.of());
    }

    Map<CopysetKey, SlotStore.CopysetControl> written = store.controls();
    store.close();
    try (ChunkStore restarted = filled.open()) {
      assertThat(restarted.controls().equals(written))
          .as("the checkpoint is read as it was written")
          .isTrue();
      for (Copyset copyset : copysets) {
        SlotStore.CopysetControl control =
            Objects.requireNonNull(restarted.controls().get(copyset.key));
        assertThat(Footprint.of(ControlImages.checked(control).control().layers()))
            .isEqualTo(Footprint.of(copyset.layers));
      }
    }
  }

  private final class Copyset {
    private final ChunkStore store;
    private final CopysetKey key;
    private final ControlState state = new ControlState();
    private final Layers layers = state.layers();
    private final List<ChunkAddress> chunks = new ArrayList<>();
    private final Map<ChunkId, SlotStore.Slot> slots = new TreeMap<>();
    private long logIndex;

    Copyset(ChunkStore store, int number) throws SlotStore.NoFreeSlot {
      this.store = store;
      this.key = new CopysetKey(new CopysetId(1L + number), new CopysetGeneration(1));
      layers.useDenseExtents(++logIndex);
      for (long index = number; index < CHUNKS; index += COPYSETS) {
        chunks.add(new ChunkAddress(Samples.VOLUME, index, new ChunkId(1 + index)));
        allocate(chunks.getLast());
      }
    }

    private void allocate(ChunkAddress address) throws SlotStore.NoFreeSlot {
      SlotStore.Slot slot = store.allocate(address, key);
      slots.put(address.chunk(), slot);
      slotsByNumber.put(slot.number(), slot);
    }

    void runHour(long hour) throws SlotStore.NoFreeSlot {
      Lineage lineage = new Lineage(Samples.VOLUME, hour + 1, List.of(hour), Optional.empty());
      layers.learn(lineage, () -> chunks);
      if (hour > HOURS) {
        assertThat(layers.step(lineage, new SnapshotStep.Drop(hour - HOURS), () -> chunks))
            .isTrue();
        foldAll();
      }
      for (ChunkAddress chunk : chunks) {
        for (int n = 0; n < WRITES_PER_CHUNK; n++) {
          for (SlotEdit edit :
              layers.write(chunk, 2 * random.nextInt(PAGES_PER_CHUNK), 2, ++logIndex)) {
            if (!slots.containsKey(edit.slot().chunk())) {
              allocate(edit.slot());
            }
          }
        }
      }
    }

    private void foldAll() {
      while (layers.mayHaveFolds()) {
        for (FoldTarget target : layers.foldTargets(128, _ -> true)) {
          for (SlotEdit edit : layers.fold(target, ++logIndex)) {
            if (edit instanceof SlotEdit.Drop) {
              store.free(Objects.requireNonNull(slots.remove(edit.slot().chunk())));
            }
          }
        }
      }
    }

    SlotStore.CopysetControl capture() {
      return new ControlImages()
          .of(
              key,
              new LogPosition(1, logIndex),
              Replica.MEMBERS,
              List.copyOf(slots.values()),
              new long[slots.size()],
              state);
    }
  }
}

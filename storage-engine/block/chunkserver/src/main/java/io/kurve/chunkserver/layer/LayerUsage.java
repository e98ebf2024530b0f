package io.kurve.chunkserver.layer;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.VolumeUsage;
import io.kurve.core.unit.Geometry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;

/** How much space a copyset's volumes and snapshots take. */
public final class LayerUsage {
  /** Bounds the heap that a copyset's extents and masks take in format 2. */
  private static final long MOST_LAYER_BYTES = 6 << 20;

  private LayerUsage() {}

  /**
   * Each supplier walks the extents of a volume's changed chunks, and needs no lock for that.
   *
   * @param slots all slots of the copyset; in format 1, each counts as full
   */
  public static List<Supplier<VolumeUsage>> of(Layers layers, List<ChunkAddress> slots) {
    Map<VolumeId, Long> allocated = new TreeMap<>();
    slots.forEach(slot -> allocated.merge(slot.volume(), (long) Geometry.CHUNK_BYTES, Long::sum));
    List<Supplier<VolumeUsage>> usage = new ArrayList<>();
    allocated.forEach((id, bytes) -> {
      VolumeLayers volume = layers.volumes.get(id);
      if (volume == null) {
        usage.add(() -> new VolumeUsage(id, bytes, bytes, Map.of()));
      } else {
        usage.add(of(volume, bytes));
      }
    });
    return usage;
  }

  private static Supplier<VolumeUsage> of(VolumeLayers volume, long allocatedBytes) {
    long pieces = volume.chunks.values().stream().mapToLong(chunk -> chunk.base.usedPieces()).sum();
    long heldBytes = pieces * Pieces.BYTES + volume.slots.takenBlocks() * Geometry.BLOCK_BYTES;
    List<ChunkLayers> chunks =
        volume.chunks.values().stream()
            .filter(chunk -> chunk.layers() > 0)
            .map(ChunkLayers::copy)
            .toList();
    NavigableSet<Long> snapshots = new TreeSet<>(volume.snapshots);
    Placement placement = volume.placement();
    return () -> {
      Map<Long, Long> snapshotBytes = new TreeMap<>();
      chunks.forEach(chunk ->
          Objects.requireNonNull(chunk.charges)
              .addBytes(chunk, snapshots, placement, snapshotBytes));
      return new VolumeUsage(volume.id, heldBytes, allocatedBytes, snapshotBytes);
    };
  }

  /** At 100, the layers must not grow. With dense extents, only the disk has a limit. */
  public static int percentOfLimit(Layers layers) {
    return layers.dense
        ? 0
        : (int) Math.min(100, LayerCodec.mostBytesBeyondChunks(layers) * 100 / MOST_LAYER_BYTES);
  }

  public static int extentSlots(Layers layers) {
    return layers.volumes.values().stream().mapToInt(volume -> volume.slots.all().size()).sum();
  }
}

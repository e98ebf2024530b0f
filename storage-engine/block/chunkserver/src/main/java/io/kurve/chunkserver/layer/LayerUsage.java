package io.kurve.chunkserver.layer;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.VolumeUsage;
import io.kurve.core.unit.Geometry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** How much space a copyset's volumes and snapshots take. */
public final class LayerUsage {
  /** Bounds the heap that a copyset's extents and masks take. */
  private static final long MOST_LAYER_BYTES = 6 << 20;

  private LayerUsage() {}

  /**
   * @param slots all slots of the copyset; in format 1, each counts as full
   */
  public static List<VolumeUsage> of(Layers layers, List<ChunkAddress> slots) {
    Map<VolumeId, Long> allocated = new TreeMap<>();
    slots.forEach(slot -> allocated.merge(slot.volume(), (long) Geometry.CHUNK_BYTES, Long::sum));
    List<VolumeUsage> usage = new ArrayList<>();
    allocated.forEach((id, bytes) -> {
      VolumeLayers volume = layers.volumes.get(id);
      usage.add(volume == null ? new VolumeUsage(id, bytes, bytes, Map.of()) : of(volume, bytes));
    });
    return usage;
  }

  private static VolumeUsage of(VolumeLayers volume, long allocatedBytes) {
    long pieces = (long) volume.slots.all().size() * Pieces.PER_CHUNK - volume.slots.freePlaces();
    Map<Long, Long> snapshotBytes = new TreeMap<>();
    for (ChunkLayers chunk : volume.chunks.values()) {
      pieces += chunk.base.usedPieces();
      chunk.forEachExtent((piece, upper) -> {
        Set<Long> between = volume.snapshots.subSet(chunk.birthBelow(upper), upper.birth);
        long below = upper.lower == null ? chunk.base.get(piece) : upper.lower.data;
        boolean foldFrees = below != 0 && (upper.data != 0 || (below & ~upper.mask) == 0);
        if (foldFrees && between.size() == 1) {
          snapshotBytes.merge(between.iterator().next(), (long) Pieces.BYTES, Long::sum);
        }
      });
    }
    return new VolumeUsage(volume.id, pieces * Pieces.BYTES, allocatedBytes, snapshotBytes);
  }

  /** At 100, the layers must not grow. */
  public static int percentOfLimit(Layers layers) {
    return (int) Math.min(100, LayerCodec.mostBytesBeyondChunks(layers) * 100 / MOST_LAYER_BYTES);
  }

  public static int extentSlots(Layers layers) {
    return layers.volumes.values().stream().mapToInt(volume -> volume.slots.all().size()).sum();
  }
}

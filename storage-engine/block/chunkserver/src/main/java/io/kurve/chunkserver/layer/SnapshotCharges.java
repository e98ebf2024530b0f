package io.kurve.chunkserver.layer;

import io.kurve.core.unit.Geometry;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;

/**
 * What snapshots cost in one state of a chunk. A snapshot is charged with what the folds free that
 * it alone prevents. Every status asks for this, and a disk can have tens of millions of extents,
 * so the result is kept. Safe for several threads.
 */
final class SnapshotCharges {
  /** For each layer; empty until counted. */
  private short[] blocks = {};

  /**
   * @param bytes by snapshot
   */
  synchronized void addBytes(
      ChunkLayers chunk, NavigableSet<Long> snapshots, Placement placement, Map<Long, Long> bytes) {
    if (blocks.length == 0) {
      blocks = count(chunk, snapshots, placement);
    }
    for (int position = 0; position < blocks.length; position++) {
      if (blocks[position] > 0) {
        long snapshot = snapshotBefore(snapshots, chunk.layer(position).birth());
        bytes.merge(snapshot, (long) blocks[position] * Geometry.BLOCK_BYTES, Long::sum);
      }
    }
  }

  private static short[] count(
      ChunkLayers chunk, NavigableSet<Long> snapshots, Placement placement) {
    short[] counts = new short[chunk.layers()];
    Map<Integer, PieceLayer> below = new HashMap<>();
    for (int position = 0; position < counts.length; position++) {
      Layer layer = chunk.layer(position);
      long snapshot = snapshotBefore(snapshots, layer.birth());
      long previous = snapshotBefore(snapshots, snapshot);
      int freed = 0;
      for (PieceLayer upper : layer.pieces()) {
        PieceLayer lower = below.put(upper.piece(), upper);
        long birthBelow = lower == null ? chunk.birth : lower.birth();
        if (previous < birthBelow && birthBelow <= snapshot) {
          freed +=
              lower == null
                  ? freedAboveBase(upper, chunk.base.get(upper.piece()), placement)
                  : placement.freedByMerge(upper, lower);
        }
      }
      counts[position] = (short) freed;
    }
    return counts;
  }

  private static long snapshotBefore(NavigableSet<Long> snapshots, long epoch) {
    Long snapshot = snapshots.lower(epoch);
    return snapshot == null ? -1 : snapshot;
  }

  private static int freedAboveBase(PieceLayer upper, long base, Placement placement) {
    if (base == 0) {
      return 0;
    }
    if (upper.data() == 0) {
      return (base & ~upper.mask()) == 0 ? Pieces.BLOCKS : 0;
    }
    int[] owned = {0};
    placement.forEachOwned(upper, (_, _, count) -> owned[0] += count);
    return owned[0];
  }
}

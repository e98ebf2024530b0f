package io.kurve.chunkserver.layer;

import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The merge of a piece in one layer with what lies below, when no snapshot separates the two.
 *
 * @param lower null for the base
 */
record FoldPlan(FoldTarget target, PieceLayer upper, @Nullable PieceLayer lower) {
  /** Empty if a snapshot needs the piece where it is. */
  static Optional<FoldPlan> of(VolumeLayers volume, ChunkLayers chunk, PieceLayer upper) {
    PieceLayer lower = chunk.top(upper.piece(), upper.birth() - 1);
    if (volume.isSeparated(lower == null ? chunk.birth : lower.birth(), upper.birth())) {
      // Between two snapshots, one layer is enough. Each further layer would slow down reads.
      long previous = Objects.requireNonNull(volume.snapshots.lower(upper.birth()));
      long oldest = chunk.layer(chunk.seenBy(previous) + 1).birth();
      if (!volume.isDense() || oldest == upper.birth()) {
        return Optional.empty();
      }
      lower = PieceLayer.empty(upper.piece(), oldest);
    }
    long copied = lower == null ? upper.data() : volume.placement().copiedByMerge(upper, lower);
    return Optional.of(new FoldPlan(FoldTarget.of(chunk, upper, copied), upper, lower));
  }

  /** The lowest possible fold of each piece, so that no block is copied twice. */
  static Collection<FoldTarget> targets(VolumeLayers volume, ChunkLayers chunk) {
    Map<Integer, FoldTarget> lowest = new TreeMap<>();
    long birthBelow = chunk.birth;
    for (int position = 0; position < chunk.layers(); position++) {
      Layer layer = chunk.layer(position);
      if (!volume.isSeparated(birthBelow, layer.birth())) {
        for (PieceLayer upper : layer.pieces()) {
          if (!lowest.containsKey(upper.piece())) {
            of(volume, chunk, upper).ifPresent(plan -> lowest.put(upper.piece(), plan.target()));
          }
        }
      }
      birthBelow = layer.birth();
    }
    return lowest.values();
  }
}

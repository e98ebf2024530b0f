package io.kurve.chunkserver.layer;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ByteRange;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.unit.Geometry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Compares two snapshots by their masks, without reading a block. */
public final class ChangedBlocks {
  private ChangedBlocks() {}

  /**
   * See {@link io.kurve.core.metadata.ChunkserverCommands#changedBlocks}.
   *
   * @throws KurveException NOT_FOUND if the layers between the snapshots can no longer be told
   *     apart
   */
  public static List<ByteRange> inSegment(
      Layers layers, Lineage.Origin snapshot, Optional<Lineage.Origin> since, long segment) {
    VolumeLayers volume = layers.volumes.get(snapshot.volume());
    if (volume == null) {
      return List.of();
    }
    requireKept(volume, snapshot);
    since.ifPresent(earlier -> requireAncestor(layers, volume, snapshot, earlier));
    List<ByteRange> ranges = new ArrayList<>();
    long firstIndex = segment * Geometry.CHUNKS_PER_SEGMENT;
    for (long index :
        layers.indexes(volume, firstIndex, firstIndex + Geometry.CHUNKS_PER_SEGMENT)) {
      ChunkView view = layers.view(volume, snapshot.epoch(), index);
      for (int piece = 0; piece < Pieces.PER_CHUNK; piece++) {
        long offset = index * Geometry.CHUNK_BYTES + (long) piece * Pieces.BYTES;
        Pieces.runs(
            since.isPresent() ? view.changedSince(since.get(), piece) : view.data(piece),
            (first, count) ->
                append(
                    ranges,
                    new ByteRange(
                        offset + (long) first * Geometry.BLOCK_BYTES,
                        (long) count * Geometry.BLOCK_BYTES)));
      }
    }
    return List.copyOf(ranges);
  }

  private static void append(List<ByteRange> ranges, ByteRange range) {
    if (!ranges.isEmpty() && ranges.getLast().end() == range.offset()) {
      ByteRange last = ranges.removeLast();
      ranges.add(new ByteRange(last.offset(), last.length() + range.length()));
    } else {
      ranges.add(range);
    }
  }

  private static void requireKept(VolumeLayers volume, Lineage.Origin snapshot) {
    if (!volume.snapshots.contains(snapshot.epoch())) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          "this copyset has no snapshot of epoch " + snapshot.epoch() + " of " + volume.id,
          "see `kurve snapshot list`");
    }
  }

  private static void requireAncestor(
      Layers layers, VolumeLayers volume, Lineage.Origin snapshot, Lineage.Origin since) {
    Lineage.Origin origin = volume.origin;
    if (volume.id.equals(since.volume()) && since.epoch() <= snapshot.epoch()) {
      requireKept(volume, since);
    } else if (origin == null || volume.id.equals(since.volume())) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          "the snapshot of %s does not descend from epoch %d of %s"
              .formatted(volume.id, since.epoch(), since.volume()),
          "compare with an earlier snapshot of the same volume");
    } else {
      // A copyset that does not know the origin holds nothing of it.
      VolumeLayers parent = layers.volumes.get(origin.volume());
      if (parent != null) {
        requireAncestor(layers, parent, origin, since);
      }
    }
  }
}

package io.kurve.chunkserver.layer;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Lineage;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One chunk as a volume or snapshot shows it: the volume's own layers up to an epoch, then those of
 * each origin. Valid until the layers change.
 *
 * @param chunk null if the volume has nothing of its own in this chunk
 * @param origin null if there is none, or if this copyset knows nothing of the origin
 */
record ChunkView(
    VolumeLayers volume, long epoch, @Nullable ChunkLayers chunk, @Nullable ChunkView origin) {
  /** The volume as it is now. */
  static final long NOW = Long.MAX_VALUE;

  static ChunkView of(
      Map<VolumeId, VolumeLayers> all, VolumeLayers volume, long epoch, long index) {
    ChunkLayers chunk = volume.chunks.get(index);
    Lineage.Origin origin = volume.origin;
    VolumeLayers parent = origin == null ? null : all.get(origin.volume());
    return new ChunkView(
        volume,
        epoch,
        chunk != null && chunk.birth <= epoch ? chunk : null,
        origin == null || parent == null ? null : of(all, parent, origin.epoch(), index));
  }

  @FunctionalInterface
  interface DataVisitor {
    /**
     * @param offset the block of the slot that bit 0 of the mask stands for
     */
    void visit(ChunkAddress slot, int offset, long mask);
  }

  /** Finds the wanted blocks of a piece. Blocks that are not visited read as zeros. */
  void find(int piece, long wanted, DataVisitor visitor) {
    long left = wanted;
    if (chunk != null) {
      for (int position = chunk.seenBy(epoch); position >= 0 && left != 0; position--) {
        PieceLayer layer = chunk.layer(position).get(piece);
        if (layer != null) {
          layer.find(
              left,
              (place, first, count) ->
                  visitor.visit(
                      volume.slots.slotOf(place),
                      ExtentSlots.firstBlockOf(place) - first,
                      Pieces.mask(first, count)));
          left &= ~layer.mask();
        }
      }
      long inBase = left & chunk.base.get(piece);
      if (inBase != 0) {
        visitor.visit(chunk.address, piece * Pieces.BLOCKS, inBase);
      }
      left &= ~inBase;
    }
    if (left != 0 && origin != null) {
      origin.find(piece, left, visitor);
    }
  }

  /** The blocks of a piece that may be other than zeros. */
  long data(int piece) {
    long[] found = {0};
    find(piece, Pieces.ALL, (_, _, mask) -> found[0] |= mask);
    return found[0];
  }

  /** As {@link #data}, of the origins alone. */
  long inherited(int piece) {
    return origin == null ? 0 : origin.data(piece);
  }

  /** As {@link #data}, of what lies below one of the volume's own layers. */
  long below(PieceLayer layer) {
    return new ChunkView(volume, layer.birth() - 1, chunk, origin).data(layer.piece());
  }

  /** The inherited blocks of a piece that the base does not answer for. */
  long unfilled(int piece) {
    return inherited(piece) & ~(chunk == null ? 0 : chunk.base.get(piece));
  }

  boolean needsOrigin() {
    return inheritsChunk() && IntStream.range(0, Pieces.PER_CHUNK).anyMatch(p -> unfilled(p) != 0);
  }

  boolean inheritsChunk() {
    return origin != null && (origin.chunk != null || origin.inheritsChunk());
  }

  /** The blocks of a piece that a layer above the earlier snapshot answers for. */
  long changedSince(Lineage.Origin since, int piece) {
    boolean reached = volume.id.equals(since.volume());
    long after = reached ? since.epoch() : -1;
    long changed = reached || origin == null ? 0 : origin.changedSince(since, piece);
    if (chunk != null) {
      for (int at = chunk.seenBy(epoch); at >= 0 && chunk.layer(at).birth() > after; at--) {
        PieceLayer layer = chunk.layer(at).get(piece);
        changed |= layer == null ? 0 : layer.mask();
      }
      changed |= chunk.birth > after ? chunk.base.get(piece) : 0;
    }
    return changed;
  }
}

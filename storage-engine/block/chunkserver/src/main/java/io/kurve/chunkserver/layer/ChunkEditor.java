package io.kurve.chunkserver.layer;

import io.kurve.core.data.ChunkAddress;
import java.util.List;
import java.util.Objects;

/**
 * Applies one command to one chunk's layers. Epochs and masks alone choose the target, so a replay
 * makes the same edits whatever the slots hold (rule 36).
 *
 * <p>A block of a base that is outside the base's mask is always erased or was never written. A
 * base's mask may therefore cover more than was written, wherever no origin has data below.
 */
final class ChunkEditor {
  private final VolumeLayers volume;
  private final ChunkLayers chunk;
  private final ChunkView view;
  private final int version;
  private final boolean keepsPartialPieces;
  private final SlotEdits edits = new SlotEdits();

  /**
   * Creates the chunk's base if there is none.
   *
   * @param keepsPartialPieces whether there is space to record a partly discarded piece
   */
  ChunkEditor(ChunkView now, ChunkAddress address, long logIndex, boolean keepsPartialPieces) {
    this.volume = now.volume();
    ChunkLayers existing = now.chunk();
    this.chunk =
        existing != null ? existing : new ChunkLayers(address, birthOfBase(now), new BaseMasks());
    if (existing == null) {
      volume.add(chunk);
    }
    this.view = new ChunkView(volume, ChunkView.NOW, chunk, now.origin());
    this.version = (int) logIndex;
    this.keepsPartialPieces = keepsPartialPieces;
  }

  private static long birthOfBase(ChunkView now) {
    ChunkLayers chunk = now.chunk();
    if (chunk != null) {
      return chunk.birth;
    }
    return now.inheritsChunk() ? 0 : now.volume().epoch;
  }

  /** Where a change of a piece goes. */
  enum Target {
    BASE,
    TOP_EXTENT,
    NEW_EXTENT
  }

  /** What a snapshot sees is never changed (rule 37). */
  static Target target(ChunkView now, int piece) {
    ChunkLayers chunk = now.chunk();
    Extent top = chunk == null ? null : chunk.top(piece);
    if (now.volume().isSeen(top == null ? birthOfBase(now) : top.birth)) {
      return Target.NEW_EXTENT;
    }
    return top == null ? Target.BASE : Target.TOP_EXTENT;
  }

  List<SlotEdit> write(int firstBlock, int count) {
    Pieces.split(
        firstBlock,
        count,
        (piece, mask) -> {
          int from = Math.max(0, piece * Pieces.BLOCKS - firstBlock);
          switch (target(view, piece)) {
            case BASE -> writeBase(piece, mask, from);
            case TOP_EXTENT -> writeExtent(Objects.requireNonNull(chunk.top(piece)), mask, from);
            case NEW_EXTENT -> writeExtent(volume.push(chunk, piece), mask, from);
          }
        });
    return edits.list();
  }

  private void writeBase(int piece, long mask, int from) {
    long before = chunk.base.get(piece);
    if ((mask & ~before) != 0) {
      boolean wholePiece = before == 0 && view.inherited(piece) == 0;
      volume.setBase(chunk, piece, wholePiece ? Pieces.ALL : before | mask);
    }
    edits.put(chunk.address, piece * Pieces.BLOCKS, mask, from);
  }

  private void writeExtent(Extent extent, long mask, int from) {
    if (extent.place == Extent.NO_PLACE) {
      extent.place = volume.slots.take();
    }
    extent.mask |= mask;
    extent.data |= mask;
    extent.version = version;
    edits.put(
        volume.slots.slotOf(extent.place), ExtentSlots.firstBlockOf(extent.place), mask, from);
  }

  /** Makes blocks read as zeros, and frees what then holds nothing. */
  List<SlotEdit> clear(int firstBlock, int count) {
    Pieces.split(
        firstBlock,
        count,
        (piece, mask) -> {
          if ((mask & view.data(piece)) != 0) {
            switch (target(view, piece)) {
              case BASE -> clearBase(piece, mask);
              case TOP_EXTENT -> clearExtent(piece, Objects.requireNonNull(chunk.top(piece)), mask);
              case NEW_EXTENT -> clearExtent(piece, volume.push(chunk, piece), mask);
            }
          }
        });
    volume.dropIfEmpty(chunk, edits);
    return edits.list();
  }

  private void clearBase(int piece, long mask) {
    long before = chunk.base.get(piece);
    long after = (before & ~mask) | (mask & view.inherited(piece));
    if (keepsPartialPieces || before != Pieces.ALL || after == 0) {
      volume.setBase(chunk, piece, after);
    }
    edits.erase(chunk.address, piece * Pieces.BLOCKS, mask & before);
  }

  private void clearExtent(int piece, Extent extent, long mask) {
    extent.mask = (extent.mask & ~mask) | (mask & view.below(piece, extent));
    extent.data &= ~mask;
    extent.version = version;
    if (extent.mask == 0) {
      volume.remove(chunk, piece, extent, edits);
    } else if (extent.data == 0) {
      volume.releasePlace(extent, edits);
    }
  }

  /** The blocks that folding this extent copies. */
  static long copiedByFold(Extent upper) {
    return upper.lower != null && isShadowed(upper.lower, upper) ? 0 : upper.data;
  }

  private static boolean isShadowed(Extent lower, Extent upper) {
    return (lower.data & ~upper.mask) == 0;
  }

  /** Merges the extent with what lies below. The payload holds {@link #copiedByFold}. */
  List<SlotEdit> fold(int piece, Extent upper) {
    Extent lower = upper.lower;
    if (lower == null) {
      long zeros = upper.mask & ~upper.data;
      if (upper.data != 0) {
        writeBase(piece, upper.data, 0);
      }
      clearBase(piece, zeros);
      volume.remove(chunk, piece, upper, edits);
      volume.dropIfEmpty(chunk, edits);
    } else if (isShadowed(lower, upper)) {
      upper.mask |= lower.mask;
      upper.version = version;
      volume.remove(chunk, piece, lower, edits);
    } else {
      lower.data &= ~upper.mask;
      lower.mask |= upper.mask;
      writeExtent(lower, upper.data, 0);
      volume.remove(chunk, piece, upper, edits);
    }
    return edits.list();
  }

  /**
   * Copies inherited blocks into the base, unless the base answers for them by now. This changes no
   * snapshot's content.
   *
   * @param carried the blocks of the payload
   */
  List<SlotEdit> fill(int piece, long carried) {
    long before = chunk.base.get(piece);
    Pieces.runs(
        carried & ~before,
        (first, count) ->
            edits.put(
                new SlotEdit.Put(
                    chunk.address,
                    piece * Pieces.BLOCKS + first,
                    count,
                    Pieces.rank(carried, first))));
    long after = before | carried;
    volume.setBase(chunk, piece, (view.inherited(piece) & ~after) == 0 ? Pieces.ALL : after);
    return edits.list();
  }
}

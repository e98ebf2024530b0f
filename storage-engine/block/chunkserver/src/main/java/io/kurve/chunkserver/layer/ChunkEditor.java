package io.kurve.chunkserver.layer;

import io.kurve.core.data.ChunkAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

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

  /**
   * Where a change of a piece goes; null for the base. What a snapshot sees is never changed (rule
   * 37).
   */
  static @Nullable PieceLayer target(ChunkView now, int piece) {
    VolumeLayers volume = now.volume();
    ChunkLayers chunk = now.chunk();
    if (chunk != null) {
      for (int at = chunk.layers() - 1; at >= 0 && !volume.isSeen(chunk.layer(at).birth()); at--) {
        PieceLayer unfrozen = chunk.layer(at).get(piece);
        if (unfrozen != null) {
          return unfrozen;
        }
      }
    }
    // A snapshot that sees any layer also sees the base, which is older.
    return volume.isSeen(birthOfBase(now)) ? PieceLayer.empty(piece, volume.epoch) : null;
  }

  List<SlotEdit> write(int firstBlock, int count) {
    Pieces.split(
        firstBlock,
        count,
        (piece, mask) -> {
          int from = Math.max(0, piece * Pieces.BLOCKS - firstBlock);
          PieceLayer layer = target(view, piece);
          if (layer == null) {
            writeBase(piece, mask, from);
          } else {
            writeLayer(layer.with(version, volume.placement().write(layer, mask)), mask, from);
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

  private void writeLayer(PieceLayer placed, long mask, int from) {
    volume.put(chunk, placed);
    edits.put(volume.slots.locate(placed, mask, from));
  }

  /** Makes blocks read as zeros, and frees what then holds nothing. */
  List<SlotEdit> clear(int firstBlock, int count) {
    Pieces.split(
        firstBlock,
        count,
        (piece, mask) -> {
          if ((mask & view.data(piece)) != 0) {
            PieceLayer layer = target(view, piece);
            if (layer == null) {
              clearBase(piece, mask);
            } else {
              List<Extent> cleared =
                  volume.placement().clear(layer, mask, view.below(layer), edits);
              volume.put(chunk, layer.with(version, cleared));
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

  /** The payload holds the blocks that the plan's target names. */
  List<SlotEdit> fold(FoldPlan plan) {
    PieceLayer upper = plan.upper();
    PieceLayer lower = plan.lower();
    if (lower == null) {
      if (upper.data() != 0) {
        writeBase(upper.piece(), upper.data(), 0);
      }
      clearBase(upper.piece(), upper.mask() & ~upper.data());
      volume.releasePlaces(upper, edits);
      volume.remove(chunk, upper);
      volume.dropIfEmpty(chunk, edits);
    } else {
      PieceLayer merged = volume.placement().merge(upper, lower, version, edits);
      if (volume.isDense()) {
        // A version for this piece alone would take space (rule D8).
        volume.setVersion(chunk, chunk.seenBy(lower.birth()), version);
      }
      writeLayer(merged, plan.target().copied(), 0);
      volume.remove(chunk, merged.birth() == upper.birth() ? lower : upper);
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

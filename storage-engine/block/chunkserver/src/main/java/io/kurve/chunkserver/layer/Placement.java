package io.kurve.chunkserver.layer;

import java.util.List;

/**
 * How a format gives places to extents. The log does not record places, so these rules are part of
 * the format: any change makes a replay or another release's replica disagree (rule D7).
 */
sealed interface Placement permits SparsePlacement, DensePlacement {
  /** How many free blocks {@link #write} takes. */
  int newBlocks(PieceLayer layer, long mask);

  /** Returns extents that have a place for each block of the mask. */
  List<Extent> write(PieceLayer layer, long mask);

  /**
   * Returns extents in which the mask reads as zeros.
   *
   * @param below the blocks that have data below the layer
   */
  List<Extent> clear(PieceLayer layer, long mask, long below, SlotEdits edits);

  /** The blocks that must be written to their places after {@link #merge}. */
  long copiedByMerge(PieceLayer upper, PieceLayer lower);

  /** Returns what replaces both, in the layer of either. Takes no block (rule D8). */
  PieceLayer merge(PieceLayer upper, PieceLayer lower, int version, SlotEdits edits);

  /** How many blocks {@link #merge} frees. */
  int freedByMerge(PieceLayer upper, PieceLayer lower);

  /** Visits the places that no other extent may take. */
  void forEachOwned(PieceLayer layer, Extent.PlaceVisitor visitor);
}

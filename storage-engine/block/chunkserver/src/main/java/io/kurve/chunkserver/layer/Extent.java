package io.kurve.chunkserver.layer;

/**
 * Blocks of one piece that were changed after a snapshot.
 *
 * @param mask the blocks that the extent answers for
 * @param data the part of the mask that is stored; the rest of the mask reads as zeros
 * @param place a block of the volume's {@link ExtentSlots}; none if there is no data
 * @param sparse whether each block keeps its offset in the piece, as in format 2; otherwise the
 *     blocks follow each other
 */
record Extent(long mask, long data, long place, boolean sparse) {
  static final long NO_PLACE = -1;

  static Extent dense(long mask, long place) {
    return new Extent(mask, mask, place, false);
  }

  static Extent zeros(long mask) {
    return new Extent(mask, 0, NO_PLACE, false);
  }

  @FunctionalInterface
  interface PlaceVisitor {
    /** So many blocks of the piece, from the first one on, are stored from the place on. */
    void visit(long place, int first, int count);
  }

  /** Visits the wanted blocks that are stored. */
  void find(long wanted, PlaceVisitor visitor) {
    Pieces.runs(
        wanted & data,
        (first, count) ->
            visitor.visit(place + (sparse ? first : Pieces.rank(data, first)), first, count));
  }

  /** The place as format 2 counts it. */
  int placeInPieces() {
    return Math.toIntExact(Math.floorDiv(place, Pieces.BLOCKS));
  }
}

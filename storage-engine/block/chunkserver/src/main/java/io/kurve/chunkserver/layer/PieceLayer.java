package io.kurve.chunkserver.layer;

import java.util.List;

/**
 * One piece in one {@link Layer}.
 *
 * @param birth the layer's epoch; snapshots of that epoch and later ones see the layer
 * @param version the low half of a log index, which changes whenever the content does (rule 44)
 * @param extents newest first; a newer extent hides the older ones; format 2 has at most one
 */
record PieceLayer(int piece, long birth, int version, List<Extent> extents) {
  static PieceLayer empty(int piece, long birth) {
    return new PieceLayer(piece, birth, 0, List.of());
  }

  PieceLayer with(int newVersion, List<Extent> newExtents) {
    return new PieceLayer(piece, birth, newVersion, newExtents);
  }

  /** The blocks that the layer answers for. */
  long mask() {
    long mask = 0;
    for (Extent extent : extents) {
      mask |= extent.mask();
    }
    return mask;
  }

  /** The part of the mask that is stored. */
  long data() {
    long data = 0;
    long hidden = 0;
    for (Extent extent : extents) {
      data |= extent.data() & ~hidden;
      hidden |= extent.mask();
    }
    return data;
  }

  /** Visits the wanted blocks that are stored and not hidden. */
  void find(long wanted, Extent.PlaceVisitor visitor) {
    long left = wanted;
    for (Extent extent : extents) {
      if ((left & extent.mask()) != 0) {
        extent.find(left, visitor);
        left &= ~extent.mask();
      }
    }
  }
}

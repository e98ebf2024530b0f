package io.kurve.chunkserver.layer;

import io.kurve.core.data.ChunkAddress;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** One chunk: its own slot, the base, and the extents above the base. */
final class ChunkLayers {
  final ChunkAddress address;

  /**
   * As of an extent. A base above an origin has birth 0, so that flattening serves all snapshots.
   */
  final long birth;

  final BaseMasks base;
  private @Nullable Extent @Nullable [] tops;
  private int extents;

  ChunkLayers(ChunkAddress address, long birth, BaseMasks base) {
    this.address = address;
    this.birth = birth;
    this.base = base;
  }

  @Nullable Extent top(int piece) {
    return tops == null ? null : tops[piece];
  }

  void push(int piece, Extent extent) {
    if (tops == null) {
      tops = new Extent[Pieces.PER_CHUNK];
    }
    extent.lower = tops[piece];
    tops[piece] = extent;
    extents++;
  }

  void remove(int piece, Extent extent) {
    Extent above = Objects.requireNonNull(top(piece));
    if (above.birth == extent.birth) {
      Objects.requireNonNull(tops)[piece] = extent.lower;
    } else {
      while (Objects.requireNonNull(above.lower).birth != extent.birth) {
        above = above.lower;
      }
      above.lower = extent.lower;
    }
    if (--extents == 0) {
      tops = null;
    }
  }

  @FunctionalInterface
  interface ExtentVisitor {
    void visit(int piece, Extent extent);
  }

  /** By piece, and in each piece from the top down. */
  void forEachExtent(ExtentVisitor visitor) {
    for (int piece = 0; extents > 0 && piece < Pieces.PER_CHUNK; piece++) {
      for (Extent extent = top(piece); extent != null; extent = extent.lower) {
        visitor.visit(piece, extent);
      }
    }
  }

  /** The birth of what lies directly below the extent. */
  long birthBelow(Extent extent) {
    return extent.lower == null ? birth : extent.lower.birth;
  }

  int extents() {
    return extents;
  }

  boolean isEmpty() {
    return extents == 0 && base.usedPieces() == 0;
  }
}

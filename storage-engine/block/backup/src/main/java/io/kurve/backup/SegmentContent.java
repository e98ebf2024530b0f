package io.kurve.backup;

import io.kurve.core.unit.Geometry;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** The objects that hold the blocks of a backup's segment. All other blocks are zeros. */
record SegmentContent(List<SegmentContent.Piece> pieces) {
  /**
   * A pack, or a data object of backup format 1.
   *
   * @param key equal keys mean equal content
   * @param stored the object holds those of these blocks that lie in the span, in order
   * @param live the stored blocks that no newer object hides; may reach beyond the span
   * @param download fetches and verifies the object
   */
  record Piece(String key, BlockSpan span, BitSet stored, BitSet live, Supplier<byte[]> download) {
    boolean decides(int block) {
      return span.first() <= block && block < span.end() && live.get(block);
    }

    BitSet blocks() {
      BitSet blocks = live.get(0, span.end());
      blocks.clear(0, span.first());
      return blocks;
    }

    int offsetOf(int block) {
      return new BlockSpan(span.first(), block).bytes(stored);
    }

    /** Downloads the object, and returns the given blocks of it in order. */
    byte[] gather(BitSet wanted) {
      byte[] content = download.get();
      ByteBuffer gathered = ByteBuffer.allocate(span.bytes(wanted));
      wanted.stream()
          .forEach(block -> gathered.put(content, offsetOf(block), Geometry.BLOCK_BYTES));
      return gathered.array();
    }
  }

  BitSet blocks() {
    BitSet blocks = new BitSet();
    pieces.forEach(piece -> blocks.or(piece.blocks()));
    return blocks;
  }

  Optional<Piece> pieceOf(int block) {
    return pieces.stream().filter(piece -> piece.decides(block)).findFirst();
  }

  /** The blocks that the two segments do not take from the same object. */
  BitSet differenceFrom(SegmentContent other) {
    Map<String, Piece> others = new HashMap<>();
    other.pieces.forEach(piece -> others.put(piece.key(), piece));
    BitSet different = Bitmaps.union(blocks(), other.blocks());
    for (Piece piece : pieces) {
      Piece shared = others.get(piece.key());
      if (shared != null) {
        different.andNot(Bitmaps.intersection(piece.blocks(), shared.blocks()));
      }
    }
    return different;
  }
}

package io.kurve.backup;

import io.kurve.core.unit.Geometry;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/** The blocks of a segment from {@code first} up to, but without, {@code end}. */
record BlockSpan(int first, int end) {
  /** Divides the blocks so that each span but the last has exactly {@code size} of them. */
  static List<BlockSpan> divide(BitSet blocks, int size) {
    List<BlockSpan> spans = new ArrayList<>();
    int next = blocks.nextSetBit(0);
    while (next >= 0) {
      int start = next;
      int last = next;
      for (int taken = 0; taken < size && next >= 0; taken++) {
        last = next;
        next = blocks.nextSetBit(next + 1);
      }
      spans.add(new BlockSpan(start, last + 1));
    }
    return spans;
  }

  /** The size of those of the blocks that lie in this span. */
  int bytes(BitSet blocks) {
    return blocks.get(first, end).cardinality() * Geometry.BLOCK_BYTES;
  }

  /** The first of the blocks at or after {@code from}, or {@link #end} if the span has none. */
  int next(BitSet blocks, int from) {
    int block = blocks.nextSetBit(from);
    return block < 0 ? end : Math.min(block, end);
  }

  /** The runs of consecutive blocks in this span, cut at the ends of ranges. */
  List<BlockSpan> runs(BitSet blocks) {
    List<BlockSpan> runs = new ArrayList<>();
    for (int block = next(blocks, first); block < end; block = next(blocks, runs.getLast().end)) {
      int rangeEnd = (block / Place.RANGE_BLOCKS + 1) * Place.RANGE_BLOCKS;
      runs.add(new BlockSpan(block, Math.min(blocks.nextClearBit(block), Math.min(rangeEnd, end))));
    }
    return runs;
  }

  /** Where the span begins in the volume, in bytes. */
  long offsetIn(Place segment) {
    return segment.offset() + (long) first * Geometry.BLOCK_BYTES;
  }

  boolean hasAny(BitSet blocks) {
    return next(blocks, first) < end;
  }

  /** Identifies those of the blocks that lie in this span. */
  String digest(BitSet blocks) {
    byte[] bitmap = blocks.get(first, end).toByteArray();
    byte[] list =
        ByteBuffer.allocate(Integer.BYTES + bitmap.length).putInt(first).put(bitmap).array();
    return Sha256.hex(list).substring(0, 2 * Part.DIGEST_BYTES);
  }
}

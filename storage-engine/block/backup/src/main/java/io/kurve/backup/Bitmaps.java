package io.kurve.backup;

import io.kurve.core.unit.Geometry;
import java.nio.ByteBuffer;
import java.util.BitSet;

/** Sets of a segment's blocks. No method changes its arguments. */
final class Bitmaps {
  static final int BYTES = Place.SEGMENT_BLOCKS / Byte.SIZE;

  private Bitmaps() {}

  static BitSet union(BitSet one, BitSet other) {
    BitSet result = copy(one);
    result.or(other);
    return result;
  }

  static BitSet intersection(BitSet one, BitSet other) {
    BitSet result = copy(one);
    result.and(other);
    return result;
  }

  static BitSet difference(BitSet one, BitSet other) {
    BitSet result = copy(one);
    result.andNot(other);
    return result;
  }

  /** All blocks of the ranges that have one of these blocks. */
  static BitSet wholeRanges(BitSet blocks) {
    BitSet result = new BitSet();
    for (int block = blocks.nextSetBit(0); block >= 0; block = blocks.nextSetBit(result.length())) {
      int first = block - block % Place.RANGE_BLOCKS;
      result.set(first, first + Place.RANGE_BLOCKS);
    }
    return result;
  }

  static long dataBytes(BitSet blocks) {
    return (long) blocks.cardinality() * Geometry.BLOCK_BYTES;
  }

  /** Each bitmap takes {@link #BYTES}. */
  static byte[] encodePair(BitSet first, BitSet second) {
    return ByteBuffer.allocate(2 * BYTES)
        .put(0, first.toByteArray())
        .put(BYTES, second.toByteArray())
        .array();
  }

  static BitSet decode(byte[] pair, int position) {
    return BitSet.valueOf(ByteBuffer.wrap(pair, position * BYTES, BYTES));
  }

  private static BitSet copy(BitSet blocks) {
    return blocks.get(0, blocks.length());
  }
}

package io.kurve.chunkserver.layer;

import io.kurve.core.unit.Geometry;

/** A piece is 64 consecutive blocks of a chunk. A mask has one bit for each block of a piece. */
public final class Pieces {
  public static final int BLOCKS = Long.SIZE;
  public static final int BYTES = BLOCKS * Geometry.BLOCK_BYTES;
  public static final int PER_CHUNK = Geometry.BLOCKS_PER_CHUNK / BLOCKS;
  static final long ALL = -1L;

  private Pieces() {}

  @FunctionalInterface
  interface MaskVisitor {
    void visit(int piece, long mask);
  }

  @FunctionalInterface
  interface RunVisitor {
    void visit(int first, int count);
  }

  /** Splits consecutive blocks of a chunk into pieces, in ascending order. */
  static void split(int firstBlock, int count, MaskVisitor visitor) {
    int end = firstBlock + count;
    for (int block = firstBlock; block < end; ) {
      int length = Math.min(end - block, BLOCKS - block % BLOCKS);
      visitor.visit(block / BLOCKS, mask(block % BLOCKS, length));
      block += length;
    }
  }

  /** Visits the runs of set bits, in ascending order. */
  static void runs(long mask, RunVisitor visitor) {
    long left = mask;
    while (left != 0) {
      int first = Long.numberOfTrailingZeros(left);
      int count = Long.numberOfTrailingZeros(~(left >>> first));
      visitor.visit(first, count);
      left &= ~mask(first, count);
    }
  }

  /** How many set bits lie below this one. */
  static int rank(long mask, int bit) {
    return Long.bitCount(mask & ((1L << bit) - 1));
  }

  /** The lowest set bits, at most so many. */
  static long lowest(long mask, int count) {
    long rest = mask;
    for (int n = 0; n < count; n++) {
      rest &= rest - 1;
    }
    return mask & ~rest;
  }

  static boolean isRun(long mask) {
    return mask == mask(Long.numberOfTrailingZeros(mask), Long.bitCount(mask));
  }

  static long mask(int first, int count) {
    return ALL >>> (BLOCKS - count) << first;
  }
}

package io.kurve.chunkserver.layer;

import io.kurve.core.unit.Geometry;
import java.util.BitSet;

/** The free blocks of one slot of extents. At first there is none. */
final class FreeBlocks {
  private final BitSet free = new BitSet();

  /** No free range is longer. It only saves searches, so replicas may differ in it (rule D7). */
  private int longest;

  /** See {@link ExtentSlots#lowestFit}; -1 if no range fits. */
  int lowestFit(int count) {
    if (count > longest) {
      return -1;
    }
    int longestSeen = 0;
    int first = free.nextSetBit(0);
    while (first >= 0) {
      int length = freeFrom(first);
      if (length >= count) {
        return count == Pieces.BLOCKS ? alignedPieceOr(first) : first;
      }
      longestSeen = Math.max(longestSeen, length);
      first = free.nextSetBit(first + length);
    }
    longest = longestSeen;
    return -1;
  }

  private int alignedPieceOr(int first) {
    for (int piece = Math.ceilDiv(first, Pieces.BLOCKS); piece < Pieces.PER_CHUNK; piece++) {
      if (freeFrom(piece * Pieces.BLOCKS) >= Pieces.BLOCKS) {
        return piece * Pieces.BLOCKS;
      }
    }
    return first;
  }

  int longest() {
    return longest;
  }

  int freeFrom(int first) {
    return free.nextClearBit(first) - first;
  }

  void take(int first, int count) {
    free.clear(first, first + count);
  }

  void release(int first, int count) {
    free.set(first, first + count);
    longest = Math.max(longest, freeFrom(free.previousClearBit(first) + 1));
  }

  BitSet taken() {
    BitSet taken = new BitSet();
    taken.set(0, Geometry.BLOCKS_PER_CHUNK);
    taken.andNot(free);
    return taken;
  }
}

package io.kurve.chunkserver.layer;

import java.nio.ByteBuffer;
import java.util.Arrays;

/** The blocks that a chunk's own slot answers for. Only partly used pieces take memory. */
final class BaseMasks {
  private static final long[] NO_MASKS = {};

  private long used;
  private long partial;
  private long[] partialMasks = NO_MASKS;

  static BaseMasks full() {
    BaseMasks masks = new BaseMasks();
    masks.used = Pieces.ALL;
    return masks;
  }

  BaseMasks copy() {
    BaseMasks copy = new BaseMasks();
    copy.used = used;
    copy.partial = partial;
    copy.partialMasks = partialMasks.clone();
    return copy;
  }

  static boolean isPartial(long mask) {
    return mask != 0 && mask != Pieces.ALL;
  }

  long get(int piece) {
    long bit = 1L << piece;
    if ((partial & bit) != 0) {
      return partialMasks[Pieces.rank(partial, piece)];
    }
    return (used & bit) == 0 ? 0 : Pieces.ALL;
  }

  void set(int piece, long mask) {
    long bit = 1L << piece;
    int at = Pieces.rank(partial, piece);
    boolean wasPartial = (partial & bit) != 0;
    if (isPartial(mask) != wasPartial) {
      long[] next = Arrays.copyOf(partialMasks, partialMasks.length + (wasPartial ? -1 : 1));
      int from = wasPartial ? at + 1 : at;
      System.arraycopy(
          partialMasks, from, next, wasPartial ? at : at + 1, partialMasks.length - from);
      partialMasks = next;
      partial ^= bit;
    }
    if (isPartial(mask)) {
      partialMasks[at] = mask;
    }
    used = mask == 0 ? used & ~bit : used | bit;
  }

  int usedPieces() {
    return Long.bitCount(used);
  }

  int partialPieces() {
    return partialMasks.length;
  }

  void write(ByteBuffer out) {
    out.putLong(used).putLong(partial);
    for (long mask : partialMasks) {
      out.putLong(mask);
    }
  }

  static BaseMasks read(ByteBuffer in) {
    BaseMasks masks = new BaseMasks();
    masks.used = in.getLong();
    masks.partial = in.getLong();
    if (masks.partial != 0) {
      masks.partialMasks = new long[Long.bitCount(masks.partial)];
      Arrays.setAll(masks.partialMasks, _ -> in.getLong());
    }
    return masks;
  }
}

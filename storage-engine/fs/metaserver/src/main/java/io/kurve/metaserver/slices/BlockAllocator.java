package io.kurve.metaserver.slices;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/**
 * Which blocks are taken: by a recorded slice, by a put in progress, or by a deleted slice that is
 * still being read. Low blocks are preferred, so that a thin volume maps few segments.
 */
final class BlockAllocator {
  /** After a snapshot, a volume keeps new data in pieces of this size. Large slices fill them. */
  static final int ALIGNED_BLOCKS = (256 << 10) / Run.BLOCK_BYTES;

  private final BitSet taken = new BitSet();

  /** For each power of two, where the search for a run of up to that length resumes. */
  private final int[] searchFrom = new int[Integer.SIZE];

  private int takenBlocks;

  int takenBlocks() {
    return takenBlocks;
  }

  void take(Run run) {
    taken.set(run.first(), run.end());
    takenBlocks += run.count();
  }

  /**
   * One run if there is one, else the lowest free blocks. The one run of a large slice is aligned.
   * So many blocks must be free.
   */
  List<Run> allocate(int count, int volumeBlocks) {
    int sizeClass = Integer.SIZE - Integer.numberOfLeadingZeros(count);
    int alignment = count >= ALIGNED_BLOCKS ? ALIGNED_BLOCKS : 1;
    Run hole = alignedHoleFrom(searchFrom[sizeClass], alignment, count, volumeBlocks);
    while (hole.count() < count && hole.end() < volumeBlocks) {
      hole = alignedHoleFrom(hole.end(), alignment, count, volumeBlocks);
    }
    searchFrom[sizeClass] = hole.first();
    List<Run> runs = new ArrayList<>();
    int from = hole.count() == count ? hole.first() : 0;
    for (int missing = count; missing > 0; ) {
      Run run = holeFrom(from, missing, volumeBlocks);
      take(run);
      runs.add(run);
      missing -= run.count();
      from = run.end();
    }
    return runs;
  }

  void release(List<Run> runs) {
    for (Run run : runs) {
      taken.clear(run.first(), run.end());
      takenBlocks -= run.count();
      int holeStart = taken.previousSetBit(run.first()) + 1;
      Arrays.setAll(searchFrom, sizeClass -> Math.min(searchFrom[sizeClass], holeStart));
    }
  }

  /** The first free blocks from a number on; none at the end of the volume. */
  private Run holeFrom(int from, int atMost, int volumeBlocks) {
    return alignedHoleFrom(from, 1, atMost, volumeBlocks);
  }

  /** Has no blocks if the aligned block after the first free one is taken. */
  private Run alignedHoleFrom(int from, int alignment, int atMost, int volumeBlocks) {
    int first =
        Math.min(Math.ceilDiv(taken.nextClearBit(from), alignment) * alignment, volumeBlocks);
    int limit = Math.min(atMost, volumeBlocks - first);
    int nextTaken = taken.get(first, first + limit).nextSetBit(0);
    return new Run(first, nextTaken < 0 ? limit : nextTaken);
  }
}

package io.kurve.backup;

import io.kurve.core.unit.Geometry;

/**
 * A node of a backup's tree. Unchanged subtrees are shared with the parent backup.
 *
 * <pre>
 *   level 3   the manifest's table    the volume
 *   level 2   a table                 1 TiB
 *   level 1   a table                 1 GiB, a segment
 *   level 0   data                    1 MiB, a range; a pack has the place of its first block
 * </pre>
 *
 * @param firstRange the offset in the volume, in ranges
 */
record Place(int level, int firstRange) {
  static final int RANGE_BYTES = 1 << 20;
  static final int SLOTS = 1024;
  static final int RANGE_BLOCKS = RANGE_BYTES / Geometry.BLOCK_BYTES;
  static final int SEGMENT_BLOCKS = SLOTS * RANGE_BLOCKS;
  static final Place ROOT = new Place(3, 0);

  static Place ofSegment(int segment) {
    return new Place(1, segment * SLOTS);
  }

  boolean isSegment() {
    return level == 1;
  }

  long firstBlock() {
    return (long) firstRange * RANGE_BLOCKS;
  }

  long offset() {
    return (long) firstRange * RANGE_BYTES;
  }

  int segment() {
    return firstRange / SLOTS;
  }

  Place child(int slot) {
    return new Place(level - 1, firstRange + slot * rangesPerSlot());
  }

  /** At least {@link #SLOTS} for a range behind this place. */
  int slotOf(int range) {
    return (range - firstRange) / rangesPerSlot();
  }

  private int rangesPerSlot() {
    return Math.powExact(SLOTS, level - 1);
  }
}

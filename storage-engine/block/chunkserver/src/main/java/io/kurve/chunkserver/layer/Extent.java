package io.kurve.chunkserver.layer;

import org.jspecify.annotations.Nullable;

/** The changes that one piece received after a snapshot. Extents of a piece form a stack. */
final class Extent {
  static final int NO_PLACE = -1;

  /** The epoch in which the extent was created. Snapshots of that epoch and later ones see it. */
  final long birth;

  /** The blocks that the extent answers for. */
  long mask;

  /** The part of the mask that is stored in the place. The rest of the mask reads as zeros. */
  long data;

  /** In the volume's {@link ExtentSlots}; none while there is no data. */
  int place = NO_PLACE;

  /**
   * The low half of the log index of the last change. A fold names the version that it has read.
   */
  int version;

  @Nullable Extent lower;

  Extent(long birth) {
    this.birth = birth;
  }
}

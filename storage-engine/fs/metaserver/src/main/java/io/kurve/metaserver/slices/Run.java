package io.kurve.metaserver.slices;

import io.kurve.core.unit.Geometry;

/** Consecutive 4 KiB blocks of the data volume. */
record Run(int first, int count) {
  static final int BLOCK_BYTES = Geometry.BLOCK_BYTES;

  int end() {
    return first + count;
  }

  long offset() {
    return (long) first * BLOCK_BYTES;
  }

  int bytes() {
    return count * BLOCK_BYTES;
  }
}

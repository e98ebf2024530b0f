package io.kurve.metaserver.tree;

import java.nio.ByteBuffer;

/**
 * Names one content of a page. The checksum is kept by whoever points to the page, so a stale or
 * misplaced page is noticed like a damaged one.
 *
 * @param generation of the first superblock whose tree could contain the page
 */
record PageRef(int number, long generation, int checksum) {
  static final int BYTES = 16;

  /** The root of an empty tree. Page 0 belongs to the free map. */
  static final PageRef NONE = new PageRef(0, 0, 0);

  static PageRef read(ByteBuffer in) {
    return new PageRef(in.getInt(), in.getLong(), in.getInt());
  }

  byte[] encode() {
    return ByteBuffer.allocate(BYTES).putInt(number).putLong(generation).putInt(checksum).array();
  }
}

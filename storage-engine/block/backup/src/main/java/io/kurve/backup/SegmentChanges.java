package io.kurve.backup;

import java.nio.ByteBuffer;
import java.util.BitSet;

/** The changed and the allocated blocks of a segment, compressed while they wait for the upload. */
final class SegmentChanges {
  /** Both sets may have more blocks than necessary, since the content comes from the snapshot. */
  record Blocks(BitSet changed, BitSet allocated) {}

  private final byte[] compressed;
  private final long dataBytes;

  SegmentChanges(BitSet changed, BitSet allocated) {
    this.compressed = Compression.compress(Bitmaps.encodePair(changed, allocated));
    this.dataBytes = Bitmaps.dataBytes(Bitmaps.intersection(changed, allocated));
  }

  Blocks blocks() {
    byte[] pair =
        Compression.decompress("in memory", ByteBuffer.wrap(compressed), 2 * Bitmaps.BYTES);
    return new Blocks(Bitmaps.decode(pair, 0), Bitmaps.decode(pair, 1));
  }

  /** What a backup without a merge has to read. */
  long dataBytes() {
    return dataBytes;
  }

  int heapBytes() {
    return compressed.length;
  }
}

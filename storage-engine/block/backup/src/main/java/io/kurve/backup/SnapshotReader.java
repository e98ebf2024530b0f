package io.kurve.backup;

import io.kurve.client.BlockVolume;
import io.kurve.core.unit.Geometry;
import java.nio.ByteBuffer;
import java.util.BitSet;

/** Gathers a pack's blocks from the volume that shows the snapshot. */
record SnapshotReader(BlockVolume volume) implements BackupSource.PackReader {
  private static final int MAX_READS = 16;

  @Override
  public byte[] read(Place segment, BlockSpan span, BitSet blocks) {
    byte[] data = new byte[span.bytes(blocks)];
    try (IoWindow reads = new IoWindow(volume, MAX_READS)) {
      int position = 0;
      int block = span.first();
      while (block < span.end()) {
        int rangeEnd = (block / Place.RANGE_BLOCKS + 1) * Place.RANGE_BLOCKS;
        int end = Math.min(blocks.nextClearBit(block), Math.min(rangeEnd, span.end()));
        int length = (end - block) * Geometry.BLOCK_BYTES;
        long offset = segment.offset() + (long) block * Geometry.BLOCK_BYTES;
        reads.add(volume.read(offset, ByteBuffer.wrap(data).slice(position, length)));
        position += length;
        block = span.next(blocks, end);
      }
    }
    return data;
  }
}

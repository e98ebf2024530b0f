package io.kurve.backup;

import io.kurve.client.BlockVolume;
import io.kurve.core.unit.Geometry;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/**
 * Gives blocks of a volume their wanted content. It writes only the blocks that differ, because
 * every write after a snapshot takes space.
 */
record VolumePatcher(BlockVolume volume) {
  private static final int BLOCK = Geometry.BLOCK_BYTES;
  private static final int MAX_WRITES = 8;

  /** Spans that begin with one of the blocks, and that each fit a pack. */
  static List<BlockSpan> spans(BitSet blocks) {
    return BlockSpan.divide(blocks, Packing.STANDARD.packBlocks());
  }

  void zero(Place segment, BitSet blocks, Workers workers) {
    workers.forEach(
        spans(blocks),
        span ->
            workers.withBuffer(() -> patch(segment, span, blocks, new byte[span.bytes(blocks)])));
  }

  /**
   * @param wanted the content of the span's blocks, in order
   * @return the number of bytes compared
   */
  int patch(Place segment, BlockSpan span, BitSet blocks, byte[] wanted) {
    byte[] present = new SnapshotReader(volume).read(segment, span, blocks);
    byte[] zeros = new byte[BLOCK];
    BitSet written = new BitSet();
    BitSet discarded = new BitSet();
    int at = 0;
    for (int block = span.first(); block < span.end(); block = span.next(blocks, block + 1)) {
      if (!Arrays.equals(wanted, at, at + BLOCK, present, at, at + BLOCK)) {
        (Arrays.equals(wanted, at, at + BLOCK, zeros, 0, BLOCK) ? discarded : written).set(block);
      }
      at += BLOCK;
    }
    try (IoWindow writes = new IoWindow(volume, MAX_WRITES)) {
      for (BlockSpan run : span.runs(written)) {
        int position = new BlockSpan(span.first(), run.first()).bytes(blocks);
        writes.add(
            volume.write(
                run.offsetIn(segment), ByteBuffer.wrap(wanted).slice(position, run.bytes(blocks))));
      }
      for (BlockSpan run : span.runs(discarded)) {
        writes.add(volume.discard(run.offsetIn(segment), run.bytes(blocks)));
      }
    }
    return wanted.length;
  }
}

package io.kurve.backup;

import io.kurve.client.BlockVolume;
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
      for (BlockSpan run : span.runs(blocks)) {
        int length = run.bytes(blocks);
        reads.add(
            volume.read(run.offsetIn(segment), ByteBuffer.wrap(data).slice(position, length)));
        position += length;
      }
    }
    return data;
  }
}

package io.kurve.metaserver.tree;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.metaserver.volume.Checksums;
import io.kurve.metaserver.volume.LoopVolume;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * The root of everything on a metadata volume. It fills one block, which a volume writes
 * atomically.
 *
 * @param generation 0 on a new volume, which has no stored free map yet
 * @param replayFrom the tree has every write before this mark, and possibly some later ones
 * @param journalEnd the journal is known to reach at least this block
 * @param record opaque; identifies the file system if the MDS's records are lost
 */
record Superblock(
    Layout layout,
    long generation,
    int pageCount,
    PageRef root,
    int freeMapChecksum,
    JournalMark replayFrom,
    long journalEnd,
    byte[] record) {
  private static final long MAGIC = 0x4b55_5256_4546_534dL; // KURVEFSM
  private static final int VERSION = 1;
  private static final int RECORD_LENGTH_OFFSET = 80;

  static Superblock first(Layout layout, long volumeBytes, byte[] record) {
    return new Superblock(
        layout, 0, layout.pagesIn(volumeBytes), PageRef.NONE, 0, JournalMark.ORIGIN, 0, record);
  }

  /** Empty if the block is no intact superblock. */
  static Optional<Superblock> decode(byte[] block, String volumeName) {
    ByteBuffer in = ByteBuffer.wrap(block).position(Integer.BYTES);
    if (!Checksums.isSealed(in) || in.getLong() != MAGIC) {
      return Optional.empty();
    }
    int version = in.getInt();
    if (version != VERSION) {
      throw new KurveException(
          ErrorCode.UNSUPPORTED,
          "metadata volume '%s' has format version %d, but this metaserver reads only version %d"
              .formatted(volumeName, version, VERSION),
          "upgrade the metaserver");
    }
    int recordBytes = in.getInt(RECORD_LENGTH_OFFSET);
    if (recordBytes < 0 || recordBytes > block.length - RECORD_LENGTH_OFFSET - Integer.BYTES) {
      return Optional.empty();
    }
    return Optional.of(
            new Superblock(
                new Layout(in.getInt()),
                in.getLong(),
                in.getInt(),
                PageRef.read(in),
                in.getInt(),
                new JournalMark(in.getLong(), in.getInt(), in.getLong()),
                in.getLong(),
                readRecord(in)))
        .filter(Superblock::isPossible);
  }

  private boolean isPossible() {
    return layout.journalBlocks() > 0
        && layout.journalBlocks() <= Layout.MAX_JOURNAL_BLOCKS
        && pageCount > 0
        && replayFrom.block() >= 0
        && replayFrom.block() <= Long.MAX_VALUE / 2;
  }

  private static byte[] readRecord(ByteBuffer in) {
    byte[] record = new byte[in.getInt()];
    in.get(record);
    return record;
  }

  byte[] encode() {
    ByteBuffer out = ByteBuffer.allocate(Layout.BLOCK_BYTES).position(Integer.BYTES);
    out.putLong(MAGIC).putInt(VERSION).putInt(layout.journalBlocks());
    out.putLong(generation).putInt(pageCount).put(root.encode()).putInt(freeMapChecksum);
    out.putLong(replayFrom.block()).putInt(replayFrom.checksum()).putLong(replayFrom.position());
    out.putLong(journalEnd).putInt(record.length).put(record);
    Checksums.seal(out);
    return out.array();
  }

  /**
   * Writes both copies, one after the other. Nothing that the previous generation needs is reused
   * before both are written, so either copy alone is always enough.
   */
  CompletionStage<Void> write(LoopVolume volume) {
    byte[] block = encode();
    return volume.write(0, block).thenCompose(_ -> volume.write(Layout.BLOCK_BYTES, block));
  }
}

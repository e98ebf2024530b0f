package io.kurve.metaserver.tree;

import io.kurve.metaserver.volume.Checksums;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * What the journal writes at once. Every block of a frame has the same header but for its index, so
 * a block of another frame or of an earlier lap of the ring is never taken for a part of it.
 *
 * <pre>
 * block:  block checksum u32 | header | index u32 | part of the payload | zeros
 * header: first block u64 | position after the frame u64 | payload length u32
 *         | frame checksum u32 | kind u8
 * </pre>
 *
 * The frame checksum covers the previous frame's checksum and the payload.
 */
record Frame(Header header, byte[] payload) {
  private static final int BLOCK_HEADER_BYTES = 33;
  private static final int PART_BYTES = Layout.BLOCK_BYTES - BLOCK_HEADER_BYTES;

  /** Stored by ordinal. */
  enum Kind {
    WRITES,
    /** A metaserver may give answers from here on. */
    OPENED,
    /** The metaserver has given its last answer. */
    CLOSED
  }

  record Header(long firstBlock, long position, int length, int checksum, int kind) {
    JournalMark end() {
      return new JournalMark(firstBlock + blocksFor(length), checksum, position);
    }
  }

  /** One intact block of some frame. */
  record Block(Header header, int index, ByteBuffer part) {
    static Optional<Block> decode(ByteBuffer block) {
      if (!Checksums.isSealed(block)) {
        return Optional.empty();
      }
      ByteBuffer in = block.duplicate().position(Integer.BYTES);
      Header header = new Header(in.getLong(), in.getLong(), in.getInt(), in.getInt(), in.get());
      return Optional.of(new Block(header, in.getInt(), in.slice()));
    }
  }

  static Frame after(JournalMark previous, Kind kind, long position, byte[] payload) {
    return new Frame(
        new Header(
            previous.block(),
            position,
            payload.length,
            checksum(previous, payload),
            kind.ordinal()),
        payload);
  }

  static int blocksFor(int payloadBytes) {
    return Math.max(1, Math.ceilDiv(payloadBytes, PART_BYTES));
  }

  boolean follows(JournalMark previous) {
    return header.checksum() == checksum(previous, payload);
  }

  byte[] encode() {
    int blocks = blocksFor(payload.length);
    ByteBuffer all = ByteBuffer.allocate(blocks * Layout.BLOCK_BYTES);
    for (int index = 0; index < blocks; index++) {
      ByteBuffer out =
          all.slice(index * Layout.BLOCK_BYTES, Layout.BLOCK_BYTES).position(Integer.BYTES);
      out.putLong(header.firstBlock()).putLong(header.position()).putInt(header.length());
      out.putInt(header.checksum()).put((byte) header.kind()).putInt(index);
      int start = index * PART_BYTES;
      out.put(payload, start, Math.min(PART_BYTES, payload.length - start));
      Checksums.seal(out);
    }
    return all.array();
  }

  private static int checksum(JournalMark previous, byte[] payload) {
    CRC32C checksum = new CRC32C();
    checksum.update(ByteBuffer.allocate(Integer.BYTES).putInt(previous.checksum()).array());
    checksum.update(payload);
    return (int) checksum.getValue();
  }
}

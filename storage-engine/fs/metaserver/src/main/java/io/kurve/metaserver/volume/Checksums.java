package io.kurve.metaserver.volume;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** The CRC32C of stored structures. */
public final class Checksums {
  private Checksums() {}

  public static int of(byte[] content) {
    return of(ByteBuffer.wrap(content));
  }

  /** The checksum of the remaining bytes. The buffer's position does not move. */
  public static int of(ByteBuffer content) {
    CRC32C checksum = new CRC32C();
    checksum.update(content.duplicate());
    return (int) checksum.getValue();
  }

  /** Fills the first four bytes of a block with the checksum of the others. */
  public static void seal(ByteBuffer block) {
    block.putInt(0, ofBody(block));
  }

  public static boolean isSealed(ByteBuffer block) {
    return block.getInt(0) == ofBody(block);
  }

  private static int ofBody(ByteBuffer block) {
    return of(block.slice(Integer.BYTES, block.limit() - Integer.BYTES));
  }
}

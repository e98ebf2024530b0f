package io.kurve.fsclient.cache;

import static io.kurve.fsprotocol.FileLimits.CHECKSUM_BYTES;

import io.kurve.fsprotocol.v1.Slice;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.zip.CRC32C;

/**
 * A range of a slice that is widened to the parts that have checksums.
 *
 * @param from the offset of the first part
 * @param to the end of the last part
 */
public record SliceParts(Slice slice, int from, int to) {

  public static SliceParts covering(Slice slice, int offset, int length) {
    int end = Math.ceilDiv(offset + length, CHECKSUM_BYTES) * CHECKSUM_BYTES;
    return new SliceParts(
        slice, offset - offset % CHECKSUM_BYTES, Math.min(end, slice.getLength()));
  }

  public static SliceParts all(Slice slice) {
    return new SliceParts(slice, 0, slice.getLength());
  }

  static int checksum(ByteBuffer content) {
    CRC32C crc = new CRC32C();
    crc.update(content);
    return (int) crc.getValue();
  }

  public int length() {
    return to - from;
  }

  /** One bit for each part; a slice has at most 64. */
  long mask() {
    return (-1L >>> (Long.SIZE - Math.ceilDiv(length(), CHECKSUM_BYTES)))
        << (from / CHECKSUM_BYTES);
  }

  public boolean matches(ByteBuffer content) {
    if (content.remaining() != length()) {
      return false;
    }
    for (int at = from; at < to; at += CHECKSUM_BYTES) {
      ByteBuffer part =
          content.slice(content.position() + at - from, Math.min(CHECKSUM_BYTES, to - at));
      if (checksum(part) != slice.getChecksums(at / CHECKSUM_BYTES)) {
        return false;
      }
    }
    return true;
  }

  /** Reads the parts from a local copy of the slice, and fails if they are damaged. */
  public ByteBuffer read(FileChannel file) throws IOException {
    ByteBuffer content = ByteBuffer.allocate(length());
    while (content.hasRemaining()) {
      if (file.read(content, (long) from + content.position()) < 0) {
        break;
      }
    }
    if (!matches(content.flip())) {
      throw new IOException("bytes " + from + " to " + to + " do not match their checksums");
    }
    return content;
  }
}

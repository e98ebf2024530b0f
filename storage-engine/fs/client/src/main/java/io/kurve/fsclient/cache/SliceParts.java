package io.kurve.fsclient.cache;

import static io.kurve.fsprotocol.FileLimits.CHECKSUM_BYTES;

import io.kurve.fsprotocol.v1.Slice;
import java.io.IOException;
import java.nio.ByteBuffer;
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
  public ByteBuffer read(SliceBytes file) throws IOException {
    ByteBuffer content = ByteBuffer.allocate(length());
    fill(file, content);
    return content;
  }

  /**
   * The same for the slice's bytes from the offset on, up to the buffer's limit. Complete parts are
   * read and verified in the buffer itself, so its content is undefined after a failure.
   */
  public void read(SliceBytes file, int offset, ByteBuffer into) throws IOException {
    int end = offset + into.limit();
    int endOfComplete = end == to ? end : end - end % CHECKSUM_BYTES;
    for (int at = offset; at < end; ) {
      if (at % CHECKSUM_BYTES == 0 && at < endOfComplete) {
        new SliceParts(slice, at, endOfComplete)
            .fill(file, into.slice(at - offset, endOfComplete - at));
        at = endOfComplete;
      } else {
        SliceParts part = covering(slice, at, 1);
        int length = Math.min(end, part.to) - at;
        into.put(at - offset, part.read(file), at - part.from, length);
        at += length;
      }
    }
  }

  private void fill(SliceBytes file, ByteBuffer content) throws IOException {
    file.read(from, content);
    if (!matches(content.flip())) {
      throw new IOException("bytes " + from + " to " + to + " do not match their checksums");
    }
  }
}

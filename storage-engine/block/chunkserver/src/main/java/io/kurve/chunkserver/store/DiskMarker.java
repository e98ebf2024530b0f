package io.kurve.chunkserver.store;

import io.kurve.core.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Optional;
import java.util.UUID;

/**
 * A random mark on a disk that may be formatted, by which another machine can tell that it sees the
 * same disk.
 *
 * <pre>
 *   512 KiB   0  magic "KURVEMK1"
 *             8  16 random bytes
 *            24  zeros, to the end of the 4 KiB block
 * </pre>
 *
 * The marker fits into one sector, so a write of it is never torn. A disk that has nothing else
 * counts as empty, so a marker that a killed process has left does no harm. A store has zeros in
 * this block.
 */
public final class DiskMarker {

  private static final int OFFSET = 512 << 10;
  private static final int MARKER_BYTES = 24;
  private static final long MAGIC =
      ByteBuffer.wrap("KURVEMK1".getBytes(StandardCharsets.US_ASCII)).getLong();

  private DiskMarker() {}

  /**
   * A marker that was written.
   *
   * @param fingerprint of the disk with the marker
   * @param replaced the block that was there; empty if that was a marker too
   */
  public record Written(String fingerprint, Optional<ByteBuffer> replaced) {}

  /**
   * The caller holds the disk, and has found it empty or may overwrite it.
   *
   * @return empty, with nothing written, if the device itself has data that must not be overwritten
   */
  public static Optional<Written> write(Disk disk, UUID random, boolean overwrite)
      throws IOException {
    ByteBuffer start = readStart(disk);
    ByteBuffer before = Page.allocate().put(0, start, OFFSET, Disk.ALIGNMENT);
    ignoreIn(start);
    if (!overwrite && !start.equals(ByteBuffer.allocate(DiskContent.EDGE_BYTES))) {
      return Optional.empty();
    }
    start
        .put(OFFSET, new byte[Disk.ALIGNMENT])
        .putLong(OFFSET, MAGIC)
        .putLong(OFFSET + 8, random.getMostSignificantBits())
        .putLong(OFFSET + 16, random.getLeastSignificantBits());
    disk.writeDurably(OFFSET, start.slice(OFFSET, Disk.ALIGNMENT));
    return Optional.of(
        new Written(digest(start), Optional.of(before).filter(block -> !isMarker(block))));
  }

  /**
   * Writes nothing unless the block holds a marker.
   *
   * @param replaced what to put there; zeros if empty
   */
  public static void erase(Disk disk, Optional<ByteBuffer> replaced) throws IOException {
    ByteBuffer block = Page.allocate();
    disk.readDirect(OFFSET, block);
    if (isMarker(block.clear())) {
      disk.writeDurably(OFFSET, replaced.map(ByteBuffer::duplicate).orElseGet(Page::allocate));
    }
  }

  /** The digest of the first mebibyte, read from the device itself. */
  public static String fingerprint(Disk disk) throws IOException {
    return digest(readStart(disk));
  }

  private static ByteBuffer readStart(Disk disk) throws IOException {
    ByteBuffer start = Disk.allocateAligned(DiskContent.EDGE_BYTES);
    disk.readDirect(0, start);
    return start.clear();
  }

  /** Takes a marker out of this copy of a disk's start. */
  static void ignoreIn(ByteBuffer start) {
    if (start.limit() >= OFFSET + Disk.ALIGNMENT && isMarker(start.slice(OFFSET, Disk.ALIGNMENT))) {
      start.put(OFFSET, new byte[MARKER_BYTES]);
    }
  }

  private static boolean isMarker(ByteBuffer block) {
    int rest = Disk.ALIGNMENT - MARKER_BYTES;
    return block.getLong(0) == MAGIC
        && block.slice(MARKER_BYTES, rest).equals(ByteBuffer.allocate(rest));
  }

  private static String digest(ByteBuffer bytes) {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      digest.update(bytes);
      return HexFormat.of().formatHex(digest.digest());
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }
}

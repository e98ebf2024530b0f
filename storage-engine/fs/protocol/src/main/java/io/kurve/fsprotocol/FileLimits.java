package io.kurve.fsprotocol;

import java.time.Duration;

/** The sizes and limits of a file system. Stored data depends on them. */
public final class FileLimits {
  public static final long ROOT_INODE = 1;

  /** The unit of the quota. */
  public static final int PAGE_BYTES = 4 << 10;

  /** A slice has one CRC32C for each such part. */
  public static final int CHECKSUM_BYTES = 64 << 10;

  /** A slice belongs to one block of a file, and is at most as long. */
  public static final int BLOCK_BYTES = 4 << 20;

  /** The unit in which a file's map is fetched. */
  public static final int CHUNK_BYTES = 64 << 20;

  public static final long FILE_BYTES = 1L << 50;
  public static final int NAME_BYTES = 255;
  public static final int SYMLINK_BYTES = 4095;
  public static final int XATTR_VALUE_BYTES = 64 << 10;
  public static final int LINKS = 65_000;
  public static final int EXTENTS_PER_COMMIT = 512;
  public static final int ACCESSES_PER_REQUEST = 256;
  public static final int STEPS_PER_BATCH = 16;

  /** The longest slice that may travel in its commit. */
  public static final int INLINE_BYTES = 32 << 10;

  public static final int SLOTS = 64;

  /** A watch renews a mount's leases for this time from its sending. */
  public static final Duration LEASE_TIME = Duration.ofMillis(3900);

  private FileLimits() {}
}

package io.kurve.core.disk;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A raw block device or a preallocated file, opened by one owner.
 *
 * <p>Two ways lead to it. {@link #write} goes through a cache: it is not durable before {@link
 * #sync} and may reach the disk earlier, later, torn at 512 bytes, or not at all when the machine
 * dies. {@link #writeDurably} goes past the cache and is durable when it returns, without flushing
 * what {@code write} left in the cache; one region must be used in one of the two ways only.
 *
 * <p>Every method transfers all remaining bytes or throws. Safe for use by several threads.
 */
public interface Disk extends AutoCloseable {
  /** What messages call it: the path or the device. */
  String name();

  long sizeBytes();

  /**
   * What was written last. Long ones cost less into memory that is aligned, as for {@link
   * #readDirect}.
   */
  void read(long offset, ByteBuffer target) throws IOException;

  /**
   * A {@link #read} for a thread that must not wait for the device.
   *
   * @return false when not all of it is in the cache, or for whatever else {@code read} would say;
   *     the target's bytes and position are undefined then
   */
  boolean readIfCached(long offset, ByteBuffer target);

  /**
   * @throws UnreadablePage when the rest of a page that it changes a part of can't be read; no part
   *     of that page has been written then
   */
  void write(long offset, ByteBuffer source) throws IOException;

  /**
   * What is in the cache of these bytes begins to go to the disk, so that the next {@link #sync}
   * has less to do at once. It makes nothing durable, and what fails later fails that sync.
   */
  void startWriteBack(long offset, long bytes) throws IOException;

  /** Starts to read these bytes into the cache. Only a hint: a later read reports any error. */
  default void readAhead(long offset, long bytes) {}

  /**
   * Has the device make a region read as zeros, which is durable after the next {@link #sync}. This
   * is not a discard, after which a device may return anything.
   *
   * @return false when that is not supported: the caller must write the zeros
   */
  default boolean zero(Region region) throws IOException {
    return false;
  }

  /** All writes that returned before the call are durable when it returns. */
  void sync() throws IOException;

  /**
   * A {@link #sync} after which reads give what the disk has. Before it they may give more: a sync
   * that failed leaves its writes in the cache as if they were durable, for later processes too.
   */
  void dropCache() throws IOException;

  /**
   * Offset and remaining bytes are multiples of {@link #ALIGNMENT}; see {@link #allocateAligned}.
   */
  void writeDurably(long offset, ByteBuffer source) throws IOException;

  /** Reads past the cache; aligned as {@link #writeDurably}. */
  void readDirect(long offset, ByteBuffer target) throws IOException;

  @Override
  void close() throws IOException;

  int ALIGNMENT = 4096;

  /** Damage that a write met: whoever can do without the page's other bytes writes all of it. */
  final class UnreadablePage extends IOException {
    private static final long serialVersionUID = 1;

    private final long offset;

    /**
     * @param offset of the page, a multiple of {@link #ALIGNMENT}
     */
    public UnreadablePage(String disk, long offset) {
      super(
          disk
              + ": the page at "
              + offset
              + " can't be read, so a partial write to the page is not possible");
      this.offset = offset;
    }

    public long offset() {
      return offset;
    }
  }

  /** A direct buffer that {@link #writeDurably} and {@link #readDirect} accept. */
  static ByteBuffer allocateAligned(int bytes) {
    return ByteBuffer.allocateDirect(bytes + ALIGNMENT - 1)
        .alignedSlice(ALIGNMENT)
        .limit(bytes)
        .slice();
  }
}

package io.kurve.core.disk;

import io.kurve.core.unit.Geometry;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Long reads of what the kernel's cache has nothing of go past it, from the disk into the reader's
 * memory (ADR 055). Safe for use by several threads.
 */
final class LongReads implements AutoCloseable {
  /** Shorter ones gain more from the kernel's reading ahead. */
  static final int LEAST_BYTES = 256 << 10;

  private static final int MOST_BYTES = Geometry.MAX_REQUEST_BYTES;

  /** Linux' cachestat, from 6.5 on; it has one number on all architectures. */
  private static final int CACHE_STATE = 451;

  /**
   * The fields of cachestat's result: cached, dirty, writeback, evicted and recently evicted pages.
   */
  private static final int FIGURES = 5;

  private final Path path;
  private final NativeFile direct;
  private final boolean submits;

  /** As many as there were readers at once. */
  private final Queue<Reader> idle = new ConcurrentLinkedQueue<>();

  private volatile boolean closed;

  /**
   * @param direct opened past the cache
   * @param submits of a file: writes would wait for its lock for as long as a read's call lasts
   */
  LongReads(Path path, NativeFile direct, boolean submits) {
    this.path = path;
    this.direct = direct;
    this.submits = submits;
  }

  /** False when this is one for the cache; then the target's position is as it was. */
  boolean read(long offset, ByteBuffer target) throws IOException {
    int bytes = target.remaining();
    if (bytes < LEAST_BYTES
        || bytes > MOST_BYTES
        || (offset | bytes) % Disk.ALIGNMENT != 0
        || !target.isDirect()
        || !isCold(offset, bytes)) {
      return false;
    }
    Reader reader = Objects.requireNonNullElseGet(idle.poll(), Reader::new);
    try {
      return reader.read(offset, target);
    } finally {
      idle.add(reader);
      if (closed) {
        close();
      }
    }
  }

  /** What one read at a time needs. */
  private final class Reader {
    private final @Nullable SubmittedTransfers transfers =
        submits ? SubmittedTransfers.open(path) : null;
    private @Nullable ByteBuffer passage;

    boolean read(long offset, ByteBuffer target) throws IOException {
      if (MemorySegment.ofBuffer(target).address() % Disk.ALIGNMENT == 0) {
        return readAligned(offset, target);
      }
      if (passage == null) {
        passage = Disk.allocateAligned(MOST_BYTES);
      }
      ByteBuffer part = passage.slice(0, target.remaining());
      boolean read = readAligned(offset, part);
      if (read) {
        target.put(part.flip());
      }
      return read;
    }

    private boolean readAligned(long offset, ByteBuffer target) throws IOException {
      if (submits) {
        return transfers != null && transfers.read(direct, offset, target);
      }
      direct.readFully(offset, target);
      return true;
    }

    void close() {
      if (transfers != null) {
        transfers.close();
      }
    }
  }

  /** Not one page: else a long read and a short one could tell different things of a block. */
  private boolean isCold(long offset, int bytes) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment range = arena.allocateFrom(ValueLayout.JAVA_LONG, offset, bytes);
      MemorySegment pages = arena.allocate(ValueLayout.JAVA_LONG, FIGURES);
      MemorySegment state = arena.allocate(NativeFile.STATE);
      return NativeFile.systemCall(
                  state, CACHE_STATE, direct.descriptor(), range.address(), pages.address(), 0)
              == 0
          && pages.getAtIndex(ValueLayout.JAVA_LONG, 0) == 0;
    }
  }

  @Override
  public void close() {
    closed = true;
    for (Reader next = idle.poll(); next != null; next = idle.poll()) {
      next.close();
    }
  }
}

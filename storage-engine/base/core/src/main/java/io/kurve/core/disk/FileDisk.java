package io.kurve.core.disk;

import io.kurve.core.disk.NativeFile.NativeException;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Disk} on a file or block device, claimed against a second owner: a file by a lock, a
 * block device by opening it exclusively too, which fails while it is mounted.
 */
public final class FileDisk implements Disk {
  /**
   * The kernel keeps what one call wrote in one folio, and a later write of one block walks over
   * all blocks of its folio: after writes of 1 MiB a 4 KiB write took 17 us, after writes of 16 KiB
   * 1.9 us, of 4 KiB 1.5 us; sequential writes cost the same or less than with large calls.
   */
  private static final int CACHED_WRITE_BYTES = 16 * 1024;

  private final Path path;
  private final NativeFile cached;
  private final NativeFile direct;

  /** Used only for a file, whose lock would make writes wait. A block device has no such lock. */
  private final @Nullable SubmittedTransfers submitted;

  private final LongReads longReads;
  private final LongWrites longWrites = new LongWrites();
  private final FileChannel lock;
  private final long sizeBytes;

  private FileDisk(
      Path path,
      NativeFile cached,
      NativeFile direct,
      @Nullable SubmittedTransfers submitted,
      FileChannel lock)
      throws IOException {
    this.path = path;
    this.cached = cached;
    this.direct = direct;
    this.submitted = submitted;
    this.longReads = new LongReads(path, direct, Files.isRegularFile(path));
    this.lock = lock;
    // A block device reports no size through stat: the end is found by seeking, as the channel
    // does.
    this.sizeBytes = lock.size();
  }

  /**
   * @throws KurveException {@link ErrorCode#IN_USE} when another process has it open as a disk
   * @throws IOException when it does not exist or can't be opened past the cache
   */
  public static FileDisk open(Path path) throws IOException {
    boolean device = !Files.isRegularFile(path);
    return open(
        path,
        FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE),
        NativeFile.READ_WRITE | (device ? NativeFile.EXCLUSIVE : 0),
        NativeFile.READ_WRITE | NativeFile.PAST_THE_CACHE | NativeFile.DATA_SYNCED,
        !device,
        true);
  }

  /**
   * For looking only: every write fails.
   *
   * @throws KurveException {@link ErrorCode#IN_USE} when another process has it open as a disk
   */
  public static FileDisk openReadOnly(Path path) throws IOException {
    return openForReading(path, true);
  }

  /**
   * As {@link #openReadOnly}, but without a lock: another process may own the disk, or claim it.
   */
  public static FileDisk observe(Path path) throws IOException {
    return openForReading(path, false);
  }

  private static FileDisk openForReading(Path path, boolean claims) throws IOException {
    return open(
        path,
        FileChannel.open(path, StandardOpenOption.READ),
        NativeFile.READ_ONLY,
        NativeFile.READ_ONLY | NativeFile.PAST_THE_CACHE,
        false,
        claims);
  }

  private static FileDisk open(
      Path path,
      FileChannel lock,
      int cachedFlags,
      int directFlags,
      boolean submits,
      boolean claims)
      throws IOException {
    @Nullable NativeFile cached = null;
    @Nullable NativeFile direct = null;
    @Nullable SubmittedTransfers submitted = null;
    try {
      if (claims) {
        claim(path, lock, cachedFlags == NativeFile.READ_ONLY);
      }
      cached = NativeFile.open(path, cachedFlags);
      direct = NativeFile.open(path, directFlags);
      submitted = submits ? SubmittedTransfers.open(path) : null;
      return new FileDisk(path, cached, direct, submitted, lock);
    } catch (IOException | RuntimeException e) {
      try (lock;
          NativeFile _ = cached;
          NativeFile _ = direct;
          SubmittedTransfers _ = submitted) {
        if (e instanceof NativeException failed && failed.errno() == NativeFile.EBUSY) {
          throw inUse(path);
        }
        throw e;
      }
    }
  }

  private static void claim(Path path, FileChannel channel, boolean shared) throws IOException {
    @Nullable FileLock lock;
    try {
      lock = channel.tryLock(0, Long.MAX_VALUE, shared);
    } catch (OverlappingFileLockException e) {
      lock = null;
    }
    if (lock == null) {
      throw inUse(path);
    }
  }

  private static KurveException inUse(Path path) {
    return new KurveException(
        ErrorCode.IN_USE,
        path + " is open in another process, or mounted",
        "stop that process, or use another disk");
  }

  @Override
  public String name() {
    return path.toString();
  }

  @Override
  public long sizeBytes() {
    return sizeBytes;
  }

  @Override
  public void read(long offset, ByteBuffer target) throws IOException {
    if (!longReads.read(offset, target)) {
      cached.readFully(offset, target);
    }
  }

  @Override
  public boolean readIfCached(long offset, ByteBuffer target) {
    return cached.readIfCached(offset, target);
  }

  @Override
  public void write(long offset, ByteBuffer source) throws IOException {
    requireInside(offset, source);
    int length = source.remaining();
    try {
      cached.writeFully(offset, source, CACHED_WRITE_BYTES);
    } catch (IOException e) {
      // An error, or a part was taken only: up to the page that can't be read.
      requireReadableAround(offset);
      requireReadableAround(offset + length);
      throw e;
    }
  }

  /** Where a write begins or ends within a page the kernel has to read that first. */
  private void requireReadableAround(long edge) throws UnreadablePage {
    long page = edge - edge % ALIGNMENT;
    if (page == edge) {
      return;
    }
    try {
      cached.readFully(page, ByteBuffer.allocate((int) Math.min(ALIGNMENT, sizeBytes - page)));
    } catch (IOException e) {
      UnreadablePage unreadable = new UnreadablePage(name(), page);
      unreadable.initCause(e);
      throw unreadable;
    }
  }

  @Override
  public void startWriteBack(long offset, long bytes) throws IOException {
    cached.startWriteBack(offset, bytes);
  }

  @Override
  public void readAhead(long offset, long bytes) {
    cached.readAhead(offset, bytes);
  }

  @Override
  public boolean zero(Region region) throws IOException {
    return cached.zero(region);
  }

  @Override
  public void sync() throws IOException {
    cached.syncData();
  }

  @Override
  public void dropCache() throws IOException {
    cached.syncData();
    cached.forget();
  }

  @Override
  public void writeDurably(long offset, ByteBuffer source) throws IOException {
    requireInside(offset, source);
    longWrites.run(source.remaining(), () -> writeDirect(offset, source));
  }

  private void writeDirect(long offset, ByteBuffer source) throws IOException {
    if (submitted == null || !source.isDirect() || !submitted.write(direct, offset, source)) {
      direct.writeFully(offset, source, Integer.MAX_VALUE);
    }
  }

  @Override
  public void readDirect(long offset, ByteBuffer target) throws IOException {
    direct.readFully(offset, target);
  }

  @Override
  public void close() throws IOException {
    // Closing the channel gives the lock up, last of all.
    try (lock;
        cached;
        direct;
        submitted;
        longReads;
        longWrites) {
      // Nothing else: what was written without a sync is the kernel's now.
    }
  }

  private void requireInside(long offset, ByteBuffer source) throws IOException {
    if (offset + source.remaining() > sizeBytes) {
      throw new EOFException(path + " ends at " + sizeBytes + ": can't write at offset " + offset);
    }
  }
}

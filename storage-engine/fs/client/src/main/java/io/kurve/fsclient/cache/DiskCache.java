package io.kurve.fsclient.cache;

import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;
import static io.kurve.fsprotocol.FileLimits.CHECKSUM_BYTES;
import static io.kurve.fsprotocol.FileLimits.PAGE_BYTES;

import io.kurve.fsclient.ClientMetrics;
import io.kurve.fsclient.DiskSpace;
import io.kurve.fsprotocol.v1.Slice;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The host's read cache, and the space that it shares with the pending slices of all mounts. Only
 * {@code read/} is ever trimmed (F19).
 *
 * <p>A cached slice is a sparse file that holds some of the slice's parts. Every read is verified,
 * so the files need no sync and no index, and any failure here is only a miss (F16).
 */
public final class DiskCache {
  private static final Logger LOG = LoggerFactory.getLogger(DiskCache.class);
  private static final int MOST_FILES = 200_000;
  private static final Duration MAX_IDLE_IN_MEMORY = Duration.ofMinutes(2);

  /** In a smaller cache, what is fetched ahead would be trimmed before it is read. */
  private static final long MIN_USEFUL_BYTES = 8L * BLOCK_BYTES;

  /** What a mount needs to have pending for its uploads to run side by side. */
  private static final long PARALLEL_UPLOAD_BYTES = 8L * BLOCK_BYTES;

  private static final long MIN_READ_AHEAD_BYTES = 4L * BLOCK_BYTES;
  private static final long MAX_READ_AHEAD_BYTES = 16L * BLOCK_BYTES;

  private record Cached(long parts, long bytes) {}

  private record Found(String name, BasicFileAttributes file) {}

  private final Path folder;
  private final long limitBytes;
  private final Supplier<DiskSpace> disk;
  private final ReadAheadMemory memory;
  private final FetchBudget fetches;
  private final OpenFiles openFiles;
  private final ClientMetrics metrics;
  // The least recently used comes first.
  private final SequencedMap<String, Cached> files = new LinkedHashMap<>();
  private long cachedBytes;
  private long pendingBytes;
  private long budgetBytes;
  private long budgetWithMarginBytes;
  private int mounts;

  public DiskCache(
      Path folder,
      long limitBytes,
      Supplier<DiskSpace> disk,
      ReadAheadMemory memory,
      FetchBudget fetches,
      ClientMetrics metrics) {
    this.folder = folder;
    this.limitBytes = limitBytes;
    this.disk = disk;
    this.memory = memory;
    this.fetches = fetches;
    this.openFiles = new OpenFiles(folder);
    this.metrics = metrics;
  }

  /** Takes over the files of earlier processes, as the least recently used. */
  public void load() {
    List<Found> found = new ArrayList<>();
    try {
      for (Path file : Folders.list(folder)) {
        try {
          BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
          found.add(new Found(file.getFileName().toString(), attributes));
        } catch (NoSuchFileException e) {
          LOG.debug("{} was trimmed meanwhile", file, e);
        }
      }
    } catch (IOException e) {
      LOG.warn("{}", Folders.failure(folder, e).oneLine());
    }
    found.sort(Comparator.comparing((Found old) -> old.file().lastAccessTime()).reversed());
    for (Found old : found) {
      synchronized (this) {
        if (!files.containsKey(old.name())) {
          Cached cached = new Cached(-1L, onDisk(old.file().size()));
          files.putFirst(old.name(), cached);
          cachedBytes += cached.bytes();
          metrics.readCacheSize(cachedBytes);
        }
      }
    }
    refresh();
  }

  /** Adapts the cache to the disk's free space. */
  public void refresh() {
    DiskSpace space = disk.get();
    synchronized (this) {
      budgetBytes = budget(space.spareBytes());
      budgetWithMarginBytes = budget(space.availableBytes());
    }
    trim();
    memory.dropUnusedFor(MAX_IDLE_IN_MEMORY);
  }

  private synchronized long budget(long furtherBytes) {
    return Math.clamp(cachedBytes + pendingBytes + furtherBytes, 0, limitBytes);
  }

  /** Present if the cache is off for lack of space. */
  public Optional<DiskSpace> shortage() {
    return Optional.of(disk.get())
        .filter(space ->
            budget(space.spareBytes()) < Math.min(limitBytes, MIN_USEFUL_BYTES)
                || (space.isFull() && isEmpty()));
  }

  private synchronized boolean isEmpty() {
    return files.isEmpty();
  }

  public boolean isDiskFull() {
    return disk.get().isFull();
  }

  /** Is read before the disk, and takes its place unless that {@link #suitsReadAhead}. */
  public ReadAheadMemory memory() {
    return memory;
  }

  public FetchBudget fetches() {
    return fetches;
  }

  /** How far to fetch ahead of one reader, so that several readers do not evict each other. */
  public synchronized long readAheadBytes() {
    long space = suitsReadAhead() ? budgetBytes - pendingBytes : memory.limitBytes();
    return Math.clamp(space / 16, MIN_READ_AHEAD_BYTES, MAX_READ_AHEAD_BYTES);
  }

  public synchronized void addMounts(int count) {
    mounts += count;
    // Only mounts call refresh.
    if (mounts == 0) {
      memory.dropUnusedFor(Duration.ZERO);
      openFiles.closeAll();
    }
  }

  /**
   * How much a mount may have pending. Parallel uploads may use the disk's margin, and one block is
   * always allowed, so that writing goes on.
   */
  public synchronized long pendingShare() {
    int shares = 2 * Math.max(1, mounts);
    return Math.max(
        budgetBytes / shares,
        Math.clamp(budgetWithMarginBytes / shares, BLOCK_BYTES, PARALLEL_UPLOAD_BYTES));
  }

  public synchronized void addPending(int slices, long bytes, long storedBytes) {
    pendingBytes += storedBytes;
    metrics.addPending(slices, bytes);
  }

  public synchronized boolean suitsReadAhead() {
    return budgetBytes - pendingBytes >= MIN_USEFUL_BYTES;
  }

  /** Counts as a use. */
  public synchronized boolean has(SliceParts parts) {
    String name = name(parts.slice());
    Cached cached = files.get(name);
    if (cached == null || (cached.parts() & parts.mask()) != parts.mask()) {
      return false;
    }
    files.putLast(name, cached);
    return true;
  }

  /** As {@link SliceParts#read(SliceBytes, int, ByteBuffer)}; returns false for a miss. */
  boolean read(SliceParts parts, CacheFormat format, int offset, ByteBuffer into) {
    if (!has(parts)) {
      return false;
    }
    String name = name(parts.slice());
    try {
      openFiles.read(
          name, file -> parts.read(format.reader(file, parts.slice().getId()), offset, into));
      return true;
    } catch (IOException e) {
      LOG.debug("The cached slice {} is incomplete or damaged", name, e);
      forget(name);
      delete(name);
      return false;
    }
  }

  void store(SliceParts parts, CacheFormat format, ByteBuffer content) {
    synchronized (this) {
      if (budgetBytes - pendingBytes < parts.length()) {
        return;
      }
    }
    String name = name(parts.slice());
    try (FileChannel file = Folders.openOrCreate(folder.resolve(name))) {
      format.write(file, parts, content);
      note(parts, format);
    } catch (IOException e) {
      LOG.debug("The slice {} cannot be cached", name, e);
      forget(name);
      delete(name);
    }
  }

  /** Caches a complete pending slice whose file has another format. */
  void copy(Slice slice, CacheFormat format, SliceBytes pending) {
    SliceParts all = SliceParts.all(slice);
    try {
      store(all, format, all.read(pending));
    } catch (IOException e) {
      LOG.debug("The slice {} cannot be cached", name(slice), e);
    }
  }

  /** Caches a complete pending slice without copying it. */
  void link(Slice slice, Path pendingFile) {
    try {
      Files.createLink(folder.resolve(name(slice)), pendingFile);
      note(SliceParts.all(slice), CacheFormat.Plain.BYTES);
    } catch (IOException e) {
      LOG.debug("The slice {} cannot be cached", name(slice), e);
    }
  }

  /** For a disk that others have filled. */
  public void clear() {
    synchronized (this) {
      budgetBytes = 0;
    }
    trim();
  }

  public void trim() {
    List<String> victims = new ArrayList<>(0);
    synchronized (this) {
      while (!files.isEmpty()
          && (cachedBytes + pendingBytes > budgetBytes || files.size() > MOST_FILES)) {
        victims.add(files.firstEntry().getKey());
        forget(victims.getLast());
      }
    }
    victims.forEach(this::delete);
  }

  private void note(SliceParts parts, CacheFormat format) {
    String name = name(parts.slice());
    synchronized (this) {
      Cached old = files.getOrDefault(name, new Cached(0, 0));
      long mask = old.parts() | parts.mask();
      long bytes =
          format.storedBytes(
              Math.min(Long.bitCount(mask) * CHECKSUM_BYTES, parts.slice().getLength()));
      files.putLast(name, new Cached(mask, onDisk(bytes)));
      cachedBytes += onDisk(bytes) - old.bytes();
      metrics.readCacheSize(cachedBytes);
    }
    trim();
  }

  private synchronized void forget(String name) {
    Cached cached = files.remove(name);
    if (cached != null) {
      cachedBytes -= cached.bytes();
      metrics.readCacheSize(cachedBytes);
    }
  }

  private void delete(String name) {
    try {
      Files.deleteIfExists(folder.resolve(name));
    } catch (IOException e) {
      LOG.warn("{}", Folders.failure(folder, e).oneLine());
    }
    openFiles.close(name);
  }

  private static long onDisk(long bytes) {
    return Math.ceilDiv(bytes, PAGE_BYTES) * PAGE_BYTES;
  }

  /** The token is random, so the slices of different file systems have different names. */
  private static String name(Slice slice) {
    return HexFormat.of().toHexDigits(slice.getId().getToken()) + "-" + slice.getId().getId();
  }
}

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
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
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
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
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

  /** Neither a small heap nor a small budget lowers the limit on files below this. */
  private static final int MIN_FILE_LIMIT = 200_000;

  /** A file takes about 150 bytes of heap, so the cache gets a seventh of the heap. */
  private static final int HEAP_BYTES_PER_FILE = 1 << 10;

  /** ext4 has one inode for so many bytes, and the kubelet evicts pods when inodes run out. */
  private static final int BUDGET_BYTES_PER_FILE = 16 << 10;

  private static final Comparator<Found> LEAST_RECENT_FIRST =
      Comparator.comparingLong(Found::accessedNanos);
  private static final Duration MAX_IDLE_IN_MEMORY = Duration.ofMinutes(2);

  /** In a smaller cache, what is fetched ahead would be trimmed before it is read. */
  private static final long MIN_USEFUL_BYTES = 8L * BLOCK_BYTES;

  /** What a mount needs to have pending for its uploads to run side by side. */
  private static final long PARALLEL_UPLOAD_BYTES = 8L * BLOCK_BYTES;

  private static final long MIN_READ_AHEAD_BYTES = 4L * BLOCK_BYTES;
  private static final long MAX_READ_AHEAD_BYTES = 16L * BLOCK_BYTES;

  private record Cached(long parts, long bytes) {}

  private record Found(String name, long accessedNanos, long bytes) {}

  private final Path folder;
  private final long limitBytes;
  private final long maxFilesInHeap;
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
      long heapBytes,
      Supplier<DiskSpace> disk,
      ReadAheadMemory memory,
      FetchBudget fetches,
      ClientMetrics metrics) {
    this.folder = folder;
    this.limitBytes = limitBytes;
    this.maxFilesInHeap = Math.max(MIN_FILE_LIMIT, heapBytes / HEAP_BYTES_PER_FILE);
    this.disk = disk;
    this.memory = memory;
    this.fetches = fetches;
    this.openFiles = new OpenFiles(folder);
    this.metrics = metrics;
  }

  /** Takes over the files of earlier processes, as the least recently used. */
  public void load() {
    List<Found> found = new ArrayList<>(mostRecentlyUsed());
    found.sort(LEAST_RECENT_FIRST);
    // The list shrinks as the map grows, because the heap need not hold both.
    while (!found.isEmpty()) {
      Found old = found.removeLast();
      synchronized (this) {
        if (!files.containsKey(old.name())) {
          files.putFirst(old.name(), new Cached(-1L, old.bytes()));
          cachedBytes += old.bytes();
          metrics.readCacheSize(cachedBytes);
        }
      }
    }
    refresh();
  }

  /** Deletes the files that exceed the heap's limit, as a process with more heap leaves them. */
  private Queue<Found> mostRecentlyUsed() {
    Queue<Found> found = new PriorityQueue<>(LEAST_RECENT_FIRST);
    try (DirectoryStream<Path> listing = Files.newDirectoryStream(folder)) {
      for (Path file : listing) {
        describe(file).ifPresent(found::add);
        if (found.size() > maxFilesInHeap) {
          deleteUnlessKnown(found.remove().name());
        }
      }
    } catch (IOException e) {
      LOG.warn("{}", Folders.failure(folder, e).oneLine());
    } catch (DirectoryIteratorException e) {
      LOG.warn("{}", Folders.failure(folder, Objects.requireNonNull(e.getCause())).oneLine());
    }
    return found;
  }

  private static Optional<Found> describe(Path file) throws IOException {
    try {
      BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
      return Optional.of(
          new Found(
              file.getFileName().toString(),
              attributes.lastAccessTime().to(TimeUnit.NANOSECONDS),
              onDisk(attributes.size())));
    } catch (NoSuchFileException e) {
      LOG.debug("{} was trimmed meanwhile", file, e);
      return Optional.empty();
    }
  }

  private void deleteUnlessKnown(String name) {
    synchronized (this) {
      if (files.containsKey(name)) {
        return;
      }
    }
    delete(name);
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
      long maxFiles =
          Math.clamp(budgetBytes / BUDGET_BYTES_PER_FILE, MIN_FILE_LIMIT, maxFilesInHeap);
      while (!files.isEmpty()
          && (cachedBytes + pendingBytes > budgetBytes || files.size() > maxFiles)) {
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

package io.kurve.chunkserver.server;

import io.kurve.chunkserver.store.DiskFaults;
import io.kurve.core.disk.Disk;
import io.kurve.core.disk.Disk.UnreadablePage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows whether a disk fails.
 *
 * <pre>
 *   first write or sync that fails ──> no further write reaches the disk
 *        ──> last report, half a second at most: noted on the disk itself, told to the MDS
 *        ──> the error goes to the writer, who halts the process
 *   two such errors, of two starts, or failed reads at many offsets ──> the disk is failed
 * </pre>
 *
 * <p>Nothing becomes durable between the failure and the end, so nobody can be told that it did.
 */
final class WatchedDisk implements Disk {
  private static final Logger log = LoggerFactory.getLogger(WatchedDisk.class);
  private static final int FAILED_WRITES = 2;

  /** A disk loses a block now and then, which a peer repairs; so many are no accident. */
  private static final int UNREADABLE_OFFSETS = 16;

  private static final Duration FAILURE_REPORT_TIMEOUT = Duration.ofMillis(500);

  private final Disk disk;
  private final InstantSource clock;
  private final DiskFaults before;
  private final AtomicReference<@Nullable IOException> broken = new AtomicReference<>();
  private final ReentrantLock syncing = new ReentrantLock();
  private final CountDownLatch said = new CountDownLatch(2);
  private final AtomicInteger failedReads = new AtomicInteger();

  /** The scrub reads a bad sector again and again, which says nothing new about the disk. */
  private final Set<Long> unreadableOffsets = ConcurrentHashMap.newKeySet();

  private volatile String lastFailedRead = "";
  private volatile Consumer<String> witness = why -> {};
  private volatile LongConsumer durableWrites = _ -> {};

  WatchedDisk(Disk disk, InstantSource clock) {
    this.disk = disk;
    this.clock = clock;
    this.before = DiskFaults.load(disk);
    if (before.failedWrites() > 0) {
      log.warn("{}: {}", disk.name(), writesThatFailed(before));
    }
  }

  /** Who hears of the first failed write, on a thread of its own, before the process ends. */
  void onFailedWrite(Consumer<String> newWitness) {
    witness = newWitness;
  }

  /** The listener gets the nanoseconds that each durable write took. */
  void onDurableWrite(LongConsumer listener) {
    durableWrites = listener;
  }

  /** Why the disk should not be trusted any more. */
  Optional<String> failure() {
    IOException now = broken.get();
    if (now != null) {
      return Optional.of("a write failed, so the chunkserver is exiting: " + now.getMessage());
    }
    if (before.failedWrites() >= FAILED_WRITES) {
      return Optional.of(writesThatFailed(before));
    }
    return unreadableOffsets.size() >= UNREADABLE_OFFSETS
        ? Optional.of(failedReads.get() + " reads failed, the last: " + lastFailedRead)
        : Optional.empty();
  }

  private static String writesThatFailed(DiskFaults faults) {
    return "%d failed writes since the disk was formatted, the last at %s: %s"
        .formatted(faults.failedWrites(), faults.lastAt(), faults.last());
  }

  /** Failed writes since the disk was formatted. */
  int failedWrites() {
    return before.failedWrites() + (broken.get() == null ? 0 : 1);
  }

  /** Failed reads since this start. */
  int failedReads() {
    return failedReads.get();
  }

  @Override
  public String name() {
    return disk.name();
  }

  @Override
  public long sizeBytes() {
    return disk.sizeBytes();
  }

  @Override
  public void read(long offset, ByteBuffer target) throws IOException {
    try {
      disk.read(offset, target);
    } catch (IOException e) {
      throw noted(offset, e);
    }
  }

  @Override
  public void readDirect(long offset, ByteBuffer target) throws IOException {
    try {
      disk.readDirect(offset, target);
    } catch (IOException e) {
      throw noted(offset, e);
    }
  }

  private <E extends IOException> E noted(long offset, E e) {
    lastFailedRead = String.valueOf(e.getMessage());
    failedReads.incrementAndGet();
    if (unreadableOffsets.size() < UNREADABLE_OFFSETS) {
      unreadableOffsets.add(offset);
    }
    return e;
  }

  @Override
  public boolean readIfCached(long offset, ByteBuffer target) {
    return disk.readIfCached(offset, target);
  }

  @Override
  public void write(long offset, ByteBuffer source) throws IOException {
    requireWhole();
    try {
      disk.write(offset, source);
    } catch (UnreadablePage e) {
      throw noted(offset, e);
    } catch (IOException e) {
      throw last(e);
    }
  }

  @Override
  public void startWriteBack(long offset, long bytes) throws IOException {
    watched(() -> disk.startWriteBack(offset, bytes));
  }

  @Override
  public void readAhead(long offset, long bytes) {
    disk.readAhead(offset, bytes);
  }

  @Override
  public void sync() throws IOException {
    syncAlone(disk::sync);
  }

  @Override
  public void dropCache() throws IOException {
    syncAlone(disk::dropCache);
  }

  private interface Change {
    void make() throws IOException;
  }

  /** The kernel tells of lost pages once: a sync beside the one that hears it would succeed. */
  private void syncAlone(Change sync) throws IOException {
    syncing.lock();
    try {
      watched(sync);
    } finally {
      syncing.unlock();
    }
  }

  private void watched(Change change) throws IOException {
    requireWhole();
    try {
      change.make();
    } catch (IOException e) {
      throw last(e);
    }
  }

  @Override
  public void writeDurably(long offset, ByteBuffer source) throws IOException {
    long startNanos = System.nanoTime();
    watched(() -> disk.writeDurably(offset, source));
    durableWrites.accept(System.nanoTime() - startNanos);
  }

  private void requireWhole() throws IOException {
    IOException first = broken.get();
    if (first != null) {
      awaitFailureReports();
      throw new IOException(disk.name() + ": an earlier write failed", first);
    }
  }

  private IOException last(IOException e) {
    if (broken.compareAndSet(null, e)) {
      DiskFaults now = before.plus(clock.instant(), String.valueOf(e.getMessage()));
      say("fault-record", () -> save(now));
      say("fault-report", () -> failure().ifPresent(witness));
    }
    awaitFailureReports();
    return e;
  }

  private void save(DiskFaults now) {
    try {
      now.save(disk);
    } catch (IOException e) {
      log.warn("{}: can't record the failure on the disk: {}", disk.name(), e.getMessage());
    }
  }

  private void say(String name, Runnable word) {
    var unused =
        Thread.ofPlatform()
            .daemon()
            .name(name)
            .start(() -> {
              try {
                word.run();
              } finally {
                said.countDown();
              }
            });
  }

  private void awaitFailureReports() {
    try {
      boolean unused = said.await(FAILURE_REPORT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() throws IOException {
    disk.close();
  }
}

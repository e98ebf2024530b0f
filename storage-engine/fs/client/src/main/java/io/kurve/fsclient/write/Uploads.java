package io.kurve.fsclient.write;

import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;

import io.kurve.core.failure.Errno;
import io.kurve.core.telemetry.Span;
import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.Lifetime;
import io.kurve.fsclient.Retries;
import io.kurve.fsclient.cache.Folders;
import io.kurve.fsclient.cache.Ledger;
import io.kurve.fsclient.cache.LoggedSlice;
import io.kurve.fsclient.session.FileState;
import io.kurve.fsclient.session.Inodes;
import io.kurve.fsclient.session.MountContext;
import io.kurve.fsclient.session.PendingSlice;
import io.kurve.fsclient.v1.LogEntry;
import io.kurve.fsprotocol.v1.FileReply;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The queue of a mount's pending slices. A file's {@link Deliveries} start in order and run side by
 * side, within a window; its commits go one request at a time.
 */
public final class Uploads {
  private static final Logger LOG = LoggerFactory.getLogger(Uploads.class);

  /** Keeps stored but uncommitted bytes below a data volume's slack (F20). */
  private static final int VOLUME_WINDOW_BYTES = 32 << 20;

  /** A bucket has no slack to protect, and may take 150 ms for each request. */
  private static final int BUCKET_WINDOW_BYTES = 128 << 20;

  /** With this many slices under way, commits never take all slots. */
  private static final int MAX_SLICES = 32;

  /** An append may also end at the end of a page by chance. Then no rest follows. */
  private static final Duration REST_TIMEOUT = Duration.ofSeconds(1);

  private final MountContext mount;
  private final Ledger ledger;
  private final Lifetime lifetime;
  private final Inodes inodes;
  private final Credit credit;
  private final Deliveries deliveries;

  /** One file may use half of it. */
  private final int maxWindowBytes;

  // Guarded by the ledger.
  private final Set<FileState> files = new LinkedHashSet<>();
  private final Set<FileState> waitingForWindow = new LinkedHashSet<>();
  private final SequencedMap<PendingSlice, String> failing = new LinkedHashMap<>();
  private int windowBytes;
  private long storedBytes;
  private int settledFilesToDelete;
  // Written under the ledger.
  private final AtomicLong pendingBytes = new AtomicLong();
  private volatile Optional<String> problem = Optional.empty();

  public Uploads(MountContext mount, Inodes inodes, Credit credit, SliceIds ids) {
    this.mount = mount;
    this.ledger = mount.ledger();
    this.lifetime = mount.lifetime();
    this.inodes = inodes;
    this.credit = credit;
    this.deliveries = new Deliveries(mount, inodes, ids, this);
    this.maxWindowBytes = mount.settings().hasBucket() ? BUCKET_WINDOW_BYTES : VOLUME_WINDOW_BYTES;
  }

  public long pendingBytes() {
    return pendingBytes.get();
  }

  /** What the pending slices take in their files. The caller holds the ledger. */
  long storedBytes() {
    return storedBytes;
  }

  /** Zero if nothing is pending. */
  public Duration oldestAge() {
    synchronized (ledger) {
      long now = lifetime.nanoTime();
      return Duration.ofNanos(
          files.stream()
              .mapToLong(file -> now - file.pending.getFirst().begunNanos)
              .max()
              .orElse(0));
    }
  }

  /** Why uploads are failing. */
  public Optional<String> problem() {
    return problem;
  }

  public boolean isIdle() {
    synchronized (ledger) {
      return files.isEmpty();
    }
  }

  /** Returns when nothing is pending, and the settled slices have left the disk. */
  void awaitEmptyFolder() {
    await(() -> files.isEmpty() && settledFilesToDelete == 0);
  }

  /** Queues a slice that the log has. The caller holds the ledger. */
  void add(PendingSlice slice, long stored) {
    FileState file = inodes.pin(slice.logged.origin().getInode());
    file.pending.add(slice);
    files.add(file);
    count(slice, 1, slice.logged.length(), stored);
  }

  /**
   * @param slices the change in the number of slices
   * @param bytes the change in the slice's length
   * @param stored what the slice takes in its file from now on
   */
  void count(PendingSlice slice, int slices, long bytes, long stored) {
    long growth = stored - slice.storedBytes;
    slice.storedBytes = stored;
    storedBytes += growth;
    pendingBytes.addAndGet(bytes);
    mount.cache().addPending(slices, bytes, growth);
  }

  /**
   * Keeps the slice open for the rest of an append that the kernel may have split (F31). The caller
   * holds the ledger.
   *
   * @param length of the slice with the append's first part
   */
  void awaitRest(FileState file, PendingSlice slice, int length) {
    slice.awaitsRest = true;
    lifetime.spawn(
        "append",
        () -> {
          lifetime.pause(REST_TIMEOUT);
          synchronized (ledger) {
            if (slice.logged.length() <= length) {
              slice.stopAwaitingRest();
              start(file);
            }
          }
        });
  }

  public void stopAwaitingRest(FileState file) {
    synchronized (ledger) {
      if (file.awaitsRest()) {
        file.pending.getLast().stopAwaitingRest();
        start(file);
      }
    }
  }

  public void seal(FileState file) {
    synchronized (ledger) {
      if (!file.hasOtherWriters) {
        stopAwaitingRest(file);
      }
      file.pending.forEach(PendingSlice::seal);
      start(file);
    }
  }

  public void sealOlderThan(Duration age) {
    synchronized (ledger) {
      for (FileState file : files) {
        for (PendingSlice slice : file.pending) {
          if (lifetime.hasPassed(age, slice.begunNanos)) {
            slice.seal();
          }
        }
        start(file);
      }
    }
  }

  /**
   * Settles what was written to the file so far. Fails with EIO if uploads fail for long. A slice
   * that is refused sets the errno of the file's handles.
   */
  public void drain(FileState file) {
    synchronized (ledger) {
      if (!file.pending.isEmpty()) {
        seal(file);
        await(file.pending.getLast()::isSettled);
      }
    }
  }

  public void drainWithoutLimit(FileState file) {
    synchronized (ledger) {
      if (!file.pending.isEmpty()) {
        seal(file);
        ledger.await(file.pending.getLast()::isSettled);
      }
    }
  }

  /** Waits for progress: without limit for the metaserver, but not for a store that fails. */
  void await(BooleanSupplier condition) {
    long since = lifetime.nanoTime();
    Span span = Span.current().child("uploads");
    try {
      ledger.await(() -> {
        if (condition.getAsBoolean()) {
          return true;
        }
        if (!failing.isEmpty() && lifetime.hasPassed(Retries.STORE_TIMEOUT, since)) {
          throw new ErrnoException(Errno.EIO);
        }
        return false;
      });
    } finally {
      span.end();
    }
  }

  /** Starts the uploads of the file that are due. The caller holds the ledger. */
  void start(FileState file) {
    if (lifetime.hasEnded()) {
      return;
    }
    int fileBytes = 0;
    for (PendingSlice slice : file.pending) {
      fileBytes += weight(slice);
      if (slice.stage == PendingSlice.Stage.UPLOADING) {
        continue;
      }
      if (slice.stage == PendingSlice.Stage.OPEN
          || slice.appending
          || fileBytes > maxWindowBytes / 2) {
        return;
      }
      if (!fitsWindow(slice.logged.length())) {
        waitingForWindow.add(file);
        return;
      }
      windowBytes += weight(slice);
      mount.uploadMemory().add(slice.logged.length());
      slice.stage = PendingSlice.Stage.UPLOADING;
      lifetime.spawn("upload", () -> deliveries.deliver(file, slice));
    }
  }

  /** After the mount's end. */
  public void abandon() {
    synchronized (ledger) {
      for (FileState file : files) {
        for (PendingSlice slice : file.pending) {
          count(slice, -1, -slice.logged.length(), 0);
          close(slice);
        }
      }
      files.clear();
      mount.uploadMemory().releaseAll();
    }
  }

  void noteOutcome(PendingSlice slice, Optional<String> failure) {
    synchronized (ledger) {
      if (failure.isPresent() && failing.isEmpty()) {
        LOG.warn(
            "Uploads to {} fail and are repeated: {}",
            mount.settings().fileSystem(),
            failure.get());
      }
      failure.ifPresentOrElse(why -> failing.putLast(slice, why), () -> failing.remove(slice));
      problem = Optional.ofNullable(failing.lastEntry()).map(Map.Entry::getValue);
    }
  }

  /** Settles the file's first slices, which one reply and one log entry cover. */
  void settle(FileState file, List<PendingSlice> slices, LogEntry.Builder entry, FileReply reply) {
    synchronized (ledger) {
      ledger.record(entry);
      if (reply.getErrno() == 0) {
        file.observeCommit(
            reply.getAttributes(), slices.stream().map(slice -> slice.logged).toList());
      } else {
        file.pages.invalidate();
        inodes.forgetAttributes(file.inode);
      }
      slices.forEach(slice -> dequeue(file, slice));
      waitingForWindow.add(file);
      startWaiting();
      settledFilesToDelete += slices.size();
      ledger.wake();
    }
    slices.forEach(this::deleteFile);
    synchronized (ledger) {
      settledFilesToDelete -= slices.size();
      ledger.wake();
    }
  }

  private void deleteFile(PendingSlice slice) {
    close(slice);
    try {
      lifetime.inFolder(() -> Files.deleteIfExists(mount.folder().slice(slice.logged.number())));
    } catch (IOException e) {
      LOG.warn("{}", Folders.failure(mount.folder().path(), e).oneLine());
    }
  }

  private void dequeue(FileState file, PendingSlice slice) {
    LoggedSlice logged = slice.logged;
    // A member of a predecessor's batch may still wait for its place in the window.
    if (slice.stage == PendingSlice.Stage.UPLOADING) {
      windowBytes -= weight(slice);
      mount.uploadMemory().add(-logged.length());
    }
    slice.stage = PendingSlice.Stage.SETTLED;
    file.pending.removeFirst();
    if (file.pending.isEmpty()) {
      files.remove(file);
    }
    inodes.unpin(file);
    credit.settle(logged.credit());
    count(slice, -1, -logged.length(), 0);
  }

  private boolean fitsWindow(int bytes) {
    return windowBytes + weight(bytes) <= maxWindowBytes && mount.uploadMemory().hasSpaceFor(bytes);
  }

  private void startWaiting() {
    while (!waitingForWindow.isEmpty() && fitsWindow(BLOCK_BYTES)) {
      FileState next = waitingForWindow.iterator().next();
      waitingForWindow.remove(next);
      start(next);
    }
  }

  private void close(PendingSlice slice) {
    try {
      slice.content.close();
    } catch (IOException e) {
      LOG.warn("{}", Folders.failure(mount.folder().path(), e).oneLine());
    }
  }

  private int weight(PendingSlice slice) {
    return weight(slice.logged.length());
  }

  private int weight(int bytes) {
    return Math.max(maxWindowBytes / MAX_SLICES, bytes);
  }
}

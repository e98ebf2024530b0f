package io.kurve.fsclient.write;

import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;

import io.kurve.core.failure.Errno;
import io.kurve.core.failure.KurveException;
import io.kurve.core.telemetry.Span;
import io.kurve.core.time.Backoff;
import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.Lifetime;
import io.kurve.fsclient.Retries;
import io.kurve.fsclient.cache.Folders;
import io.kurve.fsclient.cache.Ledger;
import io.kurve.fsclient.cache.LoggedSlice;
import io.kurve.fsclient.cache.SliceParts;
import io.kurve.fsclient.session.FileState;
import io.kurve.fsclient.session.Inodes;
import io.kurve.fsclient.session.MountContext;
import io.kurve.fsclient.session.PendingSlice;
import io.kurve.fsclient.session.PendingSlice.Delivery;
import io.kurve.fsclient.session.Session;
import io.kurve.fsclient.v1.BatchAnswered;
import io.kurve.fsclient.v1.Batched;
import io.kurve.fsclient.v1.LogEntry;
import io.kurve.fsclient.v1.Settled;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.SetAttributes;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.fsprotocol.v1.SliceId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes sealed slices to the store, and then commits them (F7). Each slice has a thread. A file's
 * uploads start in order and run side by side; its commits go one request at a time. A small slice
 * skips the store, and travels in a {@link BatchCommit}.
 */
public final class Uploads {
  private static final Logger LOG = LoggerFactory.getLogger(Uploads.class);

  /** Bounds memory, and keeps stored but uncommitted bytes below a data volume's slack (F20). */
  private static final int MOUNT_WINDOW_BYTES = 32 << 20;

  private static final int FILE_WINDOW_BYTES = MOUNT_WINDOW_BYTES / 2;

  /** At most 32 slices are under way, so commits never take all slots. */
  private static final int LEAST_WEIGHT_BYTES = 1 << 20;

  /** An append may also end at the end of a page by chance. Then no rest follows. */
  private static final Duration REST_TIMEOUT = Duration.ofSeconds(1);

  private final MountContext mount;
  private final Ledger ledger;
  private final Lifetime lifetime;
  private final Inodes inodes;
  private final Credit credit;
  private final SliceIds ids;
  private final BatchCommit batches;
  // Guarded by the ledger.
  private final Set<FileState> files = new LinkedHashSet<>();
  private final Set<FileState> waitingForWindow = new LinkedHashSet<>();
  private final SequencedMap<PendingSlice, String> failing = new LinkedHashMap<>();
  private int windowBytes;
  // Written under the ledger.
  private final AtomicLong pendingBytes = new AtomicLong();
  private volatile Optional<String> problem = Optional.empty();

  public Uploads(MountContext mount, Inodes inodes, Credit credit, SliceIds ids) {
    this.mount = mount;
    this.ledger = mount.ledger();
    this.lifetime = mount.lifetime();
    this.inodes = inodes;
    this.credit = credit;
    this.ids = ids;
    this.batches = new BatchCommit(mount);
  }

  public long pendingBytes() {
    return pendingBytes.get();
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

  /** Queues a slice that the log has. The caller holds the ledger. */
  void add(PendingSlice slice) {
    FileState file = inodes.pin(slice.logged.origin().getInode());
    file.pending.add(slice);
    files.add(file);
    count(1, slice.logged.length());
  }

  void count(int slices, long bytes) {
    pendingBytes.addAndGet(bytes);
    mount.cache().addPending(slices, bytes);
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
          || fileBytes > FILE_WINDOW_BYTES) {
        return;
      }
      if (!fitsWindow(slice.logged.length())) {
        waitingForWindow.add(file);
        return;
      }
      windowBytes += weight(slice);
      mount.uploadMemory().add(slice.logged.length());
      slice.stage = PendingSlice.Stage.UPLOADING;
      lifetime.spawn("upload", () -> deliver(file, slice));
    }
  }

  /** After the mount's end. */
  public void abandon() {
    synchronized (ledger) {
      for (FileState file : files) {
        for (PendingSlice slice : file.pending) {
          count(-1, -slice.logged.length());
          close(slice);
        }
      }
      files.clear();
      mount.uploadMemory().releaseAll();
    }
  }

  private void deliver(FileState file, PendingSlice slice) {
    LoggedSlice logged = slice.logged;
    SliceId id =
        logged
            .id()
            .orElseGet(
                () -> persist(slice, "allocating slice ids", () -> ids.name(logged.number())));
    boolean inheritsBatch;
    boolean inheritsCommit;
    synchronized (ledger) {
      inheritsBatch = slice.isSettled() || ledger.state().batchOf(logged.number()).isPresent();
      // If a predecessor has sent the commit, the slice is stored, or even collected already.
      inheritsCommit = !inheritsBatch && ledger.state().isSent(logged.number());
    }
    boolean skipsStore = inheritsBatch || (!inheritsCommit && batches.mayInline(logged));
    Optional<String> damage = skipsStore || inheritsCommit ? Optional.empty() : store(slice, id);
    if (!inheritsBatch && !inheritsCommit && damage.isEmpty()) {
      decide(slice, skipsStore ? Delivery.INLINE : Delivery.STORED);
    }
    synchronized (ledger) {
      ledger.await(() -> slice.isSettled() || slice.equals(file.pending.peekFirst()));
      if (slice.isSettled()) {
        return;
      }
    }
    if (commitBatch(file)) {
      return;
    }
    if (skipsStore) {
      damage = store(slice, id);
    }
    if (damage.isPresent()) {
      keepAsLost(slice, damage.get());
      settle(file, slice, FileReply.newBuilder().setErrno(Errno.EIO.number()).build());
    } else {
      commitAlone(file, slice, id);
    }
  }

  /** Returns what is wrong with the slice's cache file. */
  private Optional<String> store(PendingSlice slice, SliceId id) {
    try {
      upload(slice, id);
      return Optional.empty();
    } catch (IOException e) {
      lifetime.check();
      return Optional.of("the cache file is damaged: " + e);
    }
  }

  private void decide(PendingSlice slice, Delivery delivery) {
    if (delivery == Delivery.INLINE) {
      keepCached(slice, slice.logged.describe());
    }
    synchronized (ledger) {
      slice.delivery = delivery;
    }
  }

  /** Returns whether the file's first slice is settled. */
  private boolean commitBatch(FileState file) {
    Optional<Batched> batch = batches.begin(file);
    if (batch.isEmpty()) {
      return false;
    }
    List<PendingSlice> members;
    synchronized (ledger) {
      members = file.pending.stream().limit(batch.get().getMembersCount()).toList();
    }
    PendingSlice first = members.getFirst();
    FileReply reply =
        persist(
            first, "a commit", () -> inodes.learnFrom(() -> batches.send(batch.get(), members)));
    List<PendingSlice> committed = members.subList(0, reply.getAppliedSteps());
    committed.forEach(slice -> slice.timesApplied = slice.logged.times().isPresent());
    BatchAnswered.Builder answered =
        BatchAnswered.newBuilder()
            .setFirstSlice(first.logged.number())
            .setCommitted(committed.size());
    if (committed.isEmpty()) {
      ledger.record(LogEntry.newBuilder().setBatchAnswered(answered));
      return false;
    }
    settle(file, committed, LogEntry.newBuilder().setBatchAnswered(answered), reply);
    return true;
  }

  private void commitAlone(FileState file, PendingSlice slice, SliceId id) {
    LoggedSlice logged = slice.logged;
    Supplier<FileReply> commit =
        logged.isAppend() ? append(slice, id)::run : () -> commit(logged, id);
    FileReply reply = persist(slice, "a commit", () -> inodes.learnFrom(commit));
    if (reply.getErrno() == 0) {
      reply = setTimes(slice).orElse(reply);
    } else {
      keepAsLost(
          slice,
          reply.getErrno() == Errno.ESTALE.number()
              ? "another host changed the file while this host was unresponsive"
              : "the metaserver refused the commit with errno " + reply.getErrno());
    }
    settle(file, slice, reply);
  }

  /** Returns the reply if the slice has times, and the file has got them. */
  private Optional<FileReply> setTimes(PendingSlice slice) {
    Optional<SetAttributes> times;
    synchronized (ledger) {
      times = slice.logged.times();
    }
    if (times.isEmpty()) {
      return Optional.empty();
    }
    FileRequest.Builder change = FileRequest.newBuilder().setSetAttributes(times.get());
    FileReply reply =
        persist(
            slice,
            "setting times",
            () -> inodes.learnFrom(() -> mount.session().changeRepeatably(change)));
    if (reply.getErrno() != 0) {
      LOG.warn(
          "Inode {} of {} keeps the time of its last write: {}",
          times.get().getInode(),
          mount.settings().fileSystem(),
          Errno.describe(reply.getErrno()));
      return Optional.empty();
    }
    slice.timesApplied = true;
    return Optional.of(reply);
  }

  private FileReply commit(LoggedSlice logged, SliceId id) {
    Session session = mount.session();
    return session.commit(
        logged.number(), FileRequest.newBuilder().setCommit(logged.liveCommit(id, session.id())));
  }

  private AppendCommit append(PendingSlice slice, SliceId id) {
    LoggedSlice logged = slice.logged;
    Session session = mount.session();
    return new AppendCommit(
        session,
        logged.append(id, session.id()).setCredit(logged.credit()),
        new AppendCommit.Steps() {
          @Override
          public FileReply send(FileRequest.Builder change) {
            return session.commit(logged.number(), change);
          }

          @Override
          public void refused() {
            session.renewSlot(logged.number());
          }

          @Override
          public Optional<SliceId> storeCopy() {
            SliceId copy = ids.nameCopy();
            try {
              upload(slice, copy);
              return Optional.of(copy);
            } catch (IOException e) {
              lifetime.check();
              LOG.warn("{}", Folders.failure(mount.folder().path(), e).oneLine());
              return Optional.empty();
            }
          }
        });
  }

  /** Repeats a call to the metaserver until it works. Meanwhile the slice counts as failing. */
  private <T> T persist(PendingSlice slice, String what, Supplier<T> call) {
    for (Backoff backoff = Retries.afterFailure(); ; lifetime.pause(backoff.next())) {
      try {
        T result = call.get();
        noteOutcome(slice, Optional.empty());
        return result;
      } catch (ErrnoException e) {
        lifetime.check();
        String why =
            e.errno() == Errno.ENOSYS.number()
                ? " needs a newer metaserver; upgrade the metaservers"
                : " fails at the metaserver with errno " + e.errno();
        noteOutcome(slice, Optional.of(what + why));
      }
    }
  }

  private void keepCached(PendingSlice slice, Slice described) {
    lifetime.inCache(
        () -> mount.cache().link(described, mount.folder().slice(slice.logged.number())));
  }

  private void upload(PendingSlice slice, SliceId id) throws IOException {
    Slice described = slice.logged.describe().toBuilder().setId(id).build();
    ByteBuffer content = SliceParts.all(described).read(slice.content);
    lifetime.check();
    CompletionStage<Void> put = mount.store().put(described.getId(), content);
    keepCached(slice, described);
    for (Backoff backoff = Retries.afterFailure(); ; ) {
      try {
        lifetime.await(put);
        mount.metrics().transferred("put", described.getLength());
        noteOutcome(slice, Optional.empty());
        return;
      } catch (KurveException e) {
        mount.metrics().storeError("put");
        noteOutcome(slice, Optional.of(e.oneLine()));
      }
      lifetime.pause(backoff.next());
      put = mount.store().put(described.getId(), content);
    }
  }

  private void noteOutcome(PendingSlice slice, Optional<String> failure) {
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

  private void keepAsLost(PendingSlice slice, String why) {
    if (slice.logged.isTentative()) {
      return;
    }
    // A full disk must not fail the mount, whose other files can still be committed.
    for (Backoff backoff = Retries.afterFailure(); ; lifetime.pause(backoff.next())) {
      try {
        lifetime.inFolder(() -> {
          mount.folder().keepAsLost(slice.logged, mount.settings().fileSystem(), why);
          return true;
        });
        noteOutcome(slice, Optional.empty());
        return;
      } catch (IOException e) {
        noteOutcome(slice, Optional.of(Folders.failure(mount.folder().path(), e).oneLine()));
        mount.cache().clear();
      }
    }
  }

  private void settle(FileState file, PendingSlice slice, FileReply reply) {
    Settled.Builder settled =
        Settled.newBuilder().setSlice(slice.logged.number()).setErrno(reply.getErrno());
    settle(file, List.of(slice), LogEntry.newBuilder().setSettled(settled), reply);
  }

  /** Settles the file's first slices, which one reply and one log entry cover. */
  private void settle(
      FileState file, List<PendingSlice> slices, LogEntry.Builder entry, FileReply reply) {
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
      ledger.wake();
    }
    for (PendingSlice slice : slices) {
      close(slice);
      try {
        lifetime.inFolder(() -> Files.deleteIfExists(mount.folder().slice(slice.logged.number())));
      } catch (IOException e) {
        LOG.warn("{}", Folders.failure(mount.folder().path(), e).oneLine());
      }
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
    count(-1, -logged.length());
  }

  private boolean fitsWindow(int bytes) {
    return windowBytes + Math.max(LEAST_WEIGHT_BYTES, bytes) <= MOUNT_WINDOW_BYTES
        && mount.uploadMemory().hasSpaceFor(bytes);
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

  private static int weight(PendingSlice slice) {
    return Math.max(LEAST_WEIGHT_BYTES, slice.logged.length());
  }
}

package io.kurve.fsclient.write;

import io.kurve.core.failure.Errno;
import io.kurve.core.failure.KurveException;
import io.kurve.core.time.Backoff;
import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.Lifetime;
import io.kurve.fsclient.Retries;
import io.kurve.fsclient.cache.Folders;
import io.kurve.fsclient.cache.Ledger;
import io.kurve.fsclient.cache.LoggedSlice;
import io.kurve.fsclient.cache.SliceBytes;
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
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The way of one sealed slice, on a thread of its own (F7, F23).
 *
 * <pre>
 * name ──► store, unless small ──► wait to be first ──► commit in a batch ──► settle
 *                                                             │ refused          ▲
 *                                                             └─► store, and commit alone
 * </pre>
 *
 * An earlier slice's batch may settle the slice while it waits.
 */
final class Deliveries {
  private static final Logger LOG = LoggerFactory.getLogger(Deliveries.class);

  private final MountContext mount;
  private final Ledger ledger;
  private final Lifetime lifetime;
  private final Inodes inodes;
  private final SliceIds ids;
  private final BatchCommit batches;
  private final Uploads uploads;

  Deliveries(MountContext mount, Inodes inodes, SliceIds ids, Uploads uploads) {
    this.mount = mount;
    this.ledger = mount.ledger();
    this.lifetime = mount.lifetime();
    this.inodes = inodes;
    this.ids = ids;
    this.batches = new BatchCommit(mount);
    this.uploads = uploads;
  }

  /** Returns when the slice is settled. */
  void deliver(FileState file, PendingSlice slice) {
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
      keepCached(slice, slice.logged.describe(), slice.content);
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
    uploads.settle(file, committed, LogEntry.newBuilder().setBatchAnswered(answered), reply);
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
        uploads.noteOutcome(slice, Optional.empty());
        return result;
      } catch (ErrnoException e) {
        lifetime.check();
        String why =
            e.errno() == Errno.ENOSYS.number()
                ? " needs a newer metaserver; upgrade the metaservers"
                : " fails at the metaserver with errno " + e.errno();
        uploads.noteOutcome(slice, Optional.of(what + why));
      }
    }
  }

  private void keepCached(PendingSlice slice, Slice described, SliceBytes content) {
    lifetime.inCache(
        () -> mount.sliceFiles().cachePending(slice.logged.number(), described, content));
  }

  private void upload(PendingSlice slice, SliceId id) throws IOException {
    Slice described = slice.logged.describe().toBuilder().setId(id).build();
    ByteBuffer content = SliceParts.all(described).read(slice.content);
    lifetime.check();
    CompletionStage<Void> put = mount.store().put(described.getId(), content);
    keepCached(
        slice, described, (offset, into) -> into.put(content.slice(offset, into.remaining())));
    for (Backoff backoff = Retries.afterFailure(); ; ) {
      try {
        lifetime.await(put);
        mount.metrics().transferred("put", described.getLength());
        uploads.noteOutcome(slice, Optional.empty());
        return;
      } catch (KurveException e) {
        mount.metrics().storeError("put");
        uploads.noteOutcome(slice, Optional.of(e.oneLine()));
      }
      lifetime.pause(backoff.next());
      put = mount.store().put(described.getId(), content);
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
          mount.folder().keepAsLost(slice.logged, mount.settings(), why);
          return true;
        });
        uploads.noteOutcome(slice, Optional.empty());
        return;
      } catch (IOException e) {
        uploads.noteOutcome(
            slice, Optional.of(Folders.failure(mount.folder().path(), e).oneLine()));
        mount.cache().clear();
      }
    }
  }

  private void settle(FileState file, PendingSlice slice, FileReply reply) {
    Settled.Builder settled =
        Settled.newBuilder().setSlice(slice.logged.number()).setErrno(reply.getErrno());
    uploads.settle(file, List.of(slice), LogEntry.newBuilder().setSettled(settled), reply);
  }
}

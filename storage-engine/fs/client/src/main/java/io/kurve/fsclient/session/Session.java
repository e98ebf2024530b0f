package io.kurve.fsclient.session;

import io.kurve.core.failure.Errno;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.time.Backoff;
import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.Lifetime;
import io.kurve.fsclient.Retries;
import io.kurve.fsclient.SuspendedException;
import io.kurve.fsclient.cache.Ledger;
import io.kurve.fsclient.lease.MountLeases;
import io.kurve.fsclient.v1.LogEntry;
import io.kurve.fsclient.v1.SlotTaken;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.FileMetadata;
import io.kurve.fsprotocol.Publications;
import io.kurve.fsprotocol.v1.Empty;
import io.kurve.fsprotocol.v1.Feature;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.OpenSession;
import io.kurve.fsprotocol.v1.Slot;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A mount's calls to the metaserver, and the slots that make each change apply once (F6). */
public final class Session {
  private static final Logger LOG = LoggerFactory.getLogger(Session.class);
  private static final Set<ErrorCode> FINAL = Set.of(ErrorCode.FENCED, ErrorCode.NOT_FOUND);
  private static final Set<ErrorCode> DAMAGE = Set.of(ErrorCode.BAD_STORE, ErrorCode.DATA_LOST);

  /** The features that this release declares in every request (F21). */
  private static final List<Feature> DECLARED =
      List.of(Feature.INLINE_SLICES, Feature.ACLS, Feature.ANCESTORS);

  private final long id;
  private final TailExchange tail;
  private final Ledger ledger;
  private final Lifetime lifetime;
  private final MountLeases leases;
  private final CompletableFuture<Boolean> leasesOffered = new CompletableFuture<>();
  private final AtomicLong seenPosition = new AtomicLong();
  // Guarded by the ledger. Slots that carry a change whose result no successor needs.
  private final boolean[] borrowed = new boolean[FileLimits.SLOTS];
  private final Set<Long> inherited;
  private volatile List<Feature> features = List.of();

  public Session(long id, FileMetadata metadata, Ledger ledger, Lifetime lifetime) {
    this.id = id;
    this.tail = new TailExchange(ledger, sent -> lifetime.await("metaserver", metadata.call(sent)));
    this.ledger = ledger;
    this.lifetime = lifetime;
    this.leases = new MountLeases(lifetime);
    this.inherited = ledger.state().requests();
  }

  public static long open(FileMetadata metadata, String host, String bootId, String mountId) {
    OpenSession.Builder open =
        OpenSession.newBuilder().setHost(host).setBootId(bootId).setMountId(mountId);
    FileReply reply =
        Stages.await(
            metadata.call(
                FileRequest.newBuilder().addAllFeatures(DECLARED).setOpenSession(open).build()));
    if (reply.getErrno() == Errno.EACCES.number()) {
      throw Publications.notPublishedTo(host);
    }
    if (reply.getErrno() != 0) {
      throw new KurveException(
          ErrorCode.REFUSED,
          "the metaserver refused mount " + mountId + " a session, with errno " + reply.getErrno(),
          "see the metaserver's log");
    }
    return reply.getSession();
  }

  /** Succeeds also if the session or its file system is gone, or if its record is unreadable. */
  public static CompletableFuture<Boolean> close(FileMetadata metadata, long id) {
    FileRequest.Builder close =
        FileRequest.newBuilder().setSession(id).setCloseSession(Empty.getDefaultInstance());
    return metadata
        .call(close.build())
        .toCompletableFuture()
        .handle((_, failure) -> {
          Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
          if (cause == null
              || (cause instanceof KurveException e
                  && (FINAL.contains(e.code()) || DAMAGE.contains(e.code())))) {
            return true;
          }
          throw new CompletionException(cause);
        });
  }

  public long id() {
    return id;
  }

  public MountLeases leases() {
    return leases;
  }

  /** By the latest reply. After a failover, the operation can still get ENOSYS (F21). */
  public boolean supports(Feature feature) {
    return features.contains(feature);
  }

  /** Completes when the file system has file system format 3. */
  public CompletionStage<Boolean> leasesOffered() {
    return leasesOffered;
  }

  /** The highest journal position in any reply. */
  public long position() {
    return seenPosition.get();
  }

  /** Is 0 while a CREATE may be resent, since its file cannot be listed as open yet. */
  long seenPosition() {
    synchronized (ledger) {
      return inherited.isEmpty() ? seenPosition.get() : 0;
    }
  }

  /**
   * The reply may have an errno: EIO if it needs damaged metadata. A call that has no reply fails
   * with EIO.
   */
  public FileReply call(FileRequest.Builder request) {
    return call(request, true);
  }

  private FileReply call(FileRequest.Builder request, boolean acceptsEarlyReply) {
    lifetime.check();
    try {
      FileReply reply =
          leases.call(identified(request), sent -> tail.call(sent, acceptsEarlyReply));
      seenPosition.accumulateAndGet(reply.getPosition(), Math::max);
      features = reply.getFeaturesList();
      if (supports(Feature.LEASES)) {
        leasesOffered.complete(true);
      }
      return reply;
    } catch (KurveException e) {
      if (FINAL.contains(e.code())) {
        lifetime.fail(e.oneLine());
      } else {
        LOG.warn("{} of session {} has failed: {}", request.getOperationCase(), id, e.oneLine());
      }
      lifetime.check();
      if (DAMAGE.contains(e.code())) {
        // Repeating it would not help, and the other files remain usable.
        return FileReply.newBuilder().setErrno(Errno.EIO.number()).build();
      }
      throw new ErrnoException(Errno.EIO);
    }
  }

  private FileRequest.Builder identified(FileRequest.Builder request) {
    return request.setSession(id).clearFeatures().addAllFeatures(DECLARED);
  }

  /** Returns when all answered changes of names and attributes are durable (F43). */
  public void sync() {
    if (!tail.isEmpty()) {
      ErrnoException.check(call(barrier(), false));
    }
  }

  /** As {@link #sync}, for a mount that has ended. Returns false if changes may have been lost. */
  public boolean syncUnlessFenced() {
    try {
      return tail.isEmpty() || tail.call(identified(barrier()).build(), false).getErrno() == 0;
    } catch (KurveException e) {
      if (e.code() == ErrorCode.FENCED || DAMAGE.contains(e.code())) {
        return false;
      }
      throw e;
    }
  }

  /** Any reply that is not early waits for all earlier transactions (F1). */
  private static FileRequest.Builder barrier() {
    return FileRequest.newBuilder().setGetUsage(Empty.getDefaultInstance());
  }

  /** A change that the kernel has asked for. A resent request finds its slot again. */
  public FileReply change(long request, FileRequest.Builder change) {
    SlotTaken slot;
    synchronized (ledger) {
      slot = ledger.state().slotOfRequest(request).orElseGet(() -> take(freeSlot(), request, 0));
    }
    return send(slot, change);
  }

  /** A change that is harmless if a successor makes it again. */
  public FileReply changeRepeatably(FileRequest.Builder change) {
    SlotTaken slot;
    synchronized (ledger) {
      slot = take(freeSlot(), 0, 0);
      borrowed[slot.getIndex()] = true;
    }
    try {
      return send(slot, change);
    } finally {
      synchronized (ledger) {
        borrowed[slot.getIndex()] = false;
        ledger.wake();
      }
    }
  }

  /**
   * Returns a final reply, and may be repeated. The slot stays taken until the slice is settled.
   */
  public FileReply commit(long slice, FileRequest.Builder commit) {
    SlotTaken slot;
    synchronized (ledger) {
      slot = ledger.state().slotOfSlice(slice).orElseGet(() -> take(freeSlot(), 0, slice));
    }
    for (Backoff backoff = Retries.whileBusy(); ; lifetime.pause(backoff.next())) {
      FileReply reply = send(slot, commit);
      if (reply.getErrno() != Errno.EAGAIN.number()) {
        return reply;
      }
      slot = take(slot, 0, slice);
    }
  }

  /** After a refusal: the slice's next commit is a new change, not a repetition. */
  public void renewSlot(long slice) {
    synchronized (ledger) {
      take(ledger.state().slotOfSlice(slice).orElseThrow(), 0, slice);
    }
  }

  public void answered(long request) {
    synchronized (ledger) {
      inherited.remove(request);
      if (ledger.state().remembers(request)) {
        boolean freesSlot = ledger.state().slotOfRequest(request).isPresent();
        try {
          ledger.record(LogEntry.newBuilder().setAnswered(request));
        } catch (ErrnoException | SuspendedException e) {
          LOG.debug("Session {} has ended before the answer to request {} was logged", id, request);
        }
        if (freesSlot) {
          ledger.wake();
        }
      }
    }
  }

  public void forgetInheritedRequests() {
    synchronized (ledger) {
      List.copyOf(inherited).forEach(this::answered);
    }
  }

  /** Only the kernel's own changes gain from an early reply. */
  private FileReply send(SlotTaken slot, FileRequest.Builder change) {
    return call(
        change.setSlot(Slot.newBuilder().setIndex(slot.getIndex()).setSequence(slot.getSequence())),
        slot.getRequest() != 0);
  }

  private SlotTaken freeSlot() {
    Predicate<SlotTaken> free =
        slot -> slot.getRequest() == 0 && slot.getSlice() == 0 && !borrowed[slot.getIndex()];
    ledger.await(() -> ledger.state().findSlot(free).isPresent());
    return ledger.state().findSlot(free).orElseThrow();
  }

  private SlotTaken take(SlotTaken last, long request, long slice) {
    SlotTaken slot =
        last.toBuilder()
            .setSequence(last.getSequence() + 1)
            .setRequest(request)
            .setSlice(slice)
            .build();
    ledger.record(LogEntry.newBuilder().setSlotTaken(slot));
    return slot;
  }
}

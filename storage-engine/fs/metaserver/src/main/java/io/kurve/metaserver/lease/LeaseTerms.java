package io.kurve.metaserver.lease;

import com.google.protobuf.ByteString;
import io.kurve.core.failure.Errno;
import io.kurve.core.time.EventLoop;
import io.kurve.core.time.RandomSource;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.LeaseBudget;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.metaserver.records.VisibleChanges;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * All leases of one file system. This class begins, renews and ends the mounts' terms, and holds
 * back each change until every other holder of its inodes has agreed or expired (F35). The
 * package's comment defines lease, term, watch and notice.
 *
 * <pre>
 *   mount A      lookup ... uses the answer again ...  drops it, agrees
 *   metaserver     grant                        notice /              \ rename runs again
 *   mount B                                    rename ....... waits .....
 * </pre>
 *
 * <p>Leases are not stored, so a new metaserver does not know which leases its predecessor granted.
 * These <em>inherited</em> leases may cover any inode. All changes therefore wait until the
 * inherited leases must have expired, or until every session that uses leases has reported their
 * end by watching in a new term (F41).
 *
 * <p>All calls are on the event loop.
 */
public final class LeaseTerms {
  /** The heap that one lease takes. */
  private static final int LEASE_BYTES = 96;

  /**
   * How long a term lasts after a renewal. It is longer than the mount counts, so that the leases
   * end in the mount first even if the mount's clock runs slower (F34).
   */
  private static final Duration TERM_TIMEOUT = FileLimits.LEASE_TIME.plusMillis(100);

  /** How long a watch stays open if there is no notice. */
  private static final Duration WATCH_TIME = Duration.ofSeconds(1);

  /**
   * A mount that has not agreed to a notice within this time gets no further renewal, so that it
   * cannot hold up a change for ever (F40).
   */
  private static final Duration MAX_NOTICE_AGE = Duration.ofSeconds(2);

  /** A change that waits for leases, and the task that runs its request again. */
  private record Waiting(LeaseConflict.Change change, Runnable retry) {}

  final BusyInodes busy;

  private final EventLoop loop;
  private final RandomSource random;
  private final LeaseBudget budget;

  /** When all inherited leases have expired. */
  private final long inheritedEndNanos;

  /** The terms by id, with the oldest first. */
  private final Map<Long, LeaseTerm> terms = new LinkedHashMap<>();

  /** For each term's id, the timer that ends the term unless a watch renews it. */
  private final Map<Long, EventLoop.Timer> expiries = new HashMap<>();

  /** The sessions that have reported the end of their inherited leases. */
  private final Set<Long> withoutInheritedLeases = new HashSet<>();

  private final List<Waiting> waiting = new ArrayList<>();

  /**
   * Starts the wait for inherited leases. The previous metaserver must already be unable to answer
   * (F4), or it could still renew them.
   */
  public LeaseTerms(EventLoop loop, RandomSource random, LeaseBudget budget) {
    this.loop = loop;
    this.random = random;
    this.budget = budget;
    this.busy = new BusyInodes(loop::nanoTime);
    this.inheritedEndNanos = loop.nanoTime() + TERM_TIMEOUT.toNanos();
  }

  /** Returns the budget for all file systems of a metaserver, which is a sixteenth of its heap. */
  public static LeaseBudget budgetForHeap(long heapBytes) {
    return new LeaseBudget(heapBytes / 16 / LEASE_BYTES);
  }

  Collection<LeaseTerm> all() {
    return terms.values();
  }

  /** Returns the request's term, if that term still lasts and belongs to the request's session. */
  Optional<LeaseTerm> of(FileRequest request) {
    return Optional.ofNullable(terms.get(request.getLeaseTerm()))
        .filter(term -> term.session == request.getSession());
  }

  boolean mayHaveInheritedLeases() {
    return loop.nanoTime() - inheritedEndNanos < 0;
  }

  /**
   * Serves a watch: begins or renews the term, and completes with the notices. The reply is ESTALE
   * if the term has ended, or if the mount has left a notice unanswered for too long.
   *
   * @param reply the answer of the watch's transaction, which proves that no other metaserver had
   *     taken over the file system
   */
  public CompletionStage<FileReply> watch(FileRequest request, FileReply reply) {
    if (request.getLeaseTerm() == 0) {
      LeaseTerm term =
          new LeaseTerm(random.nextLong() | 1, request.getSession(), loop, budget.newShare());
      terms.put(term.id, term);
      term.applyWatch(request.getWatch(), Duration.ZERO);
      return renew(term, Duration.ZERO, reply);
    }
    Optional<LeaseTerm> found = of(request);
    found.ifPresent(term -> {
      term.applyWatch(request.getWatch(), kernelLifetime(request.getWatch().getLifetimeMillis()));
      endTermsBefore(term);
      retryUnblocked();
    });
    return found
        .filter(term -> !term.hasNoticeOlderThan(MAX_NOTICE_AGE))
        .map(term -> renew(term, WATCH_TIME, reply))
        .orElseGet(() ->
            CompletableFuture.completedStage(
                reply.toBuilder().setErrno(Errno.ESTALE.number()).build()));
  }

  /** Converts the time for which a mount says its kernel will use a name, and bounds that time. */
  static Duration kernelLifetime(int millis) {
    return Duration.ofMillis(Math.min(Integer.toUnsignedLong(millis), TERM_TIMEOUT.toMillis()));
  }

  private CompletionStage<FileReply> renew(LeaseTerm term, Duration wait, FileReply reply) {
    Optional.ofNullable(expiries.put(term.id, loop.schedule(TERM_TIMEOUT, () -> end(term))))
        .ifPresent(EventLoop.Timer::cancel);
    return term.awaitNotices(wait)
        .thenApply(notices -> reply.toBuilder().setNotices(notices).build());
  }

  /**
   * Ends the session's earlier terms, including an inherited one. This happens at a watch within
   * the new term, not at the request that begins it: a delayed copy of that request must not end a
   * term that is in use.
   */
  private void endTermsBefore(LeaseTerm latest) {
    all().stream()
        .takeWhile(term -> term.id != latest.id)
        .filter(term -> term.session == latest.session)
        .toList()
        .forEach(this::end);
    if (mayHaveInheritedLeases()) {
      withoutInheritedLeases.add(latest.session);
    }
  }

  void endSession(long session) {
    all().stream().filter(term -> term.session == session).toList().forEach(this::end);
  }

  private void end(LeaseTerm term) {
    if (terms.remove(term.id) != null) {
      Optional.ofNullable(expiries.remove(term.id)).ifPresent(EventLoop.Timer::cancel);
      term.end();
      retryUnblocked();
    }
  }

  /** Answers all watches, so that a mount learns of a fence or a move at once. */
  public void wakeWatches() {
    all().forEach(LeaseTerm::wake);
  }

  /** Whether an inherited lease or another mount's lease may still cover part of the change. */
  boolean mustWait(LeaseConflict.Change change) {
    return (mayHaveInheritedLeases() && !withoutInheritedLeases.containsAll(change.inherited()))
        || all().stream().anyMatch(term -> blocks(term, change));
  }

  private static boolean blocks(LeaseTerm term, LeaseConflict.Change change) {
    VisibleChanges changes = change.changes();
    return term.id != change.ownTerm()
        && (changes.inodes().stream().anyMatch(one -> term.mayUse(one.getInode(), ByteString.EMPTY))
            || changes.names().stream()
                .anyMatch(one -> term.mayUse(one.getParent(), one.getName())));
  }

  /**
   * Sends the notices for a discarded change, and runs {@code retry} once each holder has agreed or
   * expired.
   *
   * @param answered completes when the request is answered. Until then, the change's inodes get no
   *     new lease.
   */
  public void recall(LeaseConflict conflict, CompletionStage<?> answered, Runnable retry) {
    LeaseConflict.Change change = conflict.change;
    List<Long> inodes = change.changes().inodes().stream().map(Attributes::getInode).toList();
    inodes.forEach(busy::beginWait);
    var _ = answered.whenComplete((_, _) -> inodes.forEach(busy::endWait));
    for (LeaseTerm term : all()) {
      if (blocks(term, change)) {
        conflict.likelyNext.forEach(inode -> term.recall(inode, ByteString.EMPTY));
      }
    }
    if (mayHaveInheritedLeases()) {
      var _ =
          loop.schedule(
              Duration.ofNanos(Math.max(0, inheritedEndNanos - loop.nanoTime())),
              this::retryUnblocked);
    }
    retryOrWait(new Waiting(change, retry));
  }

  private void retryUnblocked() {
    List<Waiting> earlier = List.copyOf(waiting);
    waiting.clear();
    earlier.forEach(this::retryOrWait);
  }

  private void retryOrWait(Waiting one) {
    if (!mustWait(one.change())) {
      loop.execute(one.retry());
      return;
    }
    waiting.add(one);
    VisibleChanges changes = one.change().changes();
    for (LeaseTerm term : all()) {
      if (blocks(term, one.change())) {
        changes.inodes().forEach(inode -> term.recall(inode.getInode(), ByteString.EMPTY));
        changes.names().forEach(name -> term.recall(name.getParent(), name.getName()));
      }
    }
  }
}

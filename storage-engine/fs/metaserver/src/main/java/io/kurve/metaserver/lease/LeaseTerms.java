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
 * The terms of one file system's mounts, and the changes that wait for them (ADR 207). Nothing is
 * stored. All calls are on the event loop.
 *
 * <pre>
 *   mount A      lookup ... uses the answer again ...  drops it, agrees
 *   metaserver     grant                        notice /              \ rename runs again
 *   mount B                                    rename ....... waits .....
 * </pre>
 */
public final class LeaseTerms {
  /** What one lease takes in the heap. */
  private static final int LEASE_BYTES = 96;

  /** Allows for a mount whose clock runs slower. */
  private static final Duration TERM_TIMEOUT = FileLimits.LEASE_TIME.plusMillis(100);

  private static final Duration WATCH_TIME = Duration.ofSeconds(1);
  private static final Duration MAX_NOTICE_AGE = Duration.ofSeconds(2);

  private record Waiting(LeaseConflict.Change change, Runnable retry) {}

  final BusyInodes busy;

  private final EventLoop loop;
  private final RandomSource random;
  private final LeaseBudget budget;
  private final long inheritedEndNanos;
  // By id. The oldest comes first.
  private final Map<Long, LeaseTerm> terms = new LinkedHashMap<>();
  private final Map<Long, EventLoop.Timer> expiries = new HashMap<>();
  private final Set<Long> withoutInheritedLeases = new HashSet<>();
  private final List<Waiting> waiting = new ArrayList<>();

  /** The predecessor must have given its last answer (F4). */
  public LeaseTerms(EventLoop loop, RandomSource random, LeaseBudget budget) {
    this.loop = loop;
    this.random = random;
    this.budget = budget;
    this.busy = new BusyInodes(loop::nanoTime);
    this.inheritedEndNanos = loop.nanoTime() + TERM_TIMEOUT.toNanos();
  }

  public static LeaseBudget budgetForHeap(long heapBytes) {
    return new LeaseBudget(heapBytes / 16 / LEASE_BYTES);
  }

  Collection<LeaseTerm> all() {
    return terms.values();
  }

  Optional<LeaseTerm> of(FileRequest request) {
    return Optional.ofNullable(terms.get(request.getLeaseTerm()))
        .filter(term -> term.session == request.getSession());
  }

  boolean mayHaveInheritedLeases() {
    return loop.nanoTime() - inheritedEndNanos < 0;
  }

  /** Follows the watch's transaction, whose answer proves that no successor was serving. */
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

  static Duration kernelLifetime(int millis) {
    return Duration.ofMillis(Math.min(Integer.toUnsignedLong(millis), TERM_TIMEOUT.toMillis()));
  }

  private CompletionStage<FileReply> renew(LeaseTerm term, Duration wait, FileReply reply) {
    Optional.ofNullable(expiries.put(term.id, loop.schedule(TERM_TIMEOUT, () -> end(term))))
        .ifPresent(EventLoop.Timer::cancel);
    return term.awaitNotices(wait)
        .thenApply(notices -> reply.toBuilder().setNotices(notices).build());
  }

  /** Not at the term's start: a delayed copy of that request must not end a term that is in use. */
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
   * Sends notices, and retries the change once each holder has agreed or expired.
   *
   * @param answered until then, the change's inodes get no new lease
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

package io.kurve.metaserver.lease;

import com.google.protobuf.ByteString;
import io.kurve.core.time.EventLoop;
import io.kurve.fsprotocol.LeaseBudget;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.NameState;
import io.kurve.fsprotocol.v1.Notice;
import io.kurve.fsprotocol.v1.Notices;
import io.kurve.fsprotocol.v1.Watch;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The leases that one mount holds without an interruption, and its notices.
 *
 * <pre>
 *   leased --notice--> recalled --the mount agrees, and its kernel's names expire--> forgotten
 * </pre>
 *
 * In a recalled directory, each changed name needs a notice of its own (F37).
 */
final class LeaseTerm {
  private static final int MAX_NOTICES_IN_A_REPLY = 2048;

  private record Queued(Notice notice, long sinceNanos) {}

  private static final class Recall {
    /** The sequence number of each name's notice. The empty name stands for the attributes. */
    final Map<ByteString, Long> notices = new HashMap<>(2);

    long firstNotice;
    long namesEndNanos;
  }

  final long id;
  final long session;

  private final EventLoop loop;
  private final LeaseBudget.Share share;
  private final SequencedSet<Long> leased = new LinkedHashSet<>();
  private final Map<Long, Recall> recalled = new HashMap<>();
  private final Deque<Queued> unanswered = new ArrayDeque<>();
  private CompletableFuture<Boolean> openWatch = CompletableFuture.completedFuture(true);
  private long sequence;
  private long agreed;
  private int maxLeases;

  LeaseTerm(long id, long session, EventLoop loop, LeaseBudget.Share share) {
    this.id = id;
    this.session = session;
    this.loop = loop;
    this.share = share;
  }

  long nextSequence() {
    return ++sequence;
  }

  boolean holds(long inode) {
    return leased.contains(inode);
  }

  /** Returns whether the inode is leased afterwards. */
  boolean tryGrant(long inode) {
    int limit = limit();
    if (recalled.containsKey(inode) || leased.size() + recalled.size() >= limit) {
      return false;
    }
    leased.add(inode);
    return true;
  }

  private int limit() {
    return Math.min(maxLeases, share.limit(leased.size() + recalled.size()));
  }

  /** For an inode that the mount has removed itself. */
  void drop(long inode) {
    leased.remove(inode);
  }

  /** Whether the mount may still use the name, or with an empty name, the attributes. */
  boolean mayUse(long inode, ByteString name) {
    Recall recall = recalled.get(inode);
    return recall == null
        ? holds(inode)
        : recall.notices.getOrDefault(name, Long.MAX_VALUE) > agreed;
  }

  /** Queues a notice, unless none is needed or one is under way. */
  void recall(long inode, ByteString name) {
    if (leased.remove(inode)) {
      recallOf(inode).firstNotice = sequence + 1;
    }
    Recall recall = recalled.get(inode);
    if (recall != null && !recall.notices.containsKey(name)) {
      queue(Notice.newBuilder().setInode(inode).setName(name));
      recall.notices.put(name, sequence);
    }
  }

  private Recall recallOf(long inode) {
    return recalled.computeIfAbsent(
        inode,
        _ -> {
          Recall recall = new Recall();
          recall.namesEndNanos = loop.nanoTime();
          return recall;
        });
  }

  /** The kernel keeps a name's lifetime across a rename, even into a directory without a lease. */
  void renamedTo(NameState name, Duration kernelLifetime) {
    if (!holds(name.getParent())) {
      Recall recall = recallOf(name.getParent());
      recall.notices.remove(name.getName());
      extend(recall, kernelLifetime);
    }
  }

  private void extend(Recall recall, Duration kernelLifetime) {
    long end = loop.nanoTime() + kernelLifetime.toNanos();
    if (end - recall.namesEndNanos > 0) {
      recall.namesEndNanos = end;
    }
  }

  void accessed(Attributes inode) {
    if (holds(inode.getInode())) {
      queue(Notice.newBuilder().setInode(inode.getInode()).setAccessed(inode));
    }
  }

  private void queue(Notice.Builder notice) {
    unanswered.add(new Queued(notice.setSequence(nextSequence()).build(), loop.nanoTime()));
    wake();
  }

  /** Takes the mount's agreements, and frees an eighth of its limit for new leases. */
  void applyWatch(Watch request, Duration kernelLifetime) {
    while (!unanswered.isEmpty()
        && unanswered.getFirst().notice().getSequence() <= request.getAgreed()) {
      Notice notice = unanswered.remove().notice();
      agreed = notice.getSequence();
      Recall recall = recalled.get(notice.getInode());
      if (recall != null && recall.firstNotice == agreed) {
        extend(recall, kernelLifetime);
      }
    }
    long now = loop.nanoTime();
    recalled.values().removeIf(one -> one.firstNotice <= agreed && now - one.namesEndNanos >= 0);

    maxLeases = Math.max(0, request.getMaxLeases());
    int limit = limit();
    while (leased.size() > limit - limit / 8) {
      recall(leased.getFirst(), ByteString.EMPTY);
    }
  }

  boolean hasNoticeOlderThan(Duration age) {
    return !unanswered.isEmpty()
        && loop.nanoTime() - unanswered.getFirst().sinceNanos() >= age.toNanos();
  }

  /** Completes in a later task, so that the notices of one change travel together. */
  CompletionStage<Notices> awaitNotices(Duration timeout) {
    wake();
    CompletableFuture<Boolean> woken = new CompletableFuture<>();
    openWatch = woken;
    EventLoop.Timer timer = loop.schedule(timeout, () -> woken.complete(true));
    if (!unanswered.isEmpty()) {
      wake();
    }
    return woken.thenApplyAsync(
        _ -> {
          timer.cancel();
          return Notices.newBuilder()
              .setTerm(id)
              .addAllNotices(
                  unanswered.stream().limit(MAX_NOTICES_IN_A_REPLY).map(Queued::notice).toList())
              .build();
        },
        loop);
  }

  void wake() {
    openWatch.complete(true);
  }

  void end() {
    share.close();
    wake();
  }
}

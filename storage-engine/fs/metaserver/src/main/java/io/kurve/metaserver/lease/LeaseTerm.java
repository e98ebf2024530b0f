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
 * One term of one mount: the leases that the mount holds during an unbroken series of renewals, and
 * the notices that it has not agreed to yet. Within the term, each inode is in one of three states:
 *
 * <pre>
 *   not leased --grant--&gt; leased --notice--&gt; recalled --+
 *       ^                                               |
 *       +-- the mount has agreed, and the directory's --+
 *           names have expired in the mount's kernel
 * </pre>
 *
 * <p>The state <em>recalled</em> exists because a mount cannot take names back from its kernel.
 * When the mount agrees to a directory's notice, its kernel may still use the directory's other
 * names for about a second. A name must not change before it has expired there (F37), so until then
 * each changed name needs a notice of its own.
 *
 * <p>All calls are on the event loop.
 */
final class LeaseTerm {
  private static final int MAX_NOTICES_IN_A_REPLY = 2048;

  private record Queued(Notice notice, long sinceNanos) {}

  /** The state of one recalled inode. */
  private static final class Recall {
    /** The sequence number of each name's notice. The empty name stands for the attributes. */
    final Map<ByteString, Long> notices = new HashMap<>(2);

    /** The sequence number of the notice that ended the lease, or 0 if there was no lease. */
    long firstNotice;

    /** When the mount's kernel stops using the directory's names, as far as the mount has told. */
    long namesEndNanos;
  }

  final long id;
  final long session;

  private final EventLoop loop;
  private final LeaseBudget.Share share;

  /** The leased inodes, with the oldest lease first. */
  private final SequencedSet<Long> leased = new LinkedHashSet<>();

  /** The recalled inodes. They count against the limit, and cannot be leased again yet. */
  private final Map<Long, Recall> recalled = new HashMap<>();

  /**
   * The notices that the mount has not agreed to, oldest first. Each watch's reply repeats them.
   */
  private final Deque<Queued> unanswered = new ArrayDeque<>();

  /** Completing this future answers the mount's open watch. */
  private CompletableFuture<Boolean> openWatch = CompletableFuture.completedFuture(true);

  /**
   * The last sequence number given to a notice or a reply. By these numbers, the mount orders
   * messages that overtake each other.
   */
  private long sequence;

  /** The sequence number of the last notice that the mount has agreed to. */
  private long agreed;

  /** The mount's own limit, from its latest watch. */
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

  /**
   * Leases the inode, unless it is recalled or the term is at its limit. Returns whether it did.
   */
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

  /** Ends a lease without a notice, for an inode whose removal the mount learns from a reply. */
  void drop(long inode) {
    leased.remove(inode);
  }

  /**
   * Whether the mount may still use a name in the directory {@code inode}. The empty name stands
   * for the inode's attributes.
   */
  boolean mayUse(long inode, ByteString name) {
    Recall recall = recalled.get(inode);
    return recall == null
        ? holds(inode)
        : recall.notices.getOrDefault(name, Long.MAX_VALUE) > agreed;
  }

  /**
   * Recalls the inode's lease, and queues a notice for the name. Does nothing if the inode is
   * neither leased nor recalled, or if that name already has a notice.
   */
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

  /**
   * Notes that the mount's own rename has left a cached name in its kernel. The kernel keeps a
   * name's lifetime across a rename, even into a directory without a lease. Such a directory
   * therefore counts as recalled, so that a change of the name needs a notice.
   */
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

  /** Sends a leased inode's new access time to the mount. The lease continues. */
  void accessed(Attributes inode) {
    if (holds(inode.getInode())) {
      queue(Notice.newBuilder().setInode(inode.getInode()).setAccessed(inode));
    }
  }

  private void queue(Notice.Builder notice) {
    unanswered.add(new Queued(notice.setSequence(nextSequence()).build(), loop.nanoTime()));
    wake();
  }

  /**
   * Takes the agreements and the limit from a watch, and forgets the recalls that are over. It then
   * recalls the oldest leases, to keep an eighth of the limit free for new ones.
   *
   * @param kernelLifetime how long the mount's kernel may still use the names that it has now
   */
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

  /**
   * Holds a watch open until there are notices or the timeout passes, and answers any earlier
   * watch. The stage completes in a later task, so that the notices of one change travel together.
   */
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

  /** Answers the open watch, if there is one. */
  void wake() {
    openWatch.complete(true);
  }

  void end() {
    share.close();
    wake();
  }
}

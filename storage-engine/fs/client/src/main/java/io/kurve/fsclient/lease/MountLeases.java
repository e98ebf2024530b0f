package io.kurve.fsclient.lease;

import com.google.protobuf.ByteString;
import io.kurve.fsclient.Lifetime;
import io.kurve.fsclient.lease.KernelLifetimes.Item;
import io.kurve.fsprotocol.PosixAcl;
import io.kurve.fsprotocol.RenameFlags;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.LeaseUpdate;
import io.kurve.fsprotocol.v1.Notice;
import io.kurve.fsprotocol.v1.Rename;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.Supplier;

/**
 * A mount's leases, and what its kernel has cached under them. A name in the kernel cannot be
 * recalled (F11), so the mount agrees to its change only when its lifetime has ended (F37).
 *
 * <p>Replies with attributes are sent under one lock. If a reply was so late that its name could
 * outlive the lease, no attributes follow until the name has expired. The kernel needs a
 * directory's attributes before it uses a name there, so the late name is never used (F38).
 */
public final class MountLeases {
  /** Without this pause, a deployment would wait once for each directory. */
  private static final Duration NO_LIFETIMES_AFTER_A_WAIT = Duration.ofSeconds(5);

  private static final long COUNTED_LIFETIME_NANOS = KernelLifetimes.COUNTED_LIFETIME.toNanos();
  private static final long MARGIN_NANOS = KernelLifetimes.MARGIN.toNanos();

  private final Lifetime clock;
  private final LeaseCache cache;
  private final KernelLifetimes lifetimes;
  private final ReentrantLock replyLock = new ReentrantLock();
  private volatile LongPredicate invalidateAttributes = _ -> true;
  private volatile long noRepliesUntilNanos;
  private volatile long noLifetimesUntilNanos;

  public MountLeases(Lifetime clock) {
    this.clock = clock;
    this.cache = new LeaseCache(clock::nanoTime);
    this.lifetimes = new KernelLifetimes(clock::nanoTime);
    this.noRepliesUntilNanos = clock.nanoTime();
    this.noLifetimesUntilNanos = clock.nanoTime();
  }

  public LeaseCache cache() {
    return cache;
  }

  public void attach(LongPredicate invalidate) {
    invalidateAttributes = invalidate;
  }

  /** If so, the kernel may reach the inode without a lookup, and needs current attributes. */
  public boolean hasLifetime(long inode) {
    return lifetimes.nanosLeft(Item.of(inode)) > 0;
  }

  /** Sends a request within the present term, and caches what the reply leases. */
  public FileReply call(FileRequest.Builder request, Function<FileRequest, FileReply> send) {
    if (!request.hasWatch()) {
      request.setLeaseTerm(cache.term());
    }
    if (!request.hasRename()) {
      return exchange(request.build(), send);
    }
    Rename rename = request.getRename();
    Item from = new Item(rename.getParent(), rename.getName());
    Item to = new Item(rename.getNewParent(), rename.getNewName());
    boolean exchanges = new RenameFlags(rename.getFlags()).exchanges();
    long movedNanos = betweenReplies(() -> lifetimes.beginRename(from, to, exchanges));
    request.setRenamedLifetimeMillis((int) Math.ceilDiv(movedNanos, 1_000_000));
    try {
      return exchange(request.build(), send);
    } finally {
      lifetimes.endRename(from, to);
    }
  }

  private FileReply exchange(FileRequest request, Function<FileRequest, FileReply> send) {
    FileReply reply;
    try {
      reply = send.apply(request);
    } catch (RuntimeException e) {
      if (request.hasSlot()) {
        // The change may have been applied.
        cache.end(request.getLeaseTerm());
      }
      throw e;
    }
    cache.learn(request, reply);
    // A file with pending data has no leased attributes in the kernel, and access times are
    // shown before they are sent.
    if (request.hasSlot()
        && !request.hasNoteAccesses()
        && !request.hasCommit()
        && !request.hasAppend()
        && !request.hasBatch()) {
      applyOwnChange(request, reply.getLeases());
    }
    return reply;
  }

  private void applyOwnChange(FileRequest request, LeaseUpdate update) {
    update.getInodesList().forEach(inode -> invalidate(inode.getInode()));
    update.getEndedList().forEach(this::invalidate);
    if (!request.hasRename()) {
      // The kernel gives such a name no lifetime, whatever the name had before.
      update.getNamesList().forEach(name -> lifetimes.end(new Item(name.getParent(), name.getName())));
    }
  }

  /** Returns false if the kernel may be about to cache an earlier reply's attributes. */
  private boolean invalidate(long inode) {
    long left = lifetimes.nanosLeft(Item.of(inode));
    return left == 0 || invalidateAttributes.test(inode) || left < COUNTED_LIFETIME_NANOS - MARGIN_NANOS;
  }

  /** Returns when the mount can agree to the notices. Waits for no request (F40). */
  void obey(List<Notice> notices, LongPredicate isOpen) {
    notices.forEach(cache::apply);
    long nameNanos =
        betweenReplies(() ->
            notices.stream()
                .filter(notice -> !notice.getName().isEmpty())
                .mapToLong(notice -> lifetimes.nanosLeft(awaitedBy(notice)))
                .max()
                .orElse(0));
    List<Long> invalidateAgain = new ArrayList<>();
    for (Notice notice : notices) {
      // An invalidation makes the kernel discard a running GETATTR, which a seek may depend on.
      if (notice.hasAccessed() && isOpen.test(notice.getInode())) {
        continue;
      }
      if (!invalidate(notice.getInode()) && !notice.hasAccessed()) {
        invalidateAgain.add(notice.getInode());
      }
    }
    long waitNanos = Math.max(nameNanos, invalidateAgain.isEmpty() ? 0 : MARGIN_NANOS);
    if (waitNanos > 0) {
      noLifetimesUntilNanos = clock.nanoTime() + waitNanos + NO_LIFETIMES_AFTER_A_WAIT.toNanos();
      pause(waitNanos);
      invalidateAgain.forEach(this::invalidate);
    }
  }

  /**
   * Before the change applies, the kernel may fetch the old ACL again, and keep it for the
   * lifetime.
   */
  private static Item awaitedBy(Notice notice) {
    return notice.getName().equals(PosixAcl.NAME_IN_NOTICES)
        ? Item.of(notice.getInode())
        : new Item(notice.getInode(), notice.getName());
  }

  /** Until all that the kernel has cached under leases has expired. */
  long kernelNanosLeft() {
    return betweenReplies(
        () -> Math.max(lifetimes.nanosLeft(), noRepliesUntilNanos - clock.nanoTime()));
  }

  public void awaitNames(long directory) {
    pause(betweenReplies(() -> lifetimes.nanosLeft(Item.anyNameIn(directory))));
  }

  void awaitNames() {
    pause(kernelNanosLeft());
  }

  /**
   * After a lock's grant, nothing from an ended term may be used, whatever the clock says (F22).
   */
  public void awaitEndedTerm() {
    if (cache.term() == 0) {
      awaitNames();
    }
  }

  /** Waits until {@link #tryReply} may succeed again. */
  public void awaitReplies() {
    pause(noRepliesUntilNanos - clock.nanoTime());
  }

  void withholdReplies() {
    noRepliesUntilNanos = clock.nanoTime() + COUNTED_LIFETIME_NANOS;
  }

  /** Returns false, and runs nothing, while replies are withheld. */
  public boolean tryReply(Consumer<Reply> send) {
    return betweenReplies(() -> {
      long now = clock.nanoTime();
      if (now - noRepliesUntilNanos < 0) {
        return false;
      }
      long spareNanos = cache.nanosLeft() - COUNTED_LIFETIME_NANOS;
      Reply reply = new Reply(spareNanos > MARGIN_NANOS && now - noLifetimesUntilNanos >= 0);
      send.accept(reply);
      lifetimes.start(reply.given);
      if (!reply.given.isEmpty() && clock.nanoTime() - now > spareNanos) {
        withholdReplies();
      }
      return true;
    });
  }

  private <T> T betweenReplies(Supplier<T> work) {
    replyLock.lock();
    try {
      return work.get();
    } finally {
      replyLock.unlock();
    }
  }

  private void pause(long nanos) {
    if (nanos > 0) {
      clock.pause(Duration.ofNanos(nanos));
    }
  }

  /** The lifetimes that one reply gives to the kernel. */
  public final class Reply {
    private final boolean givesLifetimes;
    private final List<Item> given = new ArrayList<>();

    private Reply(boolean givesLifetimes) {
      this.givesLifetimes = givesLifetimes;
    }

    public boolean couldGrant(long inode) {
      return givesLifetimes && cache.attributes(inode).isPresent();
    }

    public Optional<Attributes> attributes(long inode) {
      if (!couldGrant(inode)) {
        return Optional.empty();
      }
      // Before the attributes are read, so that a concurrent change by this mount invalidates them.
      lifetimes.start(List.of(Item.of(inode)));
      given.add(Item.of(inode));
      return cache.attributes(inode);
    }

    /**
     * @param target gives the attributes of a present name, if those may be cached
     */
    public Optional<Attributes> name(
        long parent, ByteString name, Function<Long, Optional<Attributes>> target) {
      Item item = new Item(parent, name);
      if (!givesLifetimes || lifetimes.isBeingRenamed(item)) {
        return Optional.empty();
      }
      Optional<Attributes> found =
          cache
              .find(parent, name)
              .flatMap(inode ->
                  inode == 0 ? Optional.of(Attributes.getDefaultInstance()) : target.apply(inode));
      found.ifPresent(_ -> given.addAll(List.of(item, Item.anyNameIn(parent))));
      return found;
    }
  }
}

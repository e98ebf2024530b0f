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
 * Keeps the caches of one mount and of its kernel within the mount's leases. Requests to the
 * metaserver pass through {@link #call}, the metaserver's notices through {@link #obey}, and
 * replies that give attributes to the kernel through {@link #tryReply}. The package's comment
 * defines lease, term, watch and notice.
 *
 * <p>A <em>lifetime</em> is the time for which a reply lets the kernel cache a name or attributes;
 * this class deals only with lifetimes under leases. The host can invalidate the kernel's
 * attributes, but never its names, because that call can block a killed host for ever (F11). A
 * cached name can therefore only expire. So a name gets a lifetime only if its lease lasts longer,
 * and the mount agrees to a change of the name only after the lifetime has ended (F37).
 *
 * <p>A host that is paused while it replies can still deliver a lifetime that outlasts the lease.
 * After such a <em>late reply</em>, the kernel gets no attributes until that lifetime has ended
 * (F38). The kernel checks a directory's permissions before it uses a cached name there, and the
 * directory's attributes have expired by then, so the late name is never used.
 *
 * <p>Replies to the kernel are thus in one of three states:
 *
 * <pre>
 *   with lifetimes      the normal state
 *   without lifetimes   there is no term, the term is close to its expiry, or a notice has
 *                       recently had to wait for the kernel
 *   withheld            after a late reply, or after a restart of the volume host
 * </pre>
 *
 * <p>Safe for several threads.
 */
public final class MountLeases {
  /**
   * How long the kernel gets no lifetimes after a notice has had to wait. Otherwise a program that
   * changes many directories from another node would wait once for each directory.
   */
  private static final Duration NO_LIFETIMES_AFTER_A_WAIT = Duration.ofSeconds(5);

  private static final long COUNTED_LIFETIME_NANOS = KernelLifetimes.COUNTED_LIFETIME.toNanos();
  private static final long MARGIN_NANOS = KernelLifetimes.MARGIN.toNanos();

  /** The mount's clock. Its waits fail when the mount ends. */
  private final Lifetime clock;

  /** What the mount itself has cached under its leases. */
  private final LeaseCache cache;

  /** What the kernel has cached under those leases, and until when. */
  private final KernelLifetimes lifetimes;

  /**
   * Held while a reply with attributes is built and sent. A thread that holds this lock knows every
   * lifetime that the kernel has received.
   */
  private final ReentrantLock replyLock = new ReentrantLock();

  /** Drops an inode's attributes from the kernel. Returns false if the kernel lacks the inode. */
  private volatile LongPredicate invalidateAttributes = _ -> true;

  /** Until this time, replies with attributes are withheld. */
  private volatile long noRepliesUntilNanos;

  /** Until this time, replies give no lifetimes under leases. */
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

  /** Sets the function that invalidates an inode's attributes in the kernel. */
  public void attach(LongPredicate invalidate) {
    invalidateAttributes = invalidate;
  }

  /**
   * Whether the inode's leased attributes, or a name that leads to the inode, may still be in the
   * kernel. The kernel can then reach the inode without a lookup, so it must get only current
   * attributes.
   */
  public boolean hasLifetime(long inode) {
    return lifetimes.nanosLeft(Item.of(inode)) > 0;
  }

  /**
   * Sends a request within the present term, and caches what the reply leases. The kernel keeps a
   * name's lifetime across a rename, so a rename also tells the metaserver how much of the lifetime
   * is left.
   */
  public FileReply call(FileRequest.Builder request, Function<FileRequest, FileReply> send) {
    // A watch names its own term, or none to begin a term.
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
        // A request with a slot is a change. It may have been applied, so any lease may be stale.
        cache.end(request.getLeaseTerm());
      }
      throw e;
    }
    cache.learn(request, reply);
    // Two kinds of change need no invalidation. Writes concern a file with pending data, which
    // has no leased attributes in the kernel. Access times are shown before they are sent.
    if (request.hasSlot()
        && !request.hasNoteAccesses()
        && !request.hasCommit()
        && !request.hasAppend()
        && !request.hasBatch()) {
      applyOwnChange(request, reply.getLeases());
    }
    return reply;
  }

  /** Brings the kernel's cache up to date after a change by this mount, which gets no notice. */
  private void applyOwnChange(FileRequest request, LeaseUpdate update) {
    update.getInodesList().forEach(inode -> invalidate(inode.getInode()));
    update.getEndedList().forEach(this::invalidate);
    if (!request.hasRename()) {
      // A name that the kernel has just created or removed loses any earlier lifetime.
      update
          .getNamesList()
          .forEach(name -> lifetimes.end(new Item(name.getParent(), name.getName())));
    }
  }

  /**
   * Invalidates the inode's attributes in the kernel, if they have a lifetime. Returns false if the
   * kernel does not know the inode yet, but may be about to cache it from a reply that was sent
   * within the last {@link KernelLifetimes#MARGIN}.
   */
  private boolean invalidate(long inode) {
    long left = lifetimes.nanosLeft(Item.of(inode));
    return left == 0
        || invalidateAttributes.test(inode)
        || left < COUNTED_LIFETIME_NANOS - MARGIN_NANOS;
  }

  /**
   * Acts on notices, and returns when the mount can agree to them. It drops the recalled leases,
   * invalidates their attributes in the kernel, and waits until the changing names have expired
   * there. An inode that the kernel does not know yet is invalidated again after the wait (F39).
   *
   * <p>This method never waits for a request to the metaserver, so a mount's own calls cannot hold
   * up another mount's change (F40).
   *
   * @param isOpen whether a program has the inode open on this mount
   */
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
      // An invalidation makes the kernel discard a running GETATTR, which a seek in an open file
      // may depend on. A new access time is not worth that.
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
   * Returns the item whose lifetime must end before the mount agrees to the notice. That is the
   * changing name or, for a change of ACLs, the inode itself: until the change applies, the kernel
   * may fetch the old ACL again, and keep it for the inode's lifetime.
   */
  private static Item awaitedBy(Notice notice) {
    return notice.getName().equals(PosixAcl.NAME_IN_NOTICES)
        ? Item.of(notice.getInode())
        : new Item(notice.getInode(), notice.getName());
  }

  /** Returns the time until everything that the kernel has cached under leases has expired. */
  long kernelNanosLeft() {
    return betweenReplies(
        () -> Math.max(lifetimes.nanosLeft(), noRepliesUntilNanos - clock.nanoTime()));
  }

  /** Waits until the names that the kernel now has in the directory have expired. */
  public void awaitNames(long directory) {
    pause(betweenReplies(() -> lifetimes.nanosLeft(Item.anyNameIn(directory))));
  }

  /** Waits until everything that the kernel now has under leases has expired. */
  void awaitNames() {
    pause(kernelNanosLeft());
  }

  /**
   * If the mount has no term, waits until the kernel's names have expired. Call this after a file
   * lock is granted, because the new holder must see all earlier changes (F22). The grant's reply
   * shows whether the term has ended, even if this node's clock was suspended meanwhile.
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

  /** Withholds replies with attributes until a lifetime that starts now would have ended. */
  void withholdReplies() {
    noRepliesUntilNanos = clock.nanoTime() + COUNTED_LIFETIME_NANOS;
  }

  /**
   * Runs {@code send}, which builds one reply and writes it to the kernel, and records the
   * lifetimes that the reply gives. Returns false, and runs nothing, while replies are withheld.
   */
  public boolean tryReply(Consumer<Reply> send) {
    return betweenReplies(() -> {
      long now = clock.nanoTime();
      if (now - noRepliesUntilNanos < 0) {
        return false;
      }
      // How long the sending may take before a new lifetime would outlast the leases.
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

  /** Runs the work while no reply with attributes is being built or sent. */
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

  /** One reply to the kernel while it is built. Collects the lifetimes that the reply gives. */
  public final class Reply {
    private final boolean givesLifetimes;
    private final List<Item> given = new ArrayList<>();

    private Reply(boolean givesLifetimes) {
      this.givesLifetimes = givesLifetimes;
    }

    /** Whether this reply may give the inode's attributes a lifetime. Records nothing. */
    public boolean couldGrant(long inode) {
      return givesLifetimes && cache.attributes(inode).isPresent();
    }

    /** Returns the inode's leased attributes and records their lifetime, if they may have one. */
    public Optional<Attributes> attributes(long inode) {
      if (!couldGrant(inode)) {
        return Optional.empty();
      }
      // The lifetime starts before the attributes are read, so that a concurrent change by this
      // mount invalidates them.
      lifetimes.start(List.of(Item.of(inode)));
      given.add(Item.of(inode));
      return cache.attributes(inode);
    }

    /**
     * Returns the attributes behind a leased name and records the name's lifetime, if it may have
     * one. An absent name has attributes with inode 0.
     *
     * @param target returns the attributes of a present name's inode, if the kernel may cache them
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

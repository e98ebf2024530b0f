package io.kurve.blockdev.fuse;

import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.function.LongConsumer;

/**
 * The inodes whose attributes the kernel may have cached without a lease. The metaserver does not
 * tell this mount when such attributes change.
 *
 * <p>A program that gets a file lock must see what the previous holder did to any open file or
 * directory (rule F22). So each grant of a lock invalidates all these attributes, and attributes
 * that were fetched before the grant must not be cached after it.
 *
 * <p>Safe for several threads.
 */
final class KernelAttributes {
  /** Bounds the work after a lock's grant. Beyond it, the oldest inode is invalidated at once. */
  static final int MAX_INODES = 1024;

  /** Drops one inode's attributes from the kernel. */
  private final LongConsumer invalidate;

  /** The kernel's node ids of the inodes, with the least recently admitted first. */
  private final SequencedSet<Long> cached;

  /** How many file locks this mount has been granted. */
  private long lockGrants;

  /**
   * @param inherited the inodes whose attributes the previous volume host may have given to the
   *     kernel
   */
  KernelAttributes(Collection<Long> inherited, LongConsumer invalidate) {
    this.cached = new LinkedHashSet<>(inherited);
    this.invalidate = invalidate;
  }

  /** Returns the ticket for {@link #admit}. Take it before the attributes are fetched. */
  synchronized long ticket() {
    return lockGrants;
  }

  /**
   * Records that the kernel will cache the inode's attributes. Returns false instead if a lock was
   * granted since the ticket was taken, because the attributes may then be too old to cache.
   */
  synchronized boolean admit(long inode, long ticket) {
    if (ticket != lockGrants) {
      return false;
    }
    cached.addLast(inode);
    if (cached.size() > MAX_INODES) {
      invalidate.accept(cached.removeFirst());
    }
    return true;
  }

  /** Invalidates the inode's attributes, if the kernel may have them without a lease. */
  synchronized void invalidate(long inode) {
    if (cached.remove(inode)) {
      invalidate.accept(inode);
    }
  }

  synchronized void lockGranted() {
    lockGrants++;
    cached.forEach(invalidate::accept);
    cached.clear();
  }
}

package io.kurve.blockdev.fuse;

import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.function.LongConsumer;

/**
 * The inodes whose attributes the kernel may have cached without a lease. A lock's grant
 * invalidates them all, so the new holder sees what the previous one did to any open file or
 * directory (rule F22).
 */
final class KernelAttributes {
  /** Bounds the work of a grant. An inode that drops out is invalidated at once. */
  static final int MAX_INODES = 1024;

  private final LongConsumer invalidate;
  private final SequencedSet<Long> cached;
  private long lockGrants;

  /**
   * @param inherited the inodes whose attributes a predecessor may have given to the kernel
   */
  KernelAttributes(Collection<Long> inherited, LongConsumer invalidate) {
    this.cached = new LinkedHashSet<>(inherited);
    this.invalidate = invalidate;
  }

  /** Drawn before attributes are fetched. */
  synchronized long ticket() {
    return lockGrants;
  }

  /** Returns false if the kernel must not cache the attributes, as they may predate a grant. */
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

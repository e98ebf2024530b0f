package io.kurve.fsclient.lease;

import com.google.protobuf.ByteString;
import io.kurve.fsclient.KernelCache;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.function.LongSupplier;

/**
 * Records until when the kernel may use each name and each inode's attributes that it has received
 * under a lease. The host cannot take a name back from the kernel, so {@link MountLeases} waits for
 * these times before it agrees to a change.
 *
 * <p>Safe for several threads. No method waits for a server.
 */
final class KernelLifetimes {
  /**
   * The allowance for a lifetime that starts late. The kernel starts a lifetime only when the
   * calling program's thread next runs, not when the host sends the reply.
   */
  static final Duration MARGIN = Duration.ofMillis(250);

  /** How long after a reply the host assumes that the kernel still uses the reply. */
  static final Duration COUNTED_LIFETIME = KernelCache.LIFETIME.plus(MARGIN);

  /** Something that has a lifetime. Usually it is a name in the directory {@code inode}. */
  record Item(long inode, ByteString name) {
    /** Stands for the inode's attributes, and for all names that lead to the inode. */
    static Item of(long inode) {
      return new Item(inode, ByteString.EMPTY);
    }

    /** Stands for whichever name in the directory expires last. */
    static Item anyNameIn(long directory) {
      return new Item(directory, DirectoryNames.DOT);
    }
  }

  private final LongSupplier nanoTime;

  /** When each lifetime ends, in the order in which the lifetimes started. */
  private final SequencedMap<Item, Long> endNanos = new LinkedHashMap<>();

  /** The old and new names of this mount's renames in progress. */
  private final List<Item> renaming = new ArrayList<>();

  /** When the most recently started lifetime ends. */
  private long lastEndNanos;

  KernelLifetimes(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.lastEndNanos = nanoTime.getAsLong();
  }

  /** Starts or restarts the items' lifetimes, and forgets expired ones. */
  synchronized void start(Collection<Item> items) {
    long now = nanoTime.getAsLong();
    while (!endNanos.isEmpty() && now - endNanos.firstEntry().getValue() >= 0) {
      endNanos.pollFirstEntry();
    }
    for (Item item : items) {
      lastEndNanos = now + COUNTED_LIFETIME.toNanos();
      endNanos.putLast(item, lastEndNanos);
    }
  }

  synchronized void end(Item item) {
    endNanos.remove(item);
  }

  synchronized long nanosLeft(Item item) {
    Long end = endNanos.get(item);
    return end == null ? 0 : Math.max(0, end - nanoTime.getAsLong());
  }

  /** Returns the time until all lifetimes have ended. */
  synchronized long nanosLeft() {
    return Math.max(0, lastEndNanos - nanoTime.getAsLong());
  }

  /**
   * Passes the rest of the old name's lifetime to the new name, as the kernel will, and returns
   * that rest in nanoseconds. An exchange passes the longer of both names' lifetimes. Neither name
   * gets a new lifetime until {@link #endRename}.
   */
  synchronized long beginRename(Item from, Item to, boolean exchanges) {
    renaming.addAll(List.of(from, to));
    long moved = Math.max(nanosLeft(from), exchanges ? nanosLeft(to) : 0);
    for (Item item : List.of(from, to, Item.anyNameIn(from.inode()), Item.anyNameIn(to.inode()))) {
      if (nanosLeft(item) < moved) {
        endNanos.putLast(item, nanoTime.getAsLong() + moved);
      }
    }
    return moved;
  }

  synchronized void endRename(Item from, Item to) {
    renaming.remove(from);
    renaming.remove(to);
  }

  synchronized boolean isBeingRenamed(Item name) {
    return renaming.contains(name);
  }
}

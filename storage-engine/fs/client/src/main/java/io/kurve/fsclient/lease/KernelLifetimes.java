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

/** When the names and attributes expire that the kernel has got under leases. No call waits. */
final class KernelLifetimes {
  /** The kernel starts a lifetime only when the calling program's thread next runs. */
  static final Duration MARGIN = Duration.ofMillis(250);

  static final Duration COUNTED_LIFETIME = KernelCache.LIFETIME.plus(MARGIN);

  /** A name in a directory. The empty name stands for an inode's attributes and its own names. */
  record Item(long inode, ByteString name) {
    static Item of(long inode) {
      return new Item(inode, ByteString.EMPTY);
    }

    static Item anyNameIn(long directory) {
      return new Item(directory, DirectoryNames.DOT);
    }
  }

  private final LongSupplier nanoTime;
  // In the order of their starts.
  private final SequencedMap<Item, Long> endNanos = new LinkedHashMap<>();
  private final List<Item> renaming = new ArrayList<>();
  private long lastEndNanos;

  KernelLifetimes(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.lastEndNanos = nanoTime.getAsLong();
  }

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

  /** Of the last lifetime. */
  synchronized long nanosLeft() {
    return Math.max(0, lastEndNanos - nanoTime.getAsLong());
  }

  /**
   * Returns the nanoseconds of lifetime that move. The names get no new one until the rename ends.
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

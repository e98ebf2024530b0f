package io.kurve.fsclient.read;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The small files of the latest listings, in their order. Programs such as tar, cp and grep read
 * files in that order, so a run of reads predicts the next files.
 */
final class ListingOrder {
  private static final int MAX_FILES = 16_384;
  static final int MAX_AHEAD = 32;
  private static final int MIN_RUN = 2;
  private static final int AHEAD_FOR_EACH_READ = 8;

  /** A listed file. */
  static final class Listed {
    final long inode;
    final int bytes;
    private final int slot;
    // How many files directly before this one were read in order.
    private int run;
    private boolean taken;

    private Listed(long inode, int bytes, int slot) {
      this.inode = inode;
      this.bytes = bytes;
      this.slot = slot;
    }
  }

  private final List<Listed> ring = new ArrayList<>();
  private final Map<Long, Listed> byInode = new HashMap<>();
  private int nextSlot;

  synchronized void add(long inode, int bytes) {
    Listed file = new Listed(inode, bytes, nextSlot);
    if (nextSlot == ring.size()) {
      ring.add(file);
    } else {
      Listed oldest = ring.set(nextSlot, file);
      byInode.remove(oldest.inode, oldest);
    }
    byInode.put(inode, file);
    nextSlot = (nextSlot + 1) % MAX_FILES;
  }

  /** Notes a read, and returns the files to fetch ahead. Each file is returned once. */
  synchronized List<Listed> read(long inode) {
    Listed file = byInode.remove(inode);
    if (file == null) {
      return List.of();
    }
    file.taken = true;
    int run = Math.min(file.run + 1, MAX_AHEAD);
    Listed next = after(file);
    if (next != null) {
      next.run = run;
    }
    int window = run < MIN_RUN ? 0 : Math.min(run * AHEAD_FOR_EACH_READ, MAX_AHEAD);
    List<Listed> ahead = new ArrayList<>();
    for (int i = 0; i < window && next != null; i++, next = after(next)) {
      if (!next.taken) {
        next.taken = true;
        ahead.add(next);
      }
    }
    return List.copyOf(ahead);
  }

  private @Nullable Listed after(Listed file) {
    int slot = (file.slot + 1) % MAX_FILES;
    return slot == nextSlot ? null : ring.get(slot);
  }
}

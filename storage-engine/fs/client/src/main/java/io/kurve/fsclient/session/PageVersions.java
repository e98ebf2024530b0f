package io.kurve.fsclient.session;

/**
 * For closed files that the kernel has not forgotten: the data version of its cached pages. A hash
 * table with linear probing, of 16 bytes a slot. A missing entry only costs the file its pages.
 */
final class PageVersions {
  private static final int MIN_SLOTS = 16;
  private static final int MAX_SLOTS = 1 << 20;
  private static final long FREE = 0;

  private long[] inodes = new long[MIN_SLOTS];
  private long[] versions = new long[MIN_SLOTS];
  private int count;

  void put(long inode, long version) {
    if (isFull() && inodes.length < MAX_SLOTS) {
      resize(2 * inodes.length);
    }
    int slot = find(inode);
    if (inodes[slot] == FREE) {
      if (isFull()) {
        return;
      }
      count++;
    }
    inodes[slot] = inode;
    versions[slot] = version;
  }

  /** Returns {@link FileState#NO_VERSION} for an unknown inode. */
  long remove(long inode) {
    int hole = find(inode);
    if (inodes[hole] == FREE) {
      return FileState.NO_VERSION;
    }
    long version = versions[hole];
    inodes[hole] = FREE;
    count--;
    // The entries behind the hole are placed again, or a search would stop before them.
    for (int slot = next(hole); inodes[slot] != FREE; slot = next(slot)) {
      long moved = inodes[slot];
      inodes[slot] = FREE;
      place(moved, versions[slot]);
    }
    if (inodes.length > MIN_SLOTS && count < inodes.length / 8) {
      resize(inodes.length / 2);
    }
    return version;
  }

  private boolean isFull() {
    return count >= inodes.length / 4 * 3;
  }

  private void resize(int slots) {
    long[] oldInodes = inodes;
    long[] oldVersions = versions;
    inodes = new long[slots];
    versions = new long[slots];
    for (int slot = 0; slot < oldInodes.length; slot++) {
      if (oldInodes[slot] != FREE) {
        place(oldInodes[slot], oldVersions[slot]);
      }
    }
  }

  private void place(long inode, long version) {
    int slot = find(inode);
    inodes[slot] = inode;
    versions[slot] = version;
  }

  /** The inode's slot, or the free slot where it belongs. */
  private int find(long inode) {
    int slot = (int) ((inode * 0x9E3779B97F4A7C15L) >>> 40) & (inodes.length - 1);
    while (inodes[slot] != FREE && inodes[slot] != inode) {
      slot = next(slot);
    }
    return slot;
  }

  private int next(int slot) {
    return (slot + 1) & (inodes.length - 1);
  }
}

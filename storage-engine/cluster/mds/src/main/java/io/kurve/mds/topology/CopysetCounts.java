package io.kurve.mds.topology;

/** How many copysets a pool gets, and how many replicas a disk takes. */
public final class CopysetCounts {
  /** The number of copysets in a new pool. */
  public static final int INITIAL = 16;

  /**
   * Growth and balancing give a disk no more. Each replica costs idle CPU, a record in every WAL
   * segment, and its grants in the control area.
   */
  public static final int USUAL_PER_DISK = 100;

  /** The limit for copysets that are created so that free space stays usable. */
  public static final int MOST_PER_DISK = 200;

  private static final int SMALL_POOL_DISKS = 7;

  /** With three replicas, each disk of a large pool has this many. */
  private static final int LARGE_POOL_DISKS = 30;

  private CopysetCounts() {}

  /**
   * Every disk has a replica, and beyond a small pool about as many replicas as there are disks, up
   * to 30. A number that the user chose holds until the pool outgrows its founding disks.
   *
   * @param foundingDisks how many disks the initial number was chosen for
   */
  static int wanted(int initial, int foundingDisks, int disks, int replicas) {
    if (initial != INITIAL && disks <= foundingDisks) {
      return initial;
    }
    int least = Math.max(initial, Math.ceilDiv(disks, replicas));
    return disks <= SMALL_POOL_DISKS
        ? least
        : Math.max(least, disks * Math.min(disks, LARGE_POOL_DISKS) / 3);
  }
}

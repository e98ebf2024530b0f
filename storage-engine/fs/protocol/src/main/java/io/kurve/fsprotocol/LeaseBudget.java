package io.kurve.fsprotocol;

/**
 * Bounds the leases of one process. A holder may exceed an equal share until the budget is used up.
 * Safe for several threads.
 */
public final class LeaseBudget {
  public static final int MAX_LEASES_OF_A_MOUNT = 65_536;

  private final long capacity;
  private long used;
  private int shares;

  public LeaseBudget(long capacity) {
    this.capacity = capacity;
  }

  public synchronized Share newShare() {
    shares++;
    return new Share();
  }

  /** One holder's part of the budget. */
  public final class Share {
    private int held;

    private Share() {}

    /** Notes how many leases the holder has, and returns how many it may have. */
    public int limit(int leases) {
      synchronized (LeaseBudget.this) {
        used += leases - held;
        held = leases;
        long unusedByOthers = capacity - (used - held);
        return (int) Math.min(MAX_LEASES_OF_A_MOUNT, Math.max(capacity / shares, unusedByOthers));
      }
    }

    /** Must be the last call. */
    public void close() {
      synchronized (LeaseBudget.this) {
        used -= held;
        shares--;
      }
    }
  }
}

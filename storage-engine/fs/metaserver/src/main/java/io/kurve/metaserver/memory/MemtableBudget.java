package io.kurve.metaserver.memory;

/**
 * The heap for the memtables of all stores. Below the budget, a store may take any amount. Above
 * it, a store with more than an equal share starts a checkpoint, and above twice the budget that
 * store's writes wait. Safe for use by several threads.
 */
public final class MemtableBudget {
  private final long budgetBytes;
  private long usedBytes;
  private int accountsInUse;

  public MemtableBudget(long budgetBytes) {
    this.budgetBytes = budgetBytes;
  }

  public synchronized long usedBytes() {
    return usedBytes;
  }

  public Account newAccount() {
    return new Account();
  }

  /** One store's part. */
  public final class Account {
    private long bytes;

    private Account() {}

    public void set(long newBytes) {
      synchronized (MemtableBudget.this) {
        usedBytes += newBytes - bytes;
        accountsInUse += Long.signum(newBytes) - Long.signum(bytes);
        bytes = newBytes;
      }
    }

    public boolean needsCheckpoint() {
      synchronized (MemtableBudget.this) {
        return usedBytes > budgetBytes && bytes * accountsInUse > budgetBytes;
      }
    }

    public boolean acceptsWrites() {
      return usedBytes() <= 2 * budgetBytes || !needsCheckpoint();
    }
  }
}

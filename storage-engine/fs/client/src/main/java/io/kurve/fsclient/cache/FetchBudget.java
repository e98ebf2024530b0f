package io.kurve.fsclient.cache;

import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;

/**
 * Bounds the heap that a host's fetches ahead take while they run. A mount holds at most twice what
 * it leaves free, so one whose store stalls does not stop the others.
 */
public final class FetchBudget {
  /** A metaserver refuses a file system's further reads as overload. */
  private static final long MAX_MOUNT_BYTES = 8L * BLOCK_BYTES;

  private long freeBytes;

  public FetchBudget(long heapBytes) {
    this.freeBytes = Math.clamp(heapBytes / 8, 2L * BLOCK_BYTES, 4 * MAX_MOUNT_BYTES);
  }

  public Share newShare() {
    return new Share();
  }

  /** One mount's part. */
  public final class Share {
    private long heldBytes;

    private Share() {}

    public boolean tryTake(long bytes) {
      synchronized (FetchBudget.this) {
        if (heldBytes + bytes > MAX_MOUNT_BYTES || heldBytes > 2 * (freeBytes - bytes)) {
          return false;
        }
        heldBytes += bytes;
        freeBytes -= bytes;
        return true;
      }
    }

    public void giveBack(long bytes) {
      synchronized (FetchBudget.this) {
        heldBytes -= bytes;
        freeBytes += bytes;
      }
    }
  }
}

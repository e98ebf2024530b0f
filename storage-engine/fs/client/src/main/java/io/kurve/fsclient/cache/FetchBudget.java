package io.kurve.fsclient.cache;

import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;

/**
 * Bounds the heap that a host's fetches ahead take while they run. A mount holds at most twice what
 * it leaves free, so one whose store stalls does not stop the others.
 */
public final class FetchBudget {
  /** A metaserver refuses a file system's further reads as overload. */
  private static final long MAX_VOLUME_MOUNT_BYTES = 8L * BLOCK_BYTES;

  private static final long MAX_BUCKET_MOUNT_BYTES = 16L * BLOCK_BYTES;
  private static final long MAX_HOST_BYTES = 32L * BLOCK_BYTES;

  private long freeBytes;

  public FetchBudget(long heapBytes) {
    this.freeBytes = Math.clamp(heapBytes / 8, 2L * BLOCK_BYTES, MAX_HOST_BYTES);
  }

  public Share newShare(boolean hasBucket) {
    return new Share(hasBucket ? MAX_BUCKET_MOUNT_BYTES : MAX_VOLUME_MOUNT_BYTES);
  }

  /** One mount's part. */
  public final class Share {
    private final long maxBytes;
    private long heldBytes;

    private Share(long maxBytes) {
      this.maxBytes = maxBytes;
    }

    public boolean tryTake(long bytes) {
      synchronized (FetchBudget.this) {
        if (heldBytes + bytes > maxBytes || heldBytes > 2 * (freeBytes - bytes)) {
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

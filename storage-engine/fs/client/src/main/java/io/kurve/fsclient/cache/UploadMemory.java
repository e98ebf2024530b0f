package io.kurve.fsclient.cache;

import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;

import java.util.concurrent.atomic.AtomicLong;

/**
 * One mount's part in the heap that a host spends on uploads, which is at most half. A mount may
 * always have one block under way, so stalled mounts slow the others down but never stop them.
 */
public final class UploadMemory {
  private static final long MIN_HOST_BYTES = 64 << 20;
  private static final long MAX_HOST_BYTES = 256 << 20;

  private final AtomicLong hostBytes;
  private final long hostLimitBytes;
  private final int copies;

  // Guarded by the ledger.
  private long ownBytes;

  /**
   * @param hostBytes shared by all mounts of the host
   * @param encrypts whether an upload holds an encrypted copy beside its content
   */
  public UploadMemory(AtomicLong hostBytes, long heapBytes, boolean encrypts) {
    this.hostLimitBytes = Math.clamp(heapBytes / 4, MIN_HOST_BYTES, MAX_HOST_BYTES);
    this.copies = encrypts ? 2 : 1;
    this.hostBytes = hostBytes;
  }

  public boolean hasSpaceFor(int bytes) {
    long wanted = ownBytes + bytes;
    return wanted <= BLOCK_BYTES
        || (copies * wanted <= hostLimitBytes / 2
            && hostBytes.get() + (long) copies * bytes <= hostLimitBytes);
  }

  public void add(long bytes) {
    ownBytes += bytes;
    hostBytes.addAndGet(copies * bytes);
  }

  public void releaseAll() {
    add(-ownBytes);
  }
}

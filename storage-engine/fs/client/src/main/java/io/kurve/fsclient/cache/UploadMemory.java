package io.kurve.fsclient.cache;

import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;

import java.util.concurrent.atomic.AtomicLong;

/**
 * One mount's part in the heap that a host spends on uploads. A mount may always have one block
 * under way, so stalled mounts slow the others down but never stop them.
 */
public final class UploadMemory {
  private static final int HOST_BYTES = 64 << 20;

  private final AtomicLong hostBytes;

  // Guarded by the ledger.
  private long ownBytes;

  /**
   * @param hostBytes shared by all mounts of the host
   */
  public UploadMemory(AtomicLong hostBytes) {
    this.hostBytes = hostBytes;
  }

  public boolean hasSpaceFor(int bytes) {
    return ownBytes + bytes <= BLOCK_BYTES || hostBytes.get() + bytes <= HOST_BYTES;
  }

  public void add(long bytes) {
    ownBytes += bytes;
    hostBytes.addAndGet(bytes);
  }

  public void releaseAll() {
    add(-ownBytes);
  }
}

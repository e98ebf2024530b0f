package io.kurve.fsclient;

import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;

/**
 * The cache's disk at one moment.
 *
 * @param marginBytes what the cache leaves free
 * @param marginPercent 0 if the margin is a fixed size
 */
public record DiskSpace(long availableBytes, long marginBytes, int marginPercent) {
  /** Negative within the margin. */
  public long spareBytes() {
    return availableBytes - marginBytes;
  }

  public boolean isFull() {
    return availableBytes < BLOCK_BYTES;
  }
}

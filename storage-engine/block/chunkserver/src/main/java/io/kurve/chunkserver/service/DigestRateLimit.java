package io.kurve.chunkserver.service;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Limits how fast the installs of one disk compare blocks. A comparison reads the blocks here and
 * at the source, so the limit protects the clients of both disks.
 */
final class DigestRateLimit {
  static final long BYTES_PER_SECOND = 256L << 20;

  private final ServicePools pools;
  private long freeAtNanos;

  DigestRateLimit(ServicePools pools) {
    this.pools = pools;
    this.freeAtNanos = pools.nanoTime().getAsLong();
  }

  /** Blocks until so many bytes may be read. Time that was not used is not saved up. */
  void await(long bytes) throws InterruptedException {
    Duration wait = reserve(bytes);
    if (wait.isPositive()) {
      pools.waiting().await(new CompletableFuture<>(), wait);
    }
  }

  private synchronized Duration reserve(long bytes) {
    long now = pools.nanoTime().getAsLong();
    long waitNanos = Math.max(0, freeAtNanos - now);
    freeAtNanos = now + waitNanos + bytes * Duration.ofSeconds(1).toNanos() / BYTES_PER_SECOND;
    return Duration.ofNanos(waitNanos);
  }
}

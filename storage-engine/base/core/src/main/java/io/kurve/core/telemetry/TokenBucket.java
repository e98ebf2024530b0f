package io.kurve.core.telemetry;

import java.time.Duration;

/** Allows a burst of events, and then one per interval. Thread-safe. */
public final class TokenBucket {
  private final long intervalNanos;
  private final long capacityNanos;

  private boolean used;
  private long fullAtNanos;
  private long refused;

  public TokenBucket(int burst, Duration interval) {
    this.intervalNanos = interval.toNanos();
    this.capacityNanos = burst * intervalNanos;
  }

  public synchronized boolean tryTake(long nowNanos) {
    long missingNanos = isFull(nowNanos) ? 0 : fullAtNanos - nowNanos;
    if (missingNanos + intervalNanos > capacityNanos) {
      refused++;
      return false;
    }
    used = true;
    fullAtNanos = nowNanos + missingNanos + intervalNanos;
    return true;
  }

  public synchronized boolean isFull(long nowNanos) {
    return !used || fullAtNanos - nowNanos <= 0;
  }

  /** How many events were refused since the previous call. */
  public synchronized long drainRefused() {
    long count = refused;
    refused = 0;
    return count;
  }
}

package io.kurve.client.volume;

import java.time.Duration;

/**
 * Keeps reads from a local disk that has failed them. The pause ends when the disk's server answers
 * a probe. A server with a hung disk does that too, so repeated stalls make the pause longer.
 */
final class LocalDiskPause {
  private static final long MIN_NANOS = Duration.ofSeconds(5).toNanos();
  private static final long MAX_NANOS = Duration.ofMinutes(5).toNanos();

  private boolean paused;
  private long lengthNanos = MIN_NANOS;
  private long probeAtNanos;
  private long resumedNanos;
  private boolean hasResumed;

  boolean isPaused() {
    return paused;
  }

  /** The server has refused at once, which has delayed no read. */
  void refused(long nowNanos) {
    begin(nowNanos, MIN_NANOS);
  }

  /** A read has waited in vain. */
  void stalled(long nowNanos) {
    boolean again = hasResumed && nowNanos - resumedNanos < lengthNanos;
    begin(nowNanos, again ? Math.min(2 * lengthNanos, MAX_NANOS) : MIN_NANOS);
  }

  /** True if the caller is to send a probe now. */
  boolean takeProbe(long nowNanos) {
    if (nowNanos - probeAtNanos < 0) {
      return false;
    }
    probeAtNanos = nowNanos + MIN_NANOS;
    return true;
  }

  void resume(long nowNanos) {
    paused = false;
    hasResumed = true;
    resumedNanos = nowNanos;
  }

  /** The other reads that were in flight fail too, and count as one. */
  private void begin(long nowNanos, long nanos) {
    if (!paused) {
      paused = true;
      lengthNanos = nanos;
      probeAtNanos = nowNanos + nanos;
    }
  }
}

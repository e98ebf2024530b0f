package io.kurve.chunkserver.rebuild;

import io.kurve.core.metadata.RebuildLimits;
import java.time.Duration;
import java.util.List;

/**
 * Chooses the rate of a disk's rebuild traffic, window by window. Not thread-safe.
 *
 * <pre>
 *   the window had                        the next window has
 *   no rebuild traffic, or was a pause    the same rate; the baseline learns from this window
 *   no client for 5 s                     no limit
 *   a baseline older than 10 s            a pause
 *   slowed clients                        half the rate, but at least the floor
 *   undisturbed clients                   an eighth more
 * </pre>
 *
 * The pauses keep the baseline true while the clients' load changes during a rebuild of hours.
 */
final class RebuildRate {
  static final long UNLIMITED = 1L << 40;

  /** Clients that are slow for another reason must not stop a rebuild. */
  static final long FLOOR = RebuildLimits.BYTES_PER_SECOND_UNDER_LOAD;

  private static final long START = 32L << 20;
  private static final long IDLE_NANOS = Duration.ofSeconds(5).toNanos();
  private static final long STALE_NANOS = Duration.ofSeconds(10).toNanos();

  private final List<LatencyWatch> watches;
  private long bytesPerSecond = START;
  private boolean paused;
  private long clientsNanos;
  private long trafficNanos;
  private long baselineNanos;

  RebuildRate(List<LatencyWatch> watches, long nowNanos) {
    this.watches = watches;
    this.clientsNanos = nowNanos - IDLE_NANOS;
    this.trafficNanos = nowNanos - STALE_NANOS;
    this.baselineNanos = nowNanos - STALE_NANOS;
  }

  long bytesPerSecond() {
    return bytesPerSecond;
  }

  /** Whether rebuild traffic waits for the end of the current window. */
  boolean isPaused() {
    return paused;
  }

  /**
   * @param bytes the rebuild traffic of the window
   */
  void endWindow(long startNanos, long nowNanos, long bytes) {
    boolean clients = watches.stream().anyMatch(LatencyWatch::isActive);
    if (clients) {
      clientsNanos = nowNanos;
    }
    if (paused || bytes == 0) {
      learn(nowNanos, clients);
    } else {
      trafficNanos = nowNanos;
      adjust(nowNanos, clients, Math.max(FLOOR, (long) (bytes * 1e9 / (nowNanos - startNanos))));
    }
    watches.forEach(LatencyWatch::startWindow);
  }

  private void learn(long nowNanos, boolean clients) {
    watches.forEach(LatencyWatch::learn);
    if (clients || paused) {
      baselineNanos = nowNanos;
    }
    if (nowNanos - trafficNanos >= STALE_NANOS) {
      bytesPerSecond = START;
    }
    paused = false;
  }

  private void adjust(long nowNanos, boolean clients, long achieved) {
    if (nowNanos - clientsNanos >= IDLE_NANOS) {
      bytesPerSecond = UNLIMITED;
    } else if (clients && nowNanos - baselineNanos >= STALE_NANOS) {
      paused = true;
    } else if (watches.stream().anyMatch(LatencyWatch::isSlowed)) {
      bytesPerSecond = Math.max(FLOOR, Math.min(bytesPerSecond, achieved) / 2);
    } else if (bytesPerSecond < 2 * achieved) {
      // A rate far above the traffic has not been tried, so it does not grow.
      bytesPerSecond += bytesPerSecond / 8;
    }
  }
}

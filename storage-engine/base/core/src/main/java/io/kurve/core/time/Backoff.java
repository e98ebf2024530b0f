package io.kurve.core.time;

import java.time.Duration;

/**
 * The delays between the attempts of one call. Each is drawn from the upper half of a ceiling,
 * which doubles up to a maximum. Not thread-safe.
 */
public final class Backoff {
  private final RandomSource random;
  private final long maxNanos;
  private final boolean inclusive;
  private long ceilingNanos;

  private Backoff(RandomSource random, Duration first, Duration max, boolean inclusive) {
    this.random = random;
    this.ceilingNanos = first.toNanos();
    this.maxNanos = max.toNanos();
    this.inclusive = inclusive;
  }

  /** A delay may equal the ceiling. */
  public static Backoff inclusive(RandomSource random, Duration first, Duration max) {
    return new Backoff(random, first, max, true);
  }

  /** Every delay is below the ceiling. */
  public static Backoff exclusive(RandomSource random, Duration first, Duration max) {
    return new Backoff(random, first, max, false);
  }

  public Duration next() {
    long half = ceilingNanos / 2;
    Duration delay = Duration.ofNanos(half + random.nextLong(inclusive ? half + 1 : half));
    ceilingNanos = Math.min(ceilingNanos * 2, maxNanos);
    return delay;
  }
}

package io.kurve.fsclient;

import io.kurve.core.time.RandomSource;
import io.kurve.core.time.SystemRandom;
import java.time.Duration;

/** The pauses between the attempts of one call: doubling up to a limit, with jitter. */
public final class Backoff {
  /** How long a call waits for a slice store that fails. */
  public static final Duration STORE_TIMEOUT = Duration.ofMinutes(5);

  private final RandomSource random = new SystemRandom();
  private final long longestNanos;
  private long nanos;

  private Backoff(Duration first, Duration longest) {
    this.nanos = first.toNanos();
    this.longestNanos = longest.toNanos();
  }

  public static Backoff afterFailure() {
    return new Backoff(Duration.ofMillis(50), Duration.ofSeconds(10));
  }

  public static Backoff whileBusy() {
    return new Backoff(Duration.ofMillis(2), Duration.ofMillis(250));
  }

  public Duration next() {
    Duration pause = Duration.ofNanos(nanos / 2 + random.nextLong(nanos / 2));
    nanos = Math.min(2 * nanos, longestNanos);
    return pause;
  }
}

package io.kurve.core.telemetry;

import java.time.Duration;
import java.util.Optional;

/** Limits the log lines about slow requests, which a slow disk would cause for every request. */
public final class SlowLines {
  private final TokenBucket bucket = new TokenBucket(10, Duration.ofSeconds(10));

  /** Empty if the line must be left out; otherwise the text to append to the line. */
  public Optional<String> admit(long nowNanos) {
    if (!bucket.tryTake(nowNanos)) {
      return Optional.empty();
    }
    long leftOut = bucket.drainRefused();
    return Optional.of(leftOut == 0 ? "" : "; " + leftOut + " more since the last such line");
  }
}

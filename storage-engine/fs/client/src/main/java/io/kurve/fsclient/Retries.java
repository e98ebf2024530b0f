package io.kurve.fsclient;

import io.kurve.core.time.Backoff;
import io.kurve.core.time.SystemRandom;
import java.time.Duration;

/** How often and how long a mount retries. */
public final class Retries {
  /** How long a call waits for a slice store that fails. */
  public static final Duration STORE_TIMEOUT = Duration.ofMinutes(5);

  private Retries() {}

  public static Backoff afterFailure() {
    return Backoff.exclusive(new SystemRandom(), Duration.ofMillis(50), Duration.ofSeconds(10));
  }

  public static Backoff whileBusy() {
    return Backoff.exclusive(new SystemRandom(), Duration.ofMillis(2), Duration.ofMillis(250));
  }
}

package io.kurve.core.metadata;

import java.time.Duration;
import java.time.Instant;

/** Tells a wrong date of a backup from an ordinary difference between two clocks (ADR 222). */
public final class BackupDates {
  /** As much as S3 lets a client's clock differ. */
  public static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(15);

  private BackupDates() {}

  public static boolean isInFuture(Instant date, Instant now) {
    return date.isAfter(now.plus(MAX_CLOCK_SKEW));
  }
}

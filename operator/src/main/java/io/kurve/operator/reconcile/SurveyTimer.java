package io.kurve.operator.reconcile;

import java.time.Duration;
import java.time.Instant;

/**
 * Spaces out work that reads something about every volume, so that its load does not grow with
 * their number: 10,000 volumes are read once in 100 s.
 */
public final class SurveyTimer {
  private static final Duration PAUSE_PER_VOLUME = Duration.ofMillis(10);

  private final Duration minPause;
  private Instant next = Instant.MIN;

  public SurveyTimer(Duration minPause) {
    this.minPause = minPause;
  }

  public boolean isDue(Instant now) {
    return !now.isBefore(next);
  }

  public void surveyed(Instant now, int volumes) {
    next = now.plus(minPause).plus(PAUSE_PER_VOLUME.multipliedBy(volumes));
  }
}

package io.kurve.mds.volume;

import java.time.Duration;
import java.time.Instant;

/**
 * A volume's stay in the recycle bin.
 *
 * @param deleted for display only
 * @param atMillis the time of deletion on the retention clock
 */
public record Binned(Instant deleted, long atMillis, Duration retention) {
  public long untilMillis() {
    return atMillis + retention.toMillis();
  }
}

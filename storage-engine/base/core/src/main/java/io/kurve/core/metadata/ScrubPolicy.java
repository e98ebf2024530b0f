package io.kurve.core.metadata;

import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.TimeSpan;
import java.time.Duration;
import java.util.Optional;

/**
 * How often and how fast each disk is scrubbed.
 *
 * @param interval from the start of one pass over a disk to the start of the next; zero: only
 *     passes that someone requests run
 * @param bytesPerSecond the most that the scrub reads from one disk
 */
public record ScrubPolicy(Duration interval, long bytesPerSecond) {
  public static final Duration MIN_INTERVAL = Duration.ofMinutes(1);
  public static final Duration MAX_INTERVAL = Duration.ofDays(365);
  public static final long MIN_BYTES_PER_SECOND = 1L << 20;
  public static final long MAX_BYTES_PER_SECOND = 16L << 30;

  /** This rate reads a full disk of 16 TB in less than six days. */
  public static final ScrubPolicy STANDARD = new ScrubPolicy(Duration.ofDays(7), 32L << 20);

  /**
   * @throws IllegalArgumentException with the accepted range
   */
  public ScrubPolicy {
    checkInterval(interval);
    checkRate(bytesPerSecond);
  }

  /**
   * A value that is empty stays as it is. The constructor throws IllegalArgumentException with the
   * accepted range.
   */
  public record Change(Optional<Duration> interval, Optional<Long> bytesPerSecond) {
    public Change {
      interval.ifPresent(ScrubPolicy::checkInterval);
      bytesPerSecond.ifPresent(ScrubPolicy::checkRate);
    }

    public ScrubPolicy of(ScrubPolicy before) {
      return new ScrubPolicy(
          interval.orElse(before.interval()), bytesPerSecond.orElse(before.bytesPerSecond()));
    }
  }

  private static void checkInterval(Duration interval) {
    if (!interval.isZero()
        && (interval.compareTo(MIN_INTERVAL) < 0 || interval.compareTo(MAX_INTERVAL) > 0)) {
      throw new IllegalArgumentException(
          "a scrub interval of %s is out of range: give 1m to 365d, or 0 for no scheduled scrubs"
              .formatted(TimeSpan.toHuman(interval)));
    }
  }

  private static void checkRate(long bytesPerSecond) {
    if (bytesPerSecond < MIN_BYTES_PER_SECOND || bytesPerSecond > MAX_BYTES_PER_SECOND) {
      throw new IllegalArgumentException(
          "a scrub rate of %s a second is out of range: give 1MiB to 16GiB"
              .formatted(bytesPerSecond < 0 ? bytesPerSecond : new ByteSize(bytesPerSecond)));
    }
  }
}

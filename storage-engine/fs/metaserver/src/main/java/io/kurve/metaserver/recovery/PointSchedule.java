package io.kurve.metaserver.recovery;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;

/**
 * Says when one file system needs a recovery point: an hour after the last one, if files have
 * changed since. A metaserver that has just opened the file system assumes that they have.
 */
final class PointSchedule {
  static final Duration INTERVAL = Duration.ofHours(1);
  static final Duration RETRY = Duration.ofMinutes(5);

  /** Long enough for the operator to announce the claim, by which a restore finds the point. */
  private static final Duration FIRST_POINT_OF_CLONE = Duration.ofMinutes(5);

  private final InstantSource clock;
  private Instant lastPoint;
  private Instant nextTry = Instant.MIN;

  /** The time of the oldest change that is in no recovery point. */
  private Optional<Instant> unsavedSince;

  /** The time of the oldest change that the latest attempt may lack. */
  private Optional<Instant> changedSinceAttempt = Optional.empty();

  /**
   * @param created stands for the last point until one is known
   */
  PointSchedule(InstantSource clock, Instant created) {
    this.clock = clock;
    this.lastPoint = created;
    this.unsavedSince = Optional.of(clock.instant());
  }

  /** For a file system that began with files, and so needs its first point sooner. */
  static PointSchedule ofClone(InstantSource clock, Instant created) {
    return new PointSchedule(clock, created.plus(FIRST_POINT_OF_CLONE).minus(INTERVAL));
  }

  /** Call it once the change is durable. */
  synchronized void changed() {
    if (changedSinceAttempt.isEmpty()) {
      changedSinceAttempt = Optional.of(clock.instant());
      unsavedSince = unsavedSince.or(() -> changedSinceAttempt);
    }
  }

  /** Notes a point that is in the bucket, perhaps from another metaserver. */
  synchronized void found(Instant point) {
    lastPoint = point;
  }

  synchronized boolean isDue() {
    return !clock.instant().isBefore(nextTry) && isLateBy(Duration.ZERO);
  }

  synchronized boolean isOverdue() {
    return isLateBy(INTERVAL);
  }

  private boolean isLateBy(Duration delay) {
    Instant latest = clock.instant().minus(delay);
    // A point from the future, by a wrong clock, must not stop all later ones.
    boolean recent =
        lastPoint.plus(INTERVAL).isAfter(latest)
            && lastPoint.isBefore(clock.instant().plus(INTERVAL));
    return !recent && unsavedSince.filter(since -> !since.isAfter(latest)).isPresent();
  }

  /** Call it before the snapshot. Returns the time for {@link #succeeded}. */
  synchronized Instant attempting() {
    changedSinceAttempt = Optional.empty();
    return clock.instant();
  }

  synchronized void succeeded(Instant attempt) {
    lastPoint = attempt;
    unsavedSince = changedSinceAttempt;
  }

  synchronized void failed() {
    nextTry = clock.instant().plus(RETRY);
  }
}

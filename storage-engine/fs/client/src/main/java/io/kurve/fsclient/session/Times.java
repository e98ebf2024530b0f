package io.kurve.fsclient.session;

import io.kurve.fsprotocol.v1.Time;
import java.time.Instant;

/** Converts and compares the protocol's times, whose range exceeds that of {@link Instant}. */
public final class Times {
  private static final int LAST_NANOSECOND = 999_999_999;

  private Times() {}

  public static Time of(Instant instant) {
    return Time.newBuilder()
        .setSeconds(instant.getEpochSecond())
        .setNanos(instant.getNano())
        .build();
  }

  static boolean isAfter(Time a, Time b) {
    return a.getSeconds() > b.getSeconds()
        || (a.getSeconds() == b.getSeconds() && a.getNanos() > b.getNanos());
  }

  /** A write must change a file's time also if this node's clock is behind the metaserver's. */
  static Time advance(Time known, Time written) {
    if (isAfter(written, known)) {
      return written;
    }
    return known.getNanos() < LAST_NANOSECOND
        ? known.toBuilder().setNanos(known.getNanos() + 1).build()
        : Time.newBuilder().setSeconds(known.getSeconds() + 1).build();
  }

  static Time later(Time a, Time b) {
    return isAfter(a, b) ? a : b;
  }
}

package io.kurve.fsclient.session;

import io.kurve.fsprotocol.v1.Time;
import java.time.Instant;

/** Converts and compares the protocol's times, whose range exceeds that of {@link Instant}. */
public final class Times {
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

  static Time later(Time a, Time b) {
    return isAfter(a, b) ? a : b;
  }
}

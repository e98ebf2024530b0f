package io.kurve.fsclient;

import io.kurve.fsprotocol.v1.Time;
import java.time.Instant;

/** Converts and compares the protocol's times, whose range exceeds that of {@link Instant}. */
final class Times {
  private Times() {}

  static Time of(Instant instant) {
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

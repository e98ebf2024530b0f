package io.kurve.dist.process;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** Waits for a condition in another process. */
final class Deadline {
  /**
   * The time limit of every wait in the process tests. It only detects a hang: how fast Kurve
   * recovers is printed, not asserted, because that depends on the machine.
   */
  static final Duration HANG = Duration.ofMinutes(4);

  private static final Duration POLL = Duration.ofMillis(50);
  private static final Duration WORTH_PRINTING = Duration.ofSeconds(1);

  interface Condition {
    boolean holds() throws Exception;
  }

  private Deadline() {}

  static void await(String what, Condition condition) throws Exception {
    long begin = System.nanoTime();
    while (!condition.holds()) {
      if (since(begin).compareTo(HANG) > 0) {
        throw new AssertionError("after " + HANG + " still not: " + what);
      }
      LockSupport.parkNanos(POLL.toNanos());
    }
    Duration took = since(begin);
    if (took.compareTo(WORTH_PRINTING) > 0) {
      System.out.printf("waited %d ms until: %s%n", took.toMillis(), what);
    }
  }

  static Duration since(long nanoTime) {
    return Duration.ofNanos(System.nanoTime() - nanoTime);
  }
}

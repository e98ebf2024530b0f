package io.kurve.chunkserver.service;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Whether to look again and again for a block that is not cached. It never pays on a slow disk, or
 * where the kernel does not read what was missed; so it is tried seldom when it has not paid.
 */
final class ReadPolling {
  static final Duration LONGEST = Duration.ofNanos(200_000);
  private static final int MOST_IN_VAIN = 4;
  private static final int SELDOM = 64;

  private final AtomicInteger inVain = new AtomicInteger();
  private final AtomicInteger missed = new AtomicInteger();

  /** To be asked once for each read that missed the cache. */
  boolean isWorthATry() {
    return inVain.get() < MOST_IN_VAIN || missed.incrementAndGet() % SELDOM == 0;
  }

  void paid() {
    inVain.set(0);
  }

  void wasInVain() {
    inVain.updateAndGet(times -> Math.min(times + 1, MOST_IN_VAIN));
  }
}

package io.kurve.dist;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/**
 * Collects the old generation of the serial collector once a third of it may be garbage.
 *
 * <p>By itself, that collector enlarges the old generation up to the heap's limit before it
 * collects there. A server with 30 MiB of live objects would in time hold 1 GiB (ADR 232).
 */
final class HeapCollector {
  private static final String OLD_GENERATION = "Tenured Gen";
  private static final long MIN_GROWTH_BYTES = 8 << 20;

  /** A server has started by then. */
  private static final Duration FIRST_CHECK = Duration.ofMinutes(1);

  private static final Duration INTERVAL = Duration.ofSeconds(5);

  /** The next check waits this many times as long as a collection took, which limits its cost. */
  private static final int WAIT_PER_PAUSE = 100;

  private final MemoryPoolMXBean old;

  private HeapCollector(MemoryPoolMXBean old) {
    this.old = old;
  }

  /** Starts a thread, which ends at its first check if the JVM has another collector. */
  static void start() {
    Thread.ofPlatform()
        .name("heap-collector")
        .daemon()
        .start(() -> {
          LockSupport.parkNanos(FIRST_CHECK.toNanos());
          ofThisProcess().ifPresent(HeapCollector::run);
        });
  }

  static Optional<HeapCollector> ofThisProcess() {
    return ManagementFactory.getMemoryPoolMXBeans().stream()
        .filter(pool -> pool.getName().equals(OLD_GENERATION))
        .findAny()
        .map(HeapCollector::new);
  }

  private void run() {
    while (true) {
      LockSupport.parkNanos(check().toNanos());
    }
  }

  /** Collects if that is due, and returns the time until the next check. */
  Duration check() {
    long live = old.getCollectionUsage().getUsed();
    if (old.getUsage().getUsed() - live < Math.max(live / 2, MIN_GROWTH_BYTES)) {
      return INTERVAL;
    }
    long begin = System.nanoTime();
    ManagementFactory.getMemoryMXBean().gc();
    return INTERVAL.plusNanos((System.nanoTime() - begin) * WAIT_PER_PAUSE);
  }
}

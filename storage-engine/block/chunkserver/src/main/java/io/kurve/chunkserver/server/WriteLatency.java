package io.kurve.chunkserver.server;

import java.time.Duration;
import java.util.Arrays;
import java.util.function.LongSupplier;

/**
 * How long the disk's durable writes have lately taken: the lowest mean of three consecutive
 * windows, so that one stall does not make a disk slow.
 */
final class WriteLatency {
  private static final long WINDOW_NANOS = Duration.ofSeconds(10).toNanos();
  private static final long FORGOTTEN_AFTER_NANOS = Duration.ofMinutes(2).toNanos();

  private final LongSupplier nanoTime;
  private final long[] meanNanos = new long[3];
  private int nextWindow;
  private long windowStartNanos;
  private long lastWriteNanos;
  private long sumNanos;
  private long writes;

  WriteLatency(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.lastWriteNanos = nanoTime.getAsLong();
  }

  synchronized void writeTook(long nanos) {
    long now = nanoTime.getAsLong();
    if (now - lastWriteNanos >= FORGOTTEN_AFTER_NANOS) {
      Arrays.fill(meanNanos, 0);
      writes = 0;
    }
    if (writes == 0) {
      windowStartNanos = now - nanos;
      sumNanos = 0;
    }
    lastWriteNanos = now;
    sumNanos += nanos;
    writes++;
    if (now - windowStartNanos >= WINDOW_NANOS) {
      meanNanos[nextWindow] = sumNanos / writes;
      nextWindow = (nextWindow + 1) % meanNanos.length;
      writes = 0;
    }
  }

  /** Zero before the third window, and for an idle disk. */
  synchronized Duration sustained() {
    return nanoTime.getAsLong() - lastWriteNanos >= FORGOTTEN_AFTER_NANOS
        ? Duration.ZERO
        : Duration.ofNanos(Arrays.stream(meanNanos).min().orElseThrow());
  }
}

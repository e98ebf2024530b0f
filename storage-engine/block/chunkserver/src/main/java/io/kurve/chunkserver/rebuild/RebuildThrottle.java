package io.kurve.chunkserver.rebuild;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;

/**
 * Says how long each transfer for a new replica has to wait. What a disk sends and receives shares
 * one {@link RebuildRate}; the administrator's limit applies to what it receives. Unused time is
 * not saved up. Any thread may call.
 */
public final class RebuildThrottle {
  private static final long WINDOW_NANOS = Duration.ofMillis(500).toNanos();

  /** Checkpoints and elections cause a few durable writes without any client. */
  private static final int LEAST_LOG_WRITES = 10;

  private final LongSupplier nanoTime;
  private final ReentrantLock lock = new ReentrantLock();
  private final LatencyWatch requests = new LatencyWatch(1);
  private final LatencyWatch logWrites = new LatencyWatch(LEAST_LOG_WRITES);
  private final RebuildRate rate;
  private long windowStartNanos;
  private long windowBytes;
  private long rateFreeNanos;
  private long limitFreeNanos;
  private volatile long limitBytesPerSecond;

  public RebuildThrottle(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.windowStartNanos = nanoTime.getAsLong();
    this.rateFreeNanos = windowStartNanos;
    this.limitFreeNanos = windowStartNanos;
    this.rate = new RebuildRate(List.of(requests, logWrites), windowStartNanos);
  }

  /**
   * @param bytesPerSecond 0 for no limit
   */
  public void limitReceiving(long bytesPerSecond) {
    limitBytesPerSecond = bytesPerSecond;
  }

  public void requestTook(long nanos) {
    record(requests, nanos);
  }

  /** A disk that only follows sees no requests, but clients wait for its log writes. */
  public void logWriteTook(long nanos) {
    record(logWrites, nanos);
  }

  public Duration beforeSending(long bytes) {
    return book(bytes, 0);
  }

  public Duration beforeReceiving(long bytes) {
    return book(bytes, limitBytesPerSecond);
  }

  private void record(LatencyWatch watch, long nanos) {
    lock.lock();
    try {
      endWindowIfDue(nanoTime.getAsLong());
      watch.record(nanos);
    } finally {
      lock.unlock();
    }
  }

  private Duration book(long bytes, long limit) {
    lock.lock();
    try {
      long now = nanoTime.getAsLong();
      endWindowIfDue(now);
      windowBytes += bytes;
      long begin = later(rateFreeNanos, rate.isPaused() ? windowStartNanos + WINDOW_NANOS : now);
      rateFreeNanos = begin + nanosFor(bytes, rate.bytesPerSecond());
      if (limit > 0) {
        begin = later(begin, limitFreeNanos);
        limitFreeNanos = begin + nanosFor(bytes, limit);
      }
      return Duration.ofNanos(begin - now);
    } finally {
      lock.unlock();
    }
  }

  private void endWindowIfDue(long now) {
    if (now - windowStartNanos >= WINDOW_NANOS) {
      rate.endWindow(windowStartNanos, now, windowBytes);
      windowStartNanos = now;
      windowBytes = 0;
    }
  }

  private static long later(long oneNanos, long otherNanos) {
    return oneNanos - otherNanos > 0 ? oneNanos : otherNanos;
  }

  private static long nanosFor(long bytes, long bytesPerSecond) {
    return bytes * 1_000_000_000 / bytesPerSecond;
  }
}

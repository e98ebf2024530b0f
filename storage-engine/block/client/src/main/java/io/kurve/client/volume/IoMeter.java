package io.kurve.client.volume;

import io.kurve.core.metadata.IoLoad;
import java.time.Duration;

/** Counts a volume's reads and writes between two renewals of its lease, on the volume's loop. */
final class IoMeter {
  private static final double NANOS_PER_SECOND = 1e9;

  private final Sums reads = new Sums();
  private final Sums writes = new Sums();
  private long sinceNanos;
  private boolean throttled;

  IoMeter(long nowNanos) {
    this.sinceNanos = nowNanos;
  }

  /** Discards and zeroing carry no data, and would distort the rates. */
  void ended(Operation operation, long bytes, long nanos) {
    switch (operation) {
      case READ -> reads.add(bytes, nanos);
      case WRITE -> writes.add(bytes, nanos);
      case WRITE_ZEROES, DISCARD, FLUSH -> {}
    }
  }

  void throttled() {
    throttled = true;
  }

  /** Returns the load since the last call, and starts the next interval. */
  IoLoad take(long nowNanos, Duration longestWait) {
    double seconds = Math.max(1, nowNanos - sinceNanos) / NANOS_PER_SECOND;
    sinceNanos = nowNanos;
    IoLoad load = new IoLoad(reads.take(seconds), writes.take(seconds), longestWait, throttled);
    throttled = false;
    return load;
  }

  private static final class Sums {
    private long requests;
    private long bytes;
    private long nanos;

    void add(long moreBytes, long moreNanos) {
      requests++;
      bytes += moreBytes;
      nanos += moreNanos;
    }

    IoLoad.Flow take(double seconds) {
      IoLoad.Flow flow =
          requests == 0
              ? IoLoad.Flow.NONE
              : new IoLoad.Flow(
                  requests / seconds, bytes / seconds, nanos / NANOS_PER_SECOND / requests);
      requests = 0;
      bytes = 0;
      nanos = 0;
      return flow;
    }
  }
}

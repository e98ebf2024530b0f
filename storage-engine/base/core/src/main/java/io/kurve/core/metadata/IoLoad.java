package io.kurve.core.metadata;

import java.time.Duration;

/**
 * A volume's reads and writes during the last few seconds, as its clients measured them.
 *
 * @param longestWait the age of the oldest request without an answer. A stalled volume completes no
 *     request, so only this tells it from an idle one.
 * @param throttled whether a rate limit has delayed a request
 */
public record IoLoad(Flow reads, Flow writes, Duration longestWait, boolean throttled) {
  public static final IoLoad IDLE = new IoLoad(Flow.NONE, Flow.NONE, Duration.ZERO);

  public IoLoad(Flow reads, Flow writes, Duration longestWait) {
    this(reads, writes, longestWait, false);
  }

  public IoLoad plus(IoLoad other) {
    return new IoLoad(
        reads.plus(other.reads),
        writes.plus(other.writes),
        longestWait.compareTo(other.longestWait) >= 0 ? longestWait : other.longestWait,
        throttled || other.throttled);
  }

  /** The completed requests of one direction. */
  public record Flow(double requestsPerSecond, double bytesPerSecond, double meanLatencySeconds) {
    public static final Flow NONE = new Flow(0, 0, 0);

    /** Far above any real figure, and low enough that sums and products stay finite. */
    private static final double LIMIT = 1e30;

    public Flow {
      if (!isPlausible(requestsPerSecond)
          || !isPlausible(bytesPerSecond)
          || !isPlausible(meanLatencySeconds)) {
        throw new IllegalArgumentException("a rate or a latency is negative or out of range");
      }
    }

    private static boolean isPlausible(double value) {
      return value >= 0 && value <= LIMIT;
    }

    Flow plus(Flow other) {
      double requests = requestsPerSecond + other.requestsPerSecond;
      double seconds =
          requestsPerSecond * meanLatencySeconds
              + other.requestsPerSecond * other.meanLatencySeconds;
      return new Flow(
          Math.min(requests, LIMIT),
          Math.min(bytesPerSecond + other.bytesPerSecond, LIMIT),
          requests == 0 ? 0 : Math.min(seconds / requests, LIMIT));
    }
  }
}

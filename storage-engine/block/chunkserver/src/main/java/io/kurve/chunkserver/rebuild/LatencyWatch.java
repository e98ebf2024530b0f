package io.kurve.chunkserver.rebuild;

import java.util.Arrays;

/**
 * Compares the latencies of one kind of operation in the current window with a baseline, which is
 * learned from windows without rebuild traffic. Not thread-safe.
 */
final class LatencyWatch {
  /** Four buckets for each power of two. */
  private static final int BUCKETS = 4 * Long.SIZE;

  /** About 1.5 times the baseline's p99, which leaves room below the goal of twice. */
  private static final int TOLERATED_BUCKETS = 2;

  private static final double TAIL = 0.01;

  /** The weight that earlier windows keep when the baseline learns another. */
  private static final double MEMORY = 0.75;

  private final int leastSamples;
  private final int[] window = new int[BUCKETS];
  private final double[] baseline = new double[BUCKETS];
  private int samples;

  /**
   * @param leastSamples a window with fewer operations shows no client activity
   */
  LatencyWatch(int leastSamples) {
    this.leastSamples = leastSamples;
  }

  void record(long nanos) {
    long value = Math.max(4, nanos);
    int power = Long.SIZE - 1 - Long.numberOfLeadingZeros(value);
    window[4 * power + (int) ((value >> (power - 2)) & 3)]++;
    samples++;
  }

  boolean isActive() {
    return samples >= leastSamples;
  }

  /** Whether the window's p99 is beyond the tolerance. Never without a baseline. */
  boolean isSlowed() {
    double weight = Arrays.stream(baseline).sum();
    if (!isActive() || weight == 0) {
      return false;
    }
    int p99 = BUCKETS - 1;
    double tail = baseline[p99];
    while (tail <= weight * TAIL) {
      tail += baseline[--p99];
    }
    return Arrays.stream(window).skip(p99 + TOLERATED_BUCKETS + 1L).sum() > samples * TAIL;
  }

  void learn() {
    if (isActive()) {
      Arrays.setAll(baseline, bucket -> baseline[bucket] * MEMORY + window[bucket]);
    }
  }

  void startWindow() {
    Arrays.fill(window, 0);
    samples = 0;
  }
}

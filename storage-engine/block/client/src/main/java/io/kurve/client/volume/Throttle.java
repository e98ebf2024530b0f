package io.kurve.client.volume;

import io.kurve.core.metadata.RateLimits;

/** The token buckets of one attachment, for requests and for bytes. Each holds one second. */
final class Throttle {
  private static final double NANOS_PER_SECOND = 1e9;

  private final Allowance requests = new Allowance();
  private final Allowance bytes = new Allowance();

  void limit(RateLimits limits, long nowNanos) {
    requests.setRate(limits.iops(), nowNanos);
    bytes.setRate(limits.bytesPerSecond(), nowNanos);
  }

  boolean isLimited() {
    return requests.perSecond > 0 || bytes.perSecond > 0;
  }

  /** Takes a request's tokens and returns 0, or takes none and returns the nanoseconds to wait. */
  long tryTake(long requestBytes, long nowNanos) {
    long waitNanos =
        Math.max(requests.nanosUntil(1, nowNanos), bytes.nanosUntil(requestBytes, nowNanos));
    if (waitNanos == 0) {
      requests.tokens -= 1;
      bytes.tokens -= (double) requestBytes;
    }
    return waitNanos;
  }

  private static final class Allowance {
    private long perSecond;
    private double tokens;
    private long refilledNanos;

    /** Every renewal repeats the rate, which must not grant another burst. */
    void setRate(long rate, long nowNanos) {
      if (rate != perSecond) {
        perSecond = rate;
        tokens = (double) rate;
        refilledNanos = nowNanos;
      }
    }

    /** A request that is larger than the bucket waits for a full one, and leaves a debt. */
    long nanosUntil(long cost, long nowNanos) {
      if (perSecond == 0) {
        return 0;
      }
      double rate = (double) perSecond;
      tokens = Math.min(rate, tokens + (nowNanos - refilledNanos) / NANOS_PER_SECOND * rate);
      refilledNanos = nowNanos;
      double missing = Math.min(cost, perSecond) - tokens;
      return missing <= 0 ? 0 : (long) Math.ceil(missing / rate * NANOS_PER_SECOND);
    }
  }
}

package io.kurve.telemetry.trace;

import io.kurve.core.id.AttachmentId;
import io.kurve.core.telemetry.TokenBucket;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/** Chooses the I/O to trace. */
final class IoSampler {
  private final int oneIn;
  private final long slowNanos;

  /** An overloaded server finds every request slow, and has no time to trace them all. */
  private final TokenBucket slowSpans = new TokenBucket(500, Duration.ofMillis(5));

  IoSampler(TraceSettings settings) {
    this.oneIn = settings.oneIn();
    this.slowNanos = settings.slow().isZero() ? Long.MAX_VALUE : settings.slow().toNanos();
  }

  boolean wantsRequest(AttachmentId attachment, long number, long tookNanos) {
    // Multiplying by 2^64 over the golden ratio keeps the choice out of step with any workload.
    long hash = ((attachment.value() << 40) + number) * 0x9E3779B97F4A7C15L;
    return wants(hash, tookNanos);
  }

  boolean wantsOperation(long tookNanos) {
    return wants(ThreadLocalRandom.current().nextLong(), tookNanos);
  }

  private boolean wants(long hash, long tookNanos) {
    boolean sampled = oneIn > 0 && Math.unsignedMultiplyHigh(hash, oneIn) == 0;
    return sampled || (tookNanos >= slowNanos && slowSpans.tryTake(System.nanoTime()));
  }
}

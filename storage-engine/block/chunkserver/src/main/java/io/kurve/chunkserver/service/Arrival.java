package io.kurve.chunkserver.service;

import io.kurve.core.data.DataReply;
import io.kurve.core.failure.ErrorCode;
import java.time.Duration;
import java.util.Optional;

/**
 * When a request came and until when its sender waits, by the clock here: only durations travel, so
 * the time on its way is the sender's loss.
 *
 * @param waited for how long its sender had been trying
 */
record Arrival(long atNanos, Duration remaining, Duration waited) {
  /** Since its sender began, as far as that is known here. */
  long tookNanos(long nowNanos) {
    return nowNanos - atNanos + waited.toNanos();
  }

  /** To be asked before work begins; after a proposal nobody can take a change back. */
  Optional<DataReply> tooLate(long nowNanos) {
    long waited = nowNanos - atNanos;
    return waited < remaining.toNanos()
        ? Optional.empty()
        : Optional.of(
            Replies.failed(
                ErrorCode.DEADLINE_EXCEEDED,
                "the request waited here for "
                    + waited / 1_000_000
                    + " ms, beyond its deadline of "
                    + remaining.toMillis()
                    + " ms, and was not executed"));
  }
}

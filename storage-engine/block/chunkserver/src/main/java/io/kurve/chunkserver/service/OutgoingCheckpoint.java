package io.kurve.chunkserver.service;

import io.kurve.chunkserver.copyset.ReplicaPeer.Manifest;
import io.kurve.core.data.ReplicaMessages.CheckpointQuery;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The checkpoint whose first page a replica sent last. A busy replica can take checkpoints faster
 * than it sends one, so the later pages must not come from the newest.
 *
 * <p>Keeping only one bounds the heap. If a second install starts at a newer checkpoint, the first
 * install notices the other index and starts again.
 */
final class OutgoingCheckpoint {
  static final Duration MAX_IDLE = Duration.ofSeconds(30);

  private final LongSupplier nanoTime;
  private @Nullable Manifest kept;
  private long usedNanos;

  OutgoingCheckpoint(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  synchronized Manifest select(CheckpointQuery query, Manifest newest) {
    if (query.equals(CheckpointQuery.EVERYTHING)) {
      return newest;
    }
    usedNanos = nanoTime.getAsLong();
    if (kept == null || query.page() == 1) {
      kept = newest;
    }
    return kept;
  }

  synchronized void releaseIfIdle() {
    if (nanoTime.getAsLong() - usedNanos >= MAX_IDLE.toNanos()) {
      kept = null;
    }
  }
}

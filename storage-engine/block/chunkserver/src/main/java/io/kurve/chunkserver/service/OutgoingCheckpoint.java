package io.kurve.chunkserver.service;

import io.kurve.chunkserver.copyset.ReplicaPeer.Manifest;
import io.kurve.core.data.ReplicaMessages.CheckpointManifest;
import io.kurve.core.data.ReplicaMessages.CheckpointQuery;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The checkpoint whose first page a replica sent last. A busy replica can take checkpoints faster
 * than it sends one, so the later pages must not come from the newest.
 *
 * <p>Keeping only one bounds the heap. If a second install starts at a newer checkpoint, the first
 * install notices the other index and starts again.
 *
 * <p>An install's next pass gets only the layers that differ from those of its last pass. Otherwise
 * no pass of a large, busy copyset could end before the leader has to cut its log.
 */
final class OutgoingCheckpoint {
  static final Duration MAX_IDLE = Duration.ofSeconds(30);

  private final LongSupplier nanoTime;
  private @Nullable Manifest kept;

  /** The checkpoint sent before the kept one, if the install that is running has its layers. */
  private @Nullable Manifest previous;

  private long usedNanos;

  OutgoingCheckpoint(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  CheckpointManifest page(CheckpointQuery query, Manifest newest) {
    if (query.page() == 0) {
      return CheckpointCodec.encode(newest, Optional.empty(), CheckpointQuery.EVERYTHING);
    }
    Manifest sent;
    Optional<Manifest> base;
    synchronized (this) {
      usedNanos = nanoTime.getAsLong();
      if (kept == null || (query.page() == 1 && !kept.at().equals(newest.at()))) {
        previous = known(query).orElse(null);
        kept = newest;
      }
      sent = kept;
      base = known(query);
    }
    return CheckpointCodec.encode(sent, base, query);
  }

  private Optional<Manifest> known(CheckpointQuery query) {
    return Stream.concat(Stream.ofNullable(kept), Stream.ofNullable(previous))
        .filter(manifest -> query.layersAt() > 0 && manifest.at().index() == query.layersAt())
        .findFirst();
  }

  synchronized void releaseIfIdle() {
    if (nanoTime.getAsLong() - usedNanos >= MAX_IDLE.toNanos()) {
      kept = null;
      previous = null;
    }
  }
}

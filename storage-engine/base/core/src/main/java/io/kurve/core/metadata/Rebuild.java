package io.kurve.core.metadata;

import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The replicas that are moving to other disks. A new MDS leader counts from zero.
 *
 * @param left the replicas that have yet to move, including the running ones; 0 without a rebuild
 * @param stuck the replicas that have to move and have no disk to move to
 * @param timeLeft an estimate; absent until the first replica is done
 */
public record Rebuild(
    int done,
    int left,
    int stuck,
    long copiedBytes,
    long bytesPerSecond,
    Optional<Duration> timeLeft,
    List<Move> running) {
  public Rebuild {
    running = List.copyOf(running);
  }

  public record Move(
      CopysetId copyset, ChunkserverId from, ChunkserverId to, String why, Instant since) {}
}

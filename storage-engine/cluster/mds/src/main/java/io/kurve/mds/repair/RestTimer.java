package io.kurve.mds.repair;

import io.kurve.core.id.ChunkserverId;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.Set;

/** Decides when a cluster has been healthy for long enough to rebalance. */
final class RestTimer {
  /** Whoever adds a disk waits for its capacity, also in a cluster that has just started. */
  private static final Duration AFTER_A_NEW_DISK = Duration.ofSeconds(30);

  private final long restNanos;
  private long restlessAtNanos;
  private OptionalLong addedAtNanos = OptionalLong.empty();
  private Set<ChunkserverId> known = Set.of();

  RestTimer(Duration rest, long nowNanos) {
    this.restNanos = rest.toNanos();
    this.restlessAtNanos = nowNanos;
  }

  void observe(long nowNanos, boolean restless, Set<ChunkserverId> disks) {
    if (restless) {
      restlessAtNanos = nowNanos;
    } else if (!known.equals(disks)) {
      if (!known.isEmpty() && !known.containsAll(disks)) {
        addedAtNanos = OptionalLong.of(nowNanos);
      }
      known = Set.copyOf(disks);
    }
  }

  boolean isOver(long nowNanos) {
    long healthyNanos = nowNanos - restlessAtNanos;
    boolean hasNewDisk = addedAtNanos.stream().anyMatch(added -> nowNanos - added < restNanos);
    return healthyNanos >= restNanos || (hasNewDisk && healthyNanos >= AFTER_A_NEW_DISK.toNanos());
  }
}

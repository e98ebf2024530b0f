package io.kurve.core.metadata;

import io.kurve.core.data.ChunkAddress;
import java.time.Duration;

/** A change of a volume's snapshots or origin in one copyset. Every step is idempotent. */
public sealed interface SnapshotStep {
  /** A copyset's leader ends a hold itself after this time (rule 42). */
  Duration LONGEST_HOLD = Duration.ofSeconds(2);

  /**
   * Ends the epoch and holds the volume's writes. The lineage must list the snapshot and name the
   * next epoch. Has no effect if the copyset's epoch has already risen.
   */
  record Cut(long snapshot) implements SnapshotStep {}

  /** Ends the hold. The step succeeds only if the hold has lasted from the cut until now. */
  record Release(long snapshot) implements SnapshotStep {}

  /** Deletes the snapshot and ends its hold. The lineage's epoch must be above the snapshot. */
  record Drop(long snapshot) implements SnapshotStep {}

  /**
   * Copies into one chunk of a clone all that the chunk still takes from the origin. The step
   * succeeds if the chunk then needs the origin no longer. Returns within a few seconds.
   */
  record Flatten(ChunkAddress chunk) implements SnapshotStep {}

  /** Forgets the origin. The step succeeds only if no chunk in the copyset needs the origin. */
  record DropOrigin() implements SnapshotStep {}
}

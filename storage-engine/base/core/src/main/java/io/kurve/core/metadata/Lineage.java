package io.kurve.core.metadata;

import io.kurve.core.id.VolumeId;
import java.util.List;
import java.util.Optional;

/**
 * A volume's snapshots and origin, as the MDS tells them to a copyset. A snapshot ends an epoch and
 * is named by that epoch.
 *
 * <p>A copyset only ever adds to what it knows: it takes the origin from the first lineage, and
 * from a later one the snapshots that are at or above its own epoch. A lineage that arrives late or
 * comes from outdated metadata therefore changes nothing (rules 43 and 48).
 *
 * @param epoch of the writes from now on: {@link Volume#sequence}
 * @param snapshots the epochs of the snapshots that exist or are being taken, ascending
 * @param origin the snapshot that a clone shows where the clone has not been written
 */
public record Lineage(VolumeId volume, long epoch, List<Long> snapshots, Optional<Origin> origin) {
  public Lineage {
    snapshots = List.copyOf(snapshots);
    long previous = 0;
    for (long snapshot : snapshots) {
      if (snapshot <= previous) {
        throw new IllegalArgumentException("the snapshots of " + volume + " are out of order");
      }
      previous = snapshot;
    }
    if (epoch <= previous) {
      throw new IllegalArgumentException(volume + " has epoch " + epoch + " after " + previous);
    }
    // Ids ascend, so this also rules out cycles.
    if (origin.isPresent() && origin.get().volume().compareTo(volume) >= 0) {
      throw new IllegalArgumentException(volume + " is not newer than its origin");
    }
  }

  /** The snapshot that ended this epoch of this volume. */
  public record Origin(VolumeId volume, long epoch) {}
}

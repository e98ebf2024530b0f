package io.kurve.core.metadata;

import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/** How much space volumes and snapshots take, without counting replicas. */
public interface SpaceUsage {
  /** Asks the copysets, and answers within two seconds with what they have reported by then. */
  CompletionStage<Report> usage();

  /**
   * Volumes with a copyset that did not answer are left out, with their snapshots.
   *
   * @param snapshotBytes the data that only this snapshot needs
   */
  record Report(Map<VolumeId, OfVolume> volumes, Map<SnapshotId, Long> snapshotBytes) {
    public Report {
      volumes = Map.copyOf(volumes);
      snapshotBytes = Map.copyOf(snapshotBytes);
    }
  }

  /** See {@link VolumeUsage}. */
  record OfVolume(long heldBytes, long allocatedBytes) {}
}

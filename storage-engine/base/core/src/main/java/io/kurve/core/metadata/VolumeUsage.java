package io.kurve.core.metadata;

import io.kurve.core.id.VolumeId;
import java.util.Map;

/**
 * What one replica of a copyset holds of a volume.
 *
 * @param heldBytes the data of the volume and its snapshots, counted in pieces of 256 KiB, or in
 *     blocks for dense extents; without what a clone takes from its origin
 * @param allocatedBytes the slots that the data occupies
 * @param snapshotBytes by epoch, how much of the held data only this snapshot needs: deleting the
 *     snapshot frees at least this much; snapshots without such data are left out
 */
public record VolumeUsage(
    VolumeId volume, long heldBytes, long allocatedBytes, Map<Long, Long> snapshotBytes) {
  public VolumeUsage {
    snapshotBytes = Map.copyOf(snapshotBytes);
  }
}

package io.kurve.mds.metrics;

import io.kurve.core.metadata.ClusterInspection.ClusterStatus;
import io.kurve.core.metadata.ClusterInspection.DiskInfo;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.Rebuild;
import io.kurve.core.metadata.ScrubStatus;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import java.util.List;
import java.util.Optional;

/**
 * What the leader knows for one scrape.
 *
 * @param details empty while the metadata is outdated or being recovered
 */
public record ClusterFigures(ClusterStatus status, Optional<Details> details) {

  record Details(
      List<Pool> pools,
      List<PoolUse> poolUses,
      List<DiskInfo> disks,
      Rebuild rebuild,
      ScrubStatus scrub,
      List<VolumeUse> volumes,
      List<Snapshot> snapshots,
      List<SharedFileSystem> fileSystems) {}

  /**
   * @param copysetsByMissing the index is the number of missing replicas
   */
  record PoolUse(
      String pool,
      long reservedBytes,
      long snapshotBytes,
      long snapshotReserveBytes,
      List<Integer> copysetsByMissing) {}
}

package io.kurve.core.metadata;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.MdsTerm;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.DiskCopies.CopyStatus;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** What the MDS knows of the cluster's state, for people. */
public interface ClusterInspection {
  CompletionStage<ClusterStatus> status();

  CompletionStage<List<DiskInfo>> disks();

  CompletionStage<List<CopysetPlacement>> copysets();

  /** Which of the MDS answers: only the leader does. */
  CompletionStage<Leader> leader();

  /** What changes from second to second. UNSUPPORTED from an MDS that predates this call. */
  default CompletionStage<Activity> activity() {
    return CompletableFuture.failedStage(
        new KurveException(
            ErrorCode.UNSUPPORTED, "this service reports no activity", "upgrade it"));
  }

  /**
   * @param loads of the volumes whose clients have reported within their lease
   * @param reservedBytes of each pool, by its name: mapped segments and writes after snapshots
   */
  record Activity(Map<VolumeId, IoLoad> loads, Rebuild rebuild, Map<String, Long> reservedBytes) {
    public Activity {
      loads = Map.copyOf(loads);
      reservedBytes = Map.copyOf(reservedBytes);
    }
  }

  record Leader(HostAndPort address, MdsTerm term) {}

  enum Health {
    OK,
    /** Something is missing; every volume can be read and written. */
    DEGRADED,
    /** Some volume waits for a quorum. */
    STALLED
  }

  /** Why the cluster is not healthy. The code never changes its meaning. */
  record Reason(String code, String object, String text, String cure) {}

  record ClusterStatus(
      ClusterId cluster,
      Health health,
      List<Reason> reasons,
      long capacityBytes,
      long usedBytes,
      CopyStatus metadataCopies) {
    /** Without copies of the metadata. */
    public ClusterStatus(
        ClusterId cluster,
        Health health,
        List<Reason> reasons,
        long capacityBytes,
        long usedBytes) {
      this(cluster, health, reasons, capacityBytes, usedBytes, CopyStatus.NONE);
    }
  }

  enum DiskState {
    ONLINE,
    UNSTABLE,
    OFFLINE,
    FAILED,
    UNCONFIRMED
  }

  /**
   * @param draining what it holds moves to other disks, and nothing comes
   * @param poolRemoved the pool in its labels does not exist any more
   */
  record DiskInfo(
      ReplicaId replica,
      String server,
      String diskName,
      DiskState state,
      ChunkserverRegistry.Addresses addresses,
      long totalBytes,
      long usedBytes,
      int copysets,
      int leaders,
      Instant lastHeard,
      boolean draining,
      DiskLabels labels,
      boolean poolRemoved) {
    /** In a pool that exists. */
    public DiskInfo(
        ReplicaId replica,
        String server,
        String diskName,
        DiskState state,
        ChunkserverRegistry.Addresses addresses,
        long totalBytes,
        long usedBytes,
        int copysets,
        int leaders,
        Instant lastHeard,
        boolean draining,
        DiskLabels labels) {
      this(
          replica,
          server,
          diskName,
          state,
          addresses,
          totalBytes,
          usedBytes,
          copysets,
          leaders,
          lastHeard,
          draining,
          labels,
          false);
    }

    /** In the default pool, without a zone. */
    public DiskInfo(
        ReplicaId replica,
        String server,
        String diskName,
        DiskState state,
        ChunkserverRegistry.Addresses addresses,
        long totalBytes,
        long usedBytes,
        int copysets,
        int leaders,
        Instant lastHeard,
        boolean draining) {
      this(
          replica,
          server,
          diskName,
          state,
          addresses,
          totalBytes,
          usedBytes,
          copysets,
          leaders,
          lastHeard,
          draining,
          DiskLabels.DEFAULT);
    }

    /** Empty from the removal of its pool until the disk joins another. */
    public Optional<String> pool() {
      return poolRemoved ? Optional.empty() : Optional.of(labels.pool());
    }
  }
}

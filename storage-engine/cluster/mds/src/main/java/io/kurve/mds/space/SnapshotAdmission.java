package io.kurve.mds.space;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.StandbyPoint;
import io.kurve.core.unit.Count;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.topology.Names;
import io.kurve.mds.topology.PoolRecord;
import io.kurve.mds.topology.TopologyTable;
import io.kurve.mds.volume.LostData;
import io.kurve.mds.volume.PoolSpaces;
import io.kurve.mds.volume.SnapshotRecord;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.mds.volume.VolumeSpace;
import io.kurve.mds.volume.VolumeTable;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/**
 * Refuses snapshots after which writes could run out of space (rule D12). In each pool,
 *
 * <pre>
 *   volume sizes + extent slots + snapshot reserves <= capacity * overcommit
 * </pre>
 *
 * must hold, and each disk of a volume must have its share of that volume's reserve.
 */
public final class SnapshotAdmission {
  private static final int FULL_RESERVE_PERCENT = 100;

  /** Also the time that a heartbeat is given from its disk to the MDS. */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  private static final int MAX_POLLS = 25;

  private final LeaderContext context;
  private final VolumeTable volumeTable;
  private final FailureDetector detector;
  private final PoolSpaces spaces;

  public SnapshotAdmission(LeaderContext context, FailureDetector detector, PoolSpaces spaces) {
    this.context = context;
    this.volumeTable = context.table(VolumeTable.class);
    this.detector = detector;
    this.spaces = spaces;
  }

  /**
   * @throws KurveException NO_SPACE
   */
  public void require(List<VolumeRecord> volumes, String snapshotName) {
    require(volumes.stream().filter(volume -> needsReserve(volume, snapshotName)).toList());
  }

  /** Without its snapshot, a promotion would have to read the whole volume. */
  private static boolean needsReserve(VolumeRecord volume, String snapshotName) {
    return !StandbyPoint.isOfPromotion(volume.name(), snapshotName);
  }

  private void require(List<VolumeRecord> volumes) {
    List<VolumeId> ids = volumes.stream().map(VolumeRecord::id).toList();
    ExtentSpace disks = new ExtentSpace(context.image(), detector.slotUse());
    for (String name : volumes.stream().map(VolumeRecord::pool).distinct().toList()) {
      VolumeSpace pool = spaces.of(name);
      List<VolumeRecord> own = volumes.stream().filter(one -> one.pool().equals(name)).toList();
      Optional<String> shortage =
          pool.reservePercent().isPresent()
                  || own.stream().anyMatch(VolumeRecord::isFileSystemMetadata)
              ? pool.reserveShortage(ids)
              : Optional.empty();
      if (shortage.isPresent()) {
        throw new KurveException(
            ErrorCode.NO_SPACE, refused(own) + shortage.get(), pool.reserveRemedy());
      }
      own.forEach(volume ->
          disks.requireSpaceForSnapshot(
              volume,
              volume.isFileSystemMetadata()
                  ? Optional.of(FULL_RESERVE_PERCENT)
                  : pool.reservePercent()));
    }
  }

  /**
   * After the cut, checks again with the extents that were written since the last heartbeats. Only
   * the full reserve guarantees that no write waits, so other pools are spared the delay.
   *
   * @return fails with NO_SPACE, or with UNAVAILABLE if a copyset does not report
   */
  public CompletionStage<Void> confirm(List<SnapshotRecord> taking) {
    List<VolumeRecord> guaranteed =
        taking.stream()
            .flatMap(snapshot ->
                volumeTable
                    .volume(snapshot.volume())
                    .filter(volume -> needsReserve(volume, snapshot.name()))
                    .stream())
            .filter(this::hasFullReserve)
            .toList();
    return guaranteed.isEmpty()
        ? CompletableFuture.completedStage(null)
        : awaitReports(guaranteed, 0);
  }

  private boolean hasFullReserve(VolumeRecord volume) {
    return volume.isFileSystemMetadata()
        || reservesInFull(context.table(TopologyTable.class), volume.pool());
  }

  static boolean reservesInFull(TopologyTable topology, String pool) {
    return Optional.ofNullable(topology.pools().get(pool))
        .flatMap(PoolRecord::snapshotReservePercent)
        .equals(Optional.of(FULL_RESERVE_PERCENT));
  }

  private CompletionStage<Void> awaitReports(List<VolumeRecord> volumes, int polls) {
    return context
        .after(POLL_INTERVAL)
        .thenCompose(_ -> context.gate().read(() -> isConfirmed(volumes, polls)))
        .thenCompose(done ->
            done ? CompletableFuture.completedStage(null) : awaitReports(volumes, polls + 1));
  }

  private boolean isConfirmed(List<VolumeRecord> volumes, int polls) {
    List<CopysetId> unreported =
        volumes.stream()
            .flatMap(volume -> new LostData(context.image()).liveCopysets(volume.id()).stream())
            .distinct()
            .filter(copyset -> !hasReportedWithin(copyset, POLL_INTERVAL.multipliedBy(polls)))
            .toList();
    if (unreported.isEmpty()) {
      require(volumes);
    } else if (polls == MAX_POLLS) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE,
          refused(volumes) + "no leader has reported the space of " + Names.of(unreported),
          "see `kurve cluster status`, then try again");
    }
    return unreported.isEmpty();
  }

  private boolean hasReportedWithin(CopysetId copyset, Duration time) {
    return Optional.ofNullable(context.table(TopologyTable.class).copysets().get(copyset))
        .flatMap(detector::leader)
        .filter(leader -> detector.silence(leader.chunkserver()).compareTo(time) < 0)
        .isPresent();
  }

  private static String refused(List<VolumeRecord> volumes) {
    return "%s %s can't be snapshotted: "
        .formatted(
            Count.form(volumes.size(), "volume", "volumes"),
            volumes.stream().map(VolumeRecord::name).collect(Collectors.joining(", ")));
  }
}

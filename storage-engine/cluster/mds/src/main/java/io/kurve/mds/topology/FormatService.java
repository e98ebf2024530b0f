package io.kurve.mds.topology;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ChunkserverReport;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.FormatUpgrade;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.cluster.FormatRecord;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Change;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * Raises the cluster's format once every disk can read the new one (rule 50). Registrations pass
 * the same gate as the upgrade, so a disk that restarts with older software either prevents the
 * upgrade or is refused by the {@link Registry} after it.
 */
public final class FormatService implements FormatUpgrade {
  private final LeaderContext context;
  private final ClusterTable clusterTable;
  private final TopologyTable topologyTable;
  private final FailureDetector detector;

  public FormatService(LeaderContext context, FailureDetector detector) {
    this.context = context;
    this.clusterTable = context.table(ClusterTable.class);
    this.topologyTable = context.table(TopologyTable.class);
    this.detector = detector;
  }

  @Override
  public CompletionStage<ClusterFormat> format() {
    return context.gate().read(this::current);
  }

  @Override
  public CompletionStage<ClusterFormat> upgradeFormat(int version) {
    return context.gate().write(() -> decide(version));
  }

  private Decision<ClusterFormat> decide(int version) {
    int format = clusterTable.format();
    // A caller that asks for format 2 wants its features, which later formats have too.
    if (version == format || (version > ClusterFormat.FIRST && version < format)) {
      return Decision.reply(current());
    }
    if (version < format) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "the cluster has format %d and cannot return to format %d".formatted(format, version),
          "keep format " + format + ": an upgrade is permanent");
    }
    if (version > ClusterFormat.NEWEST) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "the MDS knows formats up to %d, not format %d".formatted(ClusterFormat.NEWEST, version),
          "upgrade the software of all servers first");
    }
    List<ChunkserverRecord> unready = disks().filter(disk -> supported(disk) < version).toList();
    if (!unready.isEmpty()) {
      throw refusal(unready, version);
    }
    return new Decision<>(List.of(new Change.Put(new FormatRecord(version))), this::current);
  }

  private KurveException refusal(List<ChunkserverRecord> unready, int version) {
    ChunkserverRecord disk = unready.getFirst();
    boolean reported = reportOfLatestStart(disk).isPresent();
    return new KurveException(
        ErrorCode.REFUSED,
        "the cluster cannot be upgraded to format %d: %s %s%s"
            .formatted(
                version,
                Names.of(disk),
                reported ? "runs older software" : "has not reported which formats it supports",
                unready.size() == 1
                    ? ""
                    : "; %d disks in all are not ready".formatted(unready.size())),
        reported
            ? "upgrade the software of its chunkserver, then try again"
            : "start its chunkserver and try again, or remove a lost disk with `kurve disk remove %s`"
                .formatted(disk.diskName()));
  }

  private ClusterFormat current() {
    int supported = disks().mapToInt(this::supported).reduce(ClusterFormat.NEWEST, Math::min);
    return new ClusterFormat(clusterTable.format(), Math.max(clusterTable.format(), supported));
  }

  /** The disks that take part in the cluster or are expected back. */
  private Stream<ChunkserverRecord> disks() {
    return topologyTable.chunkservers().values().stream()
        .filter(disk -> disk.suspended().isEmpty() && !detector.isRemoved(disk));
  }

  private int supported(ChunkserverRecord disk) {
    return reportOfLatestStart(disk)
        .map(report -> report.capacity().format())
        .orElse(ClusterFormat.FIRST);
  }

  private Optional<ChunkserverReport> reportOfLatestStart(ChunkserverRecord disk) {
    return detector
        .report(disk.id())
        .filter(report -> report.start().generation().equals(disk.start().generation()));
  }
}

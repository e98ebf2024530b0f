package io.kurve.mds.recovery;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.telemetry.LogMarkers;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.repair.RepairTable;
import io.kurve.mds.state.Change;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.DrainRecord;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.topology.TopologyTable;
import io.kurve.mds.volume.AttachmentTable;
import io.kurve.mds.volume.SnapshotAuditRecord;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.VolumeTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MarkerFactory;

/**
 * Gives up copysets that have lost every replica (rule 67).
 *
 * <pre>
 *   (1) the copysets' disks are suspended and removed, so they never return
 *   (2) the holders of the damaged volumes are fenced
 *   (3) each copyset's record is replaced by tombstones; a running recovery notes the pool
 * </pre>
 *
 * The segments keep naming such a copyset, which makes the copyset <i>dead</i>. {@link LostData}
 * says what that means for volumes.
 */
public final class DeadCopysets {
  /** For a copyset without a majority, whether any replica is left or not. */
  public static final String REMEDY =
      "start the chunkservers that are down; if their disks are permanently lost, run `kurve disk"
          + " remove DISK` for each disk, and then `kurve copyset recover`";

  /** A copyset takes up to nine of a transaction's 128 writes. */
  private static final int MAX_COPYSETS_AT_ONCE = 12;

  private static final Logger LOG = LoggerFactory.getLogger(DeadCopysets.class);

  private final LeaderContext context;
  private final ClusterTable clusterTable;
  private final TopologyTable topologyTable;
  private final FailureDetector detector;

  DeadCopysets(LeaderContext context, FailureDetector detector) {
    this.context = context;
    this.clusterTable = context.table(ClusterTable.class);
    this.topologyTable = context.table(TopologyTable.class);
    this.detector = detector;
  }

  /** The copysets whose loss the order to recover from the disks has accepted. */
  List<CopysetRecord> accepted() {
    return topologyTable.copysets().values().stream()
        .filter(copyset ->
            copyset.members().stream()
                .allMatch(member ->
                    topologyTable
                        .chunkserver(member.chunkserver())
                        .filter(ChunkserverRecord::isLossAccepted)
                        .isPresent()))
        .filter(copyset -> obstacle(copyset).isEmpty())
        .toList();
  }

  /** Why the copyset may still have a replica; empty if it can be given up. */
  Optional<KurveException> obstacle(CopysetRecord copyset) {
    CopysetId id = copyset.copyset().id();
    List<ChunkserverRecord> others =
        topologyTable.chunkservers().values().stream()
            .filter(disk -> !isDeclaredLost(disk))
            .toList();
    List<ChunkserverRecord> holders =
        others.stream().filter(disk -> mayHoldReplica(disk, copyset)).toList();
    if (!holders.isEmpty()) {
      return Optional.of(
          new KurveException(
              ErrorCode.REFUSED,
              "none of the disks of %s is online with a complete replica, but %s may have a replica"
                  .formatted(id, Recovery.names(holders)),
              "start or restart the chunkserver; if the disk or its replica is permanently lost, run `kurve disk remove %s`, stop the chunkserver once its other replicas have moved, and try again after 10 s"
                  .formatted(holders.getFirst().id())));
    }
    boolean mayMissDisks =
        !detector.hasListenedLongEnough()
            || (clusterTable.isRecovering() && detector.stranger().isPresent())
            || copyset.members().stream()
                .map(ReplicaId::chunkserver)
                .anyMatch(
                    disk -> topologyTable.chunkserver(disk).isEmpty() && !detector.isOffline(disk));
    return mayMissDisks ? Optional.of(Recovery.notHeardYet()) : Optional.empty();
  }

  /** Recovered metadata may name outdated members, so every disk's own report counts then. */
  private boolean mayHoldReplica(ChunkserverRecord disk, CopysetRecord copyset) {
    CopysetId id = copyset.copyset().id();
    if (detector.report(disk.replica(), id).isPresent()
        || detector.isOutOfService(disk.replica(), id)) {
      return true;
    }
    return clusterTable.isRecovering()
        ? detector.report(disk.id()).isEmpty() || detector.isStarting(disk.id())
        : copyset.hasMember(disk.replica());
  }

  private boolean isDeclaredLost(ChunkserverRecord disk) {
    boolean isGone = detector.isOffline(disk.id()) && !detector.isStarting(disk.id());
    // The MDS also suspends a disk by itself, if its data is older than what it had reported.
    boolean isGivenUp =
        disk.isLossAccepted() || disk.suspended().equals(Optional.of(Recovery.GIVEN_UP));
    return (isRemoved(disk) && isGone)
        || (isRemoved(disk) && disk.suspended().isPresent())
        || (isGivenUp && clusterTable.isRecovering());
  }

  private boolean isRemoved(ChunkserverRecord disk) {
    DrainRecord drain = topologyTable.drains().get(disk.id());
    return drain != null && drain.forGood();
  }

  /**
   * The next transaction. Call again with the copysets that are left, until none is left.
   *
   * @param copysets without an {@link #obstacle}, and whose loss is accepted
   */
  List<Change> giveUp(List<CopysetRecord> copysets) {
    List<Change> disks =
        copysets.stream()
            .flatMap(copyset -> copyset.members().stream())
            .distinct()
            .flatMap(member -> topologyTable.chunkserver(member.chunkserver()).stream())
            .filter(disk -> isDeclaredLost(disk) && !(disk.isLossAccepted() && isRemoved(disk)))
            .limit(Recovery.AT_ONCE)
            .flatMap(disk ->
                Stream.of(disk.withLossAccepted(), new DrainRecord(disk.id(), context.now(), true)))
            .<Change>map(Change.Put::new)
            .toList();
    if (!disks.isEmpty()) {
      return disks;
    }
    // A recovery of the metadata fences all holders by itself.
    List<Change> fences = clusterTable.isRecovering() ? List.of() : fences(copysets);
    return fences.isEmpty()
        ? remove(copysets.stream().limit(MAX_COPYSETS_AT_ONCE).toList())
        : fences;
  }

  /** With a cached mapping, a holder would keep writing to the live chunks of a lost segment. */
  private List<Change> fences(List<CopysetRecord> copysets) {
    VolumeTable volumeTable = context.table(VolumeTable.class);
    AttachmentTable attachmentTable = context.table(AttachmentTable.class);
    List<CopysetId> ids = copysets.stream().map(copyset -> copyset.copyset().id()).toList();
    return volumeTable.volumes().keySet().stream()
        .filter(volumeTable.reservesIn(ids))
        .flatMap(volume -> attachmentTable.attachments(volume).record().fencingAll().stream())
        .limit(Recovery.AT_ONCE)
        .<Change>map(Change.Put::new)
        .toList();
  }

  private List<Change> remove(List<CopysetRecord> copysets) {
    List<Change> changes = new ArrayList<>();
    for (CopysetRecord copyset : copysets) {
      CopysetId id = copyset.copyset().id();
      LOG.warn(
          MarkerFactory.getMarker(LogMarkers.ALWAYS),
          "{} has lost every replica, and is given up with its data",
          id);
      changes.addAll(context.table(RepairTable.class).removal(copyset));
      if (context.table(SnapshotTable.class).unaudited().contains(id)) {
        changes.add(new Change.Remove(new SnapshotAuditRecord(id)));
      }
    }
    if (clusterTable.isRecovering() && !copysets.isEmpty()) {
      List<String> pools = copysets.stream().map(topologyTable::poolOf).toList();
      changes.add(new Change.Put(clusterTable.recovery().orElseThrow().withDeadCopysetsIn(pools)));
    }
    return changes;
  }
}

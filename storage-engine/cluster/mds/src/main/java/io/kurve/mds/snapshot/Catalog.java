package io.kurve.mds.snapshot;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.StandbyPoint;
import io.kurve.core.metadata.Volume;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.state.Change;
import io.kurve.mds.state.Image;
import io.kurve.mds.volume.LostData;
import io.kurve.mds.volume.SnapshotRecord;
import io.kurve.mds.volume.SnapshotRecord.State;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.mds.volume.VolumeRules;
import io.kurve.mds.volume.VolumeTable;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Looks up snapshots and volumes in the image, as callers name and see them. */
final class Catalog {
  private final ClusterTable clusterTable;
  private final SnapshotTable snapshotTable;
  private final VolumeTable volumeTable;
  private final LostData lostData;

  Catalog(Image image) {
    this.clusterTable = image.table(ClusterTable.class);
    this.snapshotTable = image.table(SnapshotTable.class);
    this.volumeTable = image.table(VolumeTable.class);
    this.lostData = new LostData(image);
  }

  /**
   * @throws KurveException UNSUPPORTED in a cluster of format 1
   */
  void requireFormat() {
    if (clusterTable.format() < ClusterFormat.WITH_SNAPSHOTS) {
      throw new KurveException(
          ErrorCode.UNSUPPORTED,
          "snapshots and clones need format 2, and this cluster has format "
              + clusterTable.format(),
          "run `kurve cluster upgrade`; on Kubernetes, set `spec.formatVersion` to 2");
    }
  }

  /** The snapshots that users see, by id. */
  Stream<SnapshotRecord> listed() {
    return snapshotTable.snapshots().stream().filter(Catalog::isListed);
  }

  /** Under all ids that the volume has had. */
  Stream<SnapshotRecord> listed(VolumeId volume) {
    return snapshotTable.rollbacks(volume).ids().stream()
        .flatMap(id -> snapshotTable.snapshotsOf(id).stream())
        .filter(Catalog::isListed)
        .sorted(Comparator.comparing(SnapshotRecord::id));
  }

  static boolean isListed(SnapshotRecord snapshot) {
    return snapshot.state() == State.READY;
  }

  /**
   * @throws KurveException NOT_FOUND
   */
  SnapshotRecord byId(SnapshotId id) {
    return snapshotTable
        .snapshot(id)
        .filter(Catalog::isListed)
        .orElseThrow(() -> notFound(id.toString()));
  }

  /**
   * Never guesses: a repeated delete or a backup must not reach the snapshot of a namesake.
   *
   * @throws KurveException NOT_FOUND, or INVALID_ARGUMENT if several deleted volumes match
   */
  SnapshotRecord byName(String volumeName, String name) {
    String fullName = volumeName + "@" + name;
    List<SnapshotRecord> named = listed().filter(one -> fullName(one).equals(fullName)).toList();
    List<SnapshotRecord> meant =
        volumeTable.activeVolume(volumeName).isEmpty()
            ? named
            : named.stream().filter(one -> owner(one).state() == Volume.State.ACTIVE).toList();
    if (meant.size() == 1) {
      return meant.getFirst();
    }
    if (named.isEmpty()) {
      throw notFound("snapshot " + fullName);
    }
    throw new KurveException(
        meant.isEmpty() ? ErrorCode.NOT_FOUND : ErrorCode.INVALID_ARGUMENT,
        meant.isEmpty()
            ? "snapshot " + fullName + " exists only for a deleted volume of that name"
            : meant.size() + " deleted volumes have a snapshot " + fullName,
        "choose the snapshot by its ID from `kurve snapshot list`, with --id or --snapshot-id");
  }

  private static KurveException notFound(String what) {
    return new KurveException(
        ErrorCode.NOT_FOUND,
        what + " does not exist",
        "list the snapshots with `kurve snapshot list`; for a shared file system, see"
            + " `kurve fs --help`");
  }

  /**
   * @throws KurveException DATA_LOST, or UNAVAILABLE until it is known whether the snapshot is
   *     damaged
   */
  void requireReadable(SnapshotRecord snapshot) {
    snapshot.requireIntact(fullName(snapshot));
    lostData.requireIntact(snapshot, fullName(snapshot));
    if (!snapshotTable.unaudited().isEmpty()) {
      volumeTable.copysetsIn(snapshot).forEach(snapshotTable::requireAudited);
    }
  }

  /**
   * The active volume that has or had this id.
   *
   * @throws KurveException NOT_FOUND, or UNSUPPORTED for a volume that Kurve itself uses
   */
  VolumeRecord userVolume(VolumeId id) {
    VolumeRecord volume =
        volumeTable
            .volume(snapshotTable.currentId(id))
            .filter(found -> found.state() == Volume.State.ACTIVE)
            .orElseThrow(() -> VolumeRules.notFound(id.toString()));
    if (volume.isHidden()) {
      throw new KurveException(
          ErrorCode.UNSUPPORTED,
          "volume " + volume.name() + " belongs to a shared file system",
          "use `kurve fs snapshot` and `kurve fs flatten` instead");
    }
    if (volume.isInternal()) {
      throw VolumeRules.notFound(id.toString());
    }
    return volume;
  }

  VolumeRecord backingOrUserVolume(VolumeId id) {
    return volumeTable
        .volume(id)
        .filter(one -> one.isHidden() && one.state() == Volume.State.ACTIVE)
        .orElseGet(() -> userVolume(id));
  }

  /**
   * Whether it is a part of a file system's snapshot. One that a recovery has found is not, so that
   * users can see and delete it.
   */
  boolean isBacking(SnapshotRecord snapshot) {
    return owner(snapshot).isHidden() && !snapshot.request().id().isEmpty();
  }

  /**
   * @throws KurveException UNSUPPORTED for a part of a file system's snapshot
   */
  void refuseBacking(SnapshotId id) {
    if (snapshotTable.snapshot(id).filter(one -> isListed(one) && isBacking(one)).isPresent()) {
      throw new KurveException(
          ErrorCode.UNSUPPORTED,
          id + " is a part of a shared file system's snapshot",
          "manage it through that snapshot; see `kurve fs snapshot list`");
    }
  }

  /** No change unless the snapshot is listed. */
  List<Change> deleting(SnapshotId id) {
    return snapshotTable.snapshot(id).filter(Catalog::isListed).stream()
        .<Change>map(snapshot ->
            new Change.Put(
                snapshot.in(snapshotTable.hasDependants(snapshot) ? State.HIDDEN : State.DROPPING)))
        .toList();
  }

  /** The snapshots that only a destroyed standby needed (rule R14). */
  Stream<SnapshotRecord> ofDestroyedStandbys() {
    return listed()
        .filter(one -> owner(one).state() == Volume.State.DELETING)
        .filter(one -> StandbyPoint.isOfStandby(owner(one).name(), one.name()));
  }

  VolumeRecord owner(SnapshotRecord snapshot) {
    return snapshotTable.owner(snapshot, volumeTable);
  }

  /** Only the volume's name for a hidden snapshot. */
  String fullName(SnapshotRecord snapshot) {
    return owner(snapshot).name() + (isListed(snapshot) ? "@" + snapshot.name() : "");
  }

  Snapshot describe(SnapshotRecord snapshot) {
    return new Snapshot(
        snapshot.id(),
        snapshotTable.currentId(snapshot.volume()),
        owner(snapshot).name(),
        snapshot.name(),
        snapshot.content().sizeBytes(),
        snapshot.content().logicalBlockBytes(),
        snapshot.content().formatted(),
        snapshot.request().time(),
        snapshot.request().group().map(first -> new Snapshot.Group(first, snapshot.name())),
        snapshot.sync(),
        volumeTable.masterKeyOf(snapshot.volume()));
  }
}

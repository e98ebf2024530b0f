package io.kurve.mds.snapshot;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.metadata.Volume;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.space.UnusedChunks;
import io.kurve.mds.state.Change;
import io.kurve.mds.volume.AttachmentTable;
import io.kurve.mds.volume.ProvisionRecord;
import io.kurve.mds.volume.SnapshotRecord;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.mds.volume.VolumeTable;
import io.kurve.mds.volume.Volumes;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Rolls a volume back by replacing it with a clone of the snapshot. One transaction gives the clone
 * the volume's name, provision record and ids, and deletes the replaced volume. That volume stays,
 * hidden, for as long as it has snapshots. It passes the reservations of its unused chunks on.
 */
final class Rollbacks {
  private final LeaderContext context;
  private final AttachmentTable attachmentTable;
  private final SnapshotTable snapshotTable;
  private final VolumeTable volumeTable;
  private final Catalog catalog;
  private final Turns turns;
  private final CloneBuilder builder;
  private final Volumes volumes;
  private final UnusedChunks unusedChunks;

  Rollbacks(
      LeaderContext context,
      Catalog catalog,
      Turns turns,
      CloneBuilder builder,
      Volumes volumes,
      UnusedChunks unusedChunks) {
    this.context = context;
    this.attachmentTable = context.table(AttachmentTable.class);
    this.snapshotTable = context.table(SnapshotTable.class);
    this.volumeTable = context.table(VolumeTable.class);
    this.catalog = catalog;
    this.turns = turns;
    this.builder = builder;
    this.volumes = volumes;
    this.unusedChunks = unusedChunks;
  }

  CompletionStage<Volume> rollBack(String requestId, SnapshotId snapshot) {
    return context
        .gate()
        .read(() -> {
          catalog.requireFormat();
          catalog.refuseBacking(snapshot);
          // A retry also succeeds if the snapshot has been deleted since.
          return snapshotTable.snapshot(snapshot).orElseGet(() -> catalog.byId(snapshot)).volume();
        })
        .thenCompose(volume ->
            turns.run(
                List.of(volume),
                () ->
                    snapshotTable.rollbacks(volume).requestIds().contains(requestId)
                        ? CompletableFuture.completedStage(
                            volumeTable.describe(catalog.userVolume(volume)))
                        : replace(snapshotTable.currentId(volume), requestId, snapshot)));
  }

  private CompletionStage<Volume> replace(VolumeId old, String requestId, SnapshotId snapshot) {
    long attachments = attachmentTable.attachments(old).revision();
    return ReplacedVolume.survey(context, unusedChunks, old)
        .thenCompose(replaced ->
            builder
                .build(new RollbackPlan(requestId, snapshot, replaced, attachments))
                .thenApply(volume -> {
                  unusedChunks.release(old, replaced.found());
                  return volume;
                }));
  }

  private final class RollbackPlan implements CloneBuilder.Plan {
    private final String requestId;
    private final SnapshotId snapshot;
    private final ReplacedVolume replaced;

    /** The revision of the volume's attachments before the survey. */
    private final long attachments;

    RollbackPlan(String requestId, SnapshotId snapshot, ReplacedVolume replaced, long attachments) {
      this.requestId = requestId;
      this.snapshot = snapshot;
      this.replaced = replaced;
      this.attachments = attachments;
    }

    @Override
    public String subject() {
      return "the rollback to "
          + snapshotTable.snapshot(snapshot).map(catalog::fullName).orElseGet(snapshot::toString);
    }

    @Override
    public SnapshotRecord origin() {
      return catalog.byId(snapshot);
    }

    @Override
    public VolumeRecord begin(VolumeId id, SnapshotRecord origin) {
      VolumeRecord old = detachedVolume(origin);
      volumes.space(old.pool()).refuseRollback(old, replaced.keptBytes(old));
      return VolumeRecord.unfinishedClone(
          id, origin.content(), old.sizeBytes(), old.shared(), old.pool(), old.created());
    }

    @Override
    public long freedBytes() {
      return replaced.freedBytes(volumes);
    }

    @Override
    public boolean needsSpace(SegmentMap segment) {
      return true;
    }

    @Override
    public BitSet inherited(SegmentMap segment) {
      return replaced.inherited(segment);
    }

    @Override
    public List<Change> finish(VolumeRecord volume, SnapshotRecord origin) {
      VolumeRecord old = detachedVolume(origin);
      if (old.sizeBytes() != volume.sizeBytes()) {
        throw new KurveException(
            ErrorCode.UNAVAILABLE,
            "volume " + old.name() + " was resized during its rollback",
            "roll back again");
      }
      ProvisionRecord provision = attachmentTable.provision(old.id());
      return List.of(
          new Change.Put(old.named(old.name(), "").deleting()),
          new Change.Remove(provision),
          new Change.Put(volume.named(old.name(), old.requestId()).withLimits(old.limits())),
          new Change.Put(
              new ProvisionRecord(
                  volume.id(),
                  provision.retention(),
                  origin.content().fileSystemBegun(),
                  provision.epoch(),
                  List.of())),
          new Change.Put(
              snapshotTable
                  .rollbacks(old.id())
                  .followedBy(volume.id(), requestId, id -> volumeTable.volume(id).isPresent())));
    }

    private VolumeRecord detachedVolume(SnapshotRecord origin) {
      VolumeRecord volume = catalog.owner(origin);
      if (volume.state() != Volume.State.ACTIVE) {
        String name = catalog.fullName(origin);
        throw new KurveException(
            ErrorCode.NOT_FOUND,
            "the volume of snapshot " + name + " is deleted",
            "create a new volume from the snapshot with `kurve volume create NEW --from "
                + name
                + "`");
      }
      volumes.refuseAttached(volume);
      if (!replaced.found().unused().isEmpty()
          && attachmentTable.attachments(volume.id()).revision() != attachments) {
        throw new KurveException(
            ErrorCode.UNAVAILABLE,
            "volume " + volume.name() + " was attached during its rollback",
            "roll back again");
      }
      return volume;
    }
  }
}

package io.kurve.mds.snapshot;

import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.metadata.Snapshots.NewClone;
import io.kurve.core.metadata.Snapshots.Source;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Change;
import io.kurve.mds.volume.AttachmentTable;
import io.kurve.mds.volume.ProvisionRecord;
import io.kurve.mds.volume.SnapshotRecord;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.mds.volume.VolumeRules;
import io.kurve.mds.volume.VolumeTable;
import io.kurve.mds.volume.Volumes;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Clones of snapshots and of volumes. */
final class Clones {
  private final LeaderContext context;
  private final SnapshotTable snapshotTable;
  private final VolumeTable volumeTable;
  private final Catalog catalog;
  private final Turns turns;
  private final Cuts cuts;
  private final CloneBuilder builder;
  private final Volumes volumes;

  Clones(
      LeaderContext context,
      Catalog catalog,
      Turns turns,
      Cuts cuts,
      CloneBuilder builder,
      Volumes volumes) {
    this.context = context;
    this.snapshotTable = context.table(SnapshotTable.class);
    this.volumeTable = context.table(VolumeTable.class);
    this.catalog = catalog;
    this.turns = turns;
    this.cuts = cuts;
    this.builder = builder;
    this.volumes = volumes;
  }

  CompletionStage<Volume> create(String requestId, NewClone clone) {
    // A retry gets its clone even if the source is gone by now.
    return unlessCreated(
        requestId,
        clone,
        () ->
            turns.run(
                List.of(sourceVolume(clone.source())),
                () -> unlessCreated(requestId, clone, () -> build(requestId, clone))));
  }

  private CompletionStage<Volume> unlessCreated(
      String requestId, NewClone clone, Supplier<CompletionStage<Volume>> create) {
    return context
        .gate()
        .read(() -> {
          catalog.requireFormat();
          return volumeTable.createdBy(requestId).map(made -> sameOrRefuse(made, clone));
        })
        .thenCompose(made -> made.map(CompletableFuture::completedStage).orElseGet(create));
  }

  private Volume sameOrRefuse(VolumeRecord made, NewClone wanted) {
    boolean same =
        made.name().equals(wanted.name())
            && made.sizeBytes() >= wanted.sizeBytes().orElse(0L)
            && made.shared() == wanted.shared().orElse(made.shared())
            && (made.isMigratable() || !wanted.migratable())
            && made.pool().equals(wanted.pool().orElse(made.pool()))
            && mayComeFrom(made.id(), wanted.source());
    if (!same) {
      throw VolumeRules.requestIdReused(made);
    }
    return volumeTable.describe(made);
  }

  /** A clone that was flattened or rolled back no longer records its source. */
  private boolean mayComeFrom(VolumeId volume, Source source) {
    return snapshotTable
        .asClone(snapshotTable.firstId(volume))
        .map(snapshotTable::originOf)
        .map(origin ->
            switch (source) {
              case Source.OfSnapshot(SnapshotId id) -> origin.id().equals(id);
              case Source.OfVolume(VolumeId id) ->
                  snapshotTable.firstId(origin.volume()).equals(snapshotTable.firstId(id));
            })
        .orElse(true);
  }

  private VolumeId sourceVolume(Source source) {
    return switch (source) {
      case Source.OfSnapshot(SnapshotId id) -> catalog.byId(id).volume();
      case Source.OfVolume(VolumeId id) -> id;
    };
  }

  private CompletionStage<Volume> build(String requestId, NewClone clone) {
    return switch (clone.source()) {
      case Source.OfSnapshot(SnapshotId id) -> {
        catalog.refuseBacking(id);
        yield builder.build(new ClonePlan(requestId, clone, () -> catalog.byId(id)));
      }
      case Source.OfVolume(VolumeId id) -> {
        // A clone that will be refused must not pause the source's writes.
        VolumeRecord source = catalog.userVolume(id);
        NewVolume _ =
            check(
                requestId,
                clone,
                SnapshotRecord.Content.of(
                    source, context.table(AttachmentTable.class).provision(source.id())),
                source.pool());
        yield cuts.take(Cuts.Order.hidden(id))
            .thenApply(taken -> taken.getFirst().id())
            .thenCompose(hidden ->
                builder.build(
                    new ClonePlan(
                        requestId, clone, () -> snapshotTable.snapshot(hidden).orElseThrow())));
      }
    };
  }

  private NewVolume check(
      String requestId, NewClone clone, SnapshotRecord.Content source, String pool) {
    if (clone.pool().isPresent() && !Pool.checkName(clone.pool().get()).equals(pool)) {
      throw VolumeRules.invalid(
          "clone %s can't be in pool %s: it shares data with its source, which is in pool %s"
              .formatted(clone.name(), clone.pool().get(), pool),
          "create the clone in pool "
              + pool
              + ", or back the source up and restore the backup into the other pool");
    }
    boolean shared = clone.migratable() || clone.shared().orElse(source.shared());
    NewVolume volume =
        new NewVolume(
            clone.name(),
            clone.sizeBytes().orElse(source.sizeBytes()),
            logicalBlockBytes(clone, source, shared),
            shared,
            pool);
    VolumeRules.check(requestId, volume);
    VolumeRules.requireFormat(volume, context.table(ClusterTable.class).format());
    if (volume.sizeBytes() < source.sizeBytes()) {
      throw VolumeRules.invalid(
          "clone %s of %s would be smaller than its source"
              .formatted(clone.name(), new ByteSize(volume.sizeBytes()).toExact()),
          "ask for at least " + new ByteSize(source.sizeBytes()).toArgument());
    }
    volumeTable.requireFreeName(clone.name());
    volumeTable.requireWithinLimits(clone.name(), 1, volume.sizeBytes());
    volumes.space(pool).refuseTooMuch(clone.name(), volume.sizeBytes(), 0);
    return volume;
  }

  private static int logicalBlockBytes(
      NewClone clone, SnapshotRecord.Content source, boolean shared) {
    boolean hasSectors = source.logicalBlockBytes() == Volume.SECTOR_BYTES;
    if (clone.migratable()) {
      if (!hasSectors) {
        throw VolumeRules.invalid(
            "clone %s can't be migratable: its source has logical blocks of %d bytes, not 512"
                .formatted(clone.name(), source.logicalBlockBytes()),
            "clone a volume with blocks of 512 bytes, such as that of a ReadWriteOnce claim");
      }
    } else if (shared && clone.provisioned().isPresent()) {
      return Geometry.BLOCK_BYTES;
    } else if (shared && hasSectors && !source.shared()) {
      throw VolumeRules.invalid(
          "a shared volume can't have logical blocks of 512 bytes",
          "clone a volume with blocks of 4096 bytes; for a virtual machine's disk, use --migratable");
    }
    return source.logicalBlockBytes();
  }

  private final class ClonePlan implements CloneBuilder.Plan {
    private final String requestId;
    private final NewClone clone;
    private final Supplier<SnapshotRecord> source;

    ClonePlan(String requestId, NewClone clone, Supplier<SnapshotRecord> source) {
      this.requestId = requestId;
      this.clone = clone;
      this.source = source;
    }

    @Override
    public String subject() {
      return "clone " + clone.name();
    }

    @Override
    public SnapshotRecord origin() {
      return source.get();
    }

    @Override
    public VolumeRecord begin(VolumeId id, SnapshotRecord origin) {
      NewVolume volume = check(requestId, clone, origin.content(), volumeTable.poolOf(origin));
      return VolumeRecord.unfinishedClone(
          id,
          origin.content().withLogicalBlockBytes(volume.logicalBlockBytes()),
          volume.sizeBytes(),
          volume.shared(),
          volume.pool(),
          context.now());
    }

    /** An MDS of an earlier format would admit a writer and leave the mark. */
    @Override
    public boolean startsUnchanged() {
      return context.table(ClusterTable.class).format() >= ClusterFormat.WITH_UNCHANGED_CLONES;
    }

    @Override
    public boolean needsSpace(SegmentMap segment) {
      return true;
    }

    @Override
    public List<Change> finish(VolumeRecord volume, SnapshotRecord origin) {
      volumeTable.requireFreeName(clone.name());
      Optional<VolumeRecord> other = volumeTable.createdBy(requestId);
      if (other.isPresent()) {
        throw VolumeRules.requestIdReused(other.get());
      }
      return List.of(
          new Change.Put(volume.named(clone.name(), requestId)),
          new Change.Put(
              ProvisionRecord.first(
                      volume.id(), clone.provisioned().flatMap(NewClone.Provisioned::retention))
                  .withFileSystemBegun(origin.content().fileSystemBegun())));
    }
  }
}

package io.kurve.mds.snapshot;

import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ByteRange;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeSync;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.leadership.RepeatedTask;
import io.kurve.mds.space.SnapshotAdmission;
import io.kurve.mds.space.UnusedChunks;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.volume.CloneRecord;
import io.kurve.mds.volume.Grants;
import io.kurve.mds.volume.PoolSpaces;
import io.kurve.mds.volume.Purge;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.SyncRounds;
import io.kurve.mds.volume.VolumeRules;
import io.kurve.mds.volume.VolumeTable;
import io.kurve.mds.volume.Volumes;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/** The calls of {@link Snapshots}, and the background work that follows from the records. */
public final class SnapshotService implements Snapshots {
  private static final Duration SWEEP_INTERVAL = Duration.ofSeconds(1);

  /** Below the number of writes that a transaction takes. */
  private static final int MAX_DELETIONS_AT_ONCE = 100;

  private final LeaderContext context;
  private final SnapshotTable snapshotTable;
  private final Purge purge;
  private final BooleanSupplier metadataIsCurrent;
  private final Catalog catalog;
  private final Turns turns;
  private final Drops drops;
  private final Cuts cuts;
  private final Clones clones;
  private final SyncedCuts syncedCuts;
  private final Readers readers;
  private final UnusedChunks unusedChunks;
  private final Rollbacks rollbacks;
  private final Flattens flattens;
  private final Diffs diffs;
  private final BackingSnapshots backing;
  private final RepeatedTask task;

  /** The services for volumes that snapshots build on. */
  public record VolumeServices(
      Volumes volumes, Grants grants, Purge purge, PoolSpaces spaces, SyncRounds syncs) {}

  /**
   * @param metadataIsCurrent false while the metadata store may be an outdated copy, which does not
   *     know every clone (rule 48)
   */
  public SnapshotService(
      LeaderContext context,
      FailureDetector detector,
      VolumeServices services,
      BooleanSupplier metadataIsCurrent) {
    this.context = context;
    this.task = new RepeatedTask(context, SWEEP_INTERVAL, this::sweep);
    this.snapshotTable = context.table(SnapshotTable.class);
    this.purge = services.purge();
    this.metadataIsCurrent = metadataIsCurrent;
    this.catalog = new Catalog(context.image());
    this.turns = new Turns(context);
    CopysetCalls calls = new CopysetCalls(context, detector, services.grants());
    this.drops = new Drops(context, calls, purge, metadataIsCurrent);
    this.cuts =
        new Cuts(
            context,
            catalog,
            calls,
            turns,
            drops,
            new SnapshotAdmission(context, detector, services.spaces()));
    CloneBuilder builder =
        new CloneBuilder(context, catalog, calls, services.grants(), services.spaces());
    this.clones = new Clones(context, catalog, turns, cuts, builder, services.volumes());
    this.readers = new Readers(context, catalog, turns, builder, services.volumes());
    this.unusedChunks = new UnusedChunks(context, detector, metadataIsCurrent);
    this.rollbacks =
        new Rollbacks(context, catalog, turns, builder, services.volumes(), unusedChunks);
    this.flattens = new Flattens(context, catalog, calls);
    this.diffs = new Diffs(context, catalog, calls);
    this.syncedCuts = new SyncedCuts(context, catalog, cuts, services.syncs());
    this.backing =
        new BackingSnapshots(context, turns, syncedCuts, builder, services.volumes(), unusedChunks);
  }

  public BackingSnapshots backing() {
    return backing;
  }

  @Override
  public CompletionStage<List<Snapshot>> createSnapshots(
      String requestId, List<VolumeId> volumes, String name, boolean group) {
    VolumeRules.label("a request id", requestId);
    VolumeRules.name("snapshot", name);
    if (volumes.isEmpty() || volumes.size() > (group ? MOST_PER_GROUP : 1)) {
      throw VolumeRules.invalid(
          "snapshot " + name + " can't be taken of " + volumes.size() + " volumes",
          "name one volume, or a group of up to " + MOST_PER_GROUP);
    }
    return turns
        .run(volumes, () -> syncedCuts.take(new Cuts.Order(requestId, volumes, name, group)))
        .thenApply(taken -> taken.stream().map(catalog::describe).toList());
  }

  @Override
  public CompletionStage<VolumeSync.Progress> syncVolumes(
      String requestId, List<VolumeId> volumes) {
    // A group that is too large needs no sync, because its snapshots will be refused.
    return syncedCuts.sync(requestId, volumes.size() > MOST_PER_GROUP ? List.of() : volumes);
  }

  @Override
  public CompletionStage<List<Snapshot>> listSnapshots(Optional<VolumeId> volume) {
    return context
        .gate()
        .read(() ->
            volume
                .map(catalog::listed)
                .orElseGet(() -> catalog.listed().filter(one -> !catalog.isBacking(one)))
                .map(catalog::describe)
                .toList());
  }

  @Override
  public CompletionStage<Snapshot> snapshotById(SnapshotId snapshot) {
    return context.gate().read(() -> catalog.describe(catalog.byId(snapshot)));
  }

  @Override
  public CompletionStage<Snapshot> snapshotByName(String volumeName, String name) {
    return context.gate().read(() -> catalog.describe(catalog.byName(volumeName, name)));
  }

  @Override
  public CompletionStage<Void> deleteSnapshot(SnapshotId snapshot) {
    return context.gate().write(() -> decideDelete(snapshot)).thenRun(drops::resume);
  }

  private Decision<Boolean> decideDelete(SnapshotId id) {
    catalog.refuseBacking(id);
    return new Decision<>(catalog.deleting(id), () -> true);
  }

  @Override
  public CompletionStage<Volume> cloneVolume(String requestId, NewClone clone) {
    VolumeRules.label("a request id", requestId);
    VolumeRules.name("volume", clone.name());
    clone.provisioned().flatMap(NewClone.Provisioned::retention).ifPresent(VolumeRules::retention);
    return sweepAfter(clones.create(requestId, clone));
  }

  @Override
  public CompletionStage<Volume> rollback(String requestId, SnapshotId snapshot) {
    VolumeRules.label("a request id", requestId);
    return sweepAfter(rollbacks.rollBack(requestId, snapshot));
  }

  @Override
  public CompletionStage<Void> flatten(VolumeId volume) {
    return sweepAfter(context.gate().write(() -> flattens.decideStart(volume))).thenAccept(_ -> {});
  }

  @Override
  public CompletionStage<Optional<CloneOrigin>> originOf(VolumeId volume) {
    return context
        .gate()
        .read(() -> snapshotTable.asClone(catalog.userVolume(volume).id()).map(this::origin));
  }

  @Override
  public CompletionStage<Map<VolumeId, CloneOrigin>> origins() {
    return context
        .gate()
        .read(() ->
            snapshotTable.clones().stream()
                .filter(clone ->
                    context
                        .table(VolumeTable.class)
                        .volume(clone.volume())
                        .filter(one -> one.state() == Volume.State.ACTIVE && !one.isInternal())
                        .isPresent())
                .collect(Collectors.toMap(CloneRecord::volume, this::origin)));
  }

  private CloneOrigin origin(CloneRecord clone) {
    return new CloneOrigin(
        catalog.fullName(snapshotTable.originOf(clone)), flattens.percent(clone));
  }

  @Override
  public CompletionStage<List<ByteRange>> changedBlocks(
      SnapshotId snapshot, Optional<SnapshotId> since, long segmentIndex) {
    return diffs.changedBlocks(snapshot, since, segmentIndex);
  }

  @Override
  public CompletionStage<Volume> createReader(String requestId, SnapshotId snapshot) {
    VolumeRules.label("a request id", requestId);
    return sweepAfter(readers.create(requestId, snapshot));
  }

  /** Starts the background work. Called whenever the image has been read. */
  public void resume() {
    task.start();
    unusedChunks.resume();
  }

  private <T> CompletionStage<T> sweepAfter(CompletionStage<T> operation) {
    return operation.whenComplete((_, _) -> context.background(sweep()));
  }

  private CompletionStage<Void> sweep() {
    if (snapshotTable.snapshots().isEmpty() || !metadataIsCurrent.getAsBoolean()) {
      return CompletableFuture.completedStage(null);
    }
    return turns
        .discardAbandoned()
        .thenCompose(_ -> context.gate().write(this::decideDeleteStandbyPoints))
        .thenCompose(_ -> context.gate().write(flattens::decideStartDue))
        .thenRun(() -> {
          drops.resume();
          purge.resume();
          flattens.resume();
          readers.expire();
        });
  }

  private Decision<Boolean> decideDeleteStandbyPoints() {
    return new Decision<>(
        catalog
            .ofDestroyedStandbys()
            .limit(MAX_DELETIONS_AT_ONCE)
            .flatMap(point -> catalog.deleting(point.id()).stream())
            .toList(),
        () -> true);
  }
}

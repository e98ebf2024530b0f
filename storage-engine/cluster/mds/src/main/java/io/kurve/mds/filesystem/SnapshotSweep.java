package io.kurve.mds.filesystem;

import io.kurve.mds.filesystem.FileSystemSnapshotRecord.Pin;
import io.kurve.mds.filesystem.FileSystemSnapshotRecord.State;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.leadership.RepeatedTask;
import io.kurve.mds.snapshot.BackingSnapshots;
import io.kurve.mds.state.Change;
import io.kurve.mds.volume.BackingVolumes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The background work for snapshots and clones of file systems. Each step follows from the records,
 * so a new leader simply continues.
 */
public final class SnapshotSweep {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotSweep.class);
  private static final Duration INTERVAL = Duration.ofMillis(500);

  /** A reader may have to try each ancestor's prefix. */
  private static final int MAX_ANCESTORS = 8;

  /** Well below the number of writes that any store takes in one transaction. */
  private static final int MAX_CHANGES = 50;

  private final LeaderContext context;
  private final FileSystemTable table;
  private final SnapshotCatalog catalog;
  private final BackingSnapshots blocks;
  private final FileSystemViews views;
  private final BooleanSupplier metadataIsCurrent;
  private final RepeatedTask task;

  /**
   * @param metadataIsCurrent false while the metadata store may be an outdated copy, which does not
   *     know every clone
   */
  public SnapshotSweep(
      LeaderContext context,
      FileSystemViews views,
      BackingSnapshots blocks,
      BooleanSupplier metadataIsCurrent) {
    this.context = context;
    this.task = new RepeatedTask(context, INTERVAL, this::tick);
    this.table = context.table(FileSystemTable.class);
    this.catalog = new SnapshotCatalog(table, views, blocks);
    this.blocks = blocks;
    this.views = views;
    this.metadataIsCurrent = metadataIsCurrent;
  }

  /** Whenever the image has been read. */
  public void resume() {
    task.start();
  }

  private CompletionStage<Boolean> tick() {
    return sweep()
        .whenComplete((_, failure) -> {
          if (failure != null) {
            LOG.warn(
                "cleaning up snapshots of file systems is delayed: {}",
                LeaderContext.cause(failure).getMessage());
          }
        });
  }

  private CompletionStage<Boolean> sweep() {
    return (table.all().isEmpty() && table.snapshotCount() == 0)
            || !metadataIsCurrent.getAsBoolean()
        ? CompletableFuture.completedStage(false)
        : context.gate().write(this::decide);
  }

  private Decision<Boolean> decide() {
    List<Change> changes = new ArrayList<>();
    Stream.concat(table.snapshots().map(this::step), table.all().stream().map(this::step))
        .takeWhile(_ -> changes.size() < MAX_CHANGES)
        .forEach(changes::addAll);
    return new Decision<>(changes, () -> true);
  }

  private List<Change> step(FileSystemSnapshotRecord snapshot) {
    boolean orphaned = !catalog.hasSource(snapshot);
    if (snapshot.state() == State.DELETED) {
      return orphaned || isReleased(snapshot) ? List.of(new Change.Remove(snapshot)) : List.of();
    }
    return orphaned
            || (!snapshot.isListed()
                && !blocks.isInTurn(catalog.source(snapshot).origin().metadataVolume()))
        ? catalog.delete(snapshot)
        : List.of();
  }

  /** A report from before the release would otherwise show an unknown pin. */
  private boolean isReleased(FileSystemSnapshotRecord snapshot) {
    return snapshot.pin() == Pin.NONE
        && views
            .assignments()
            .report(catalog.source(snapshot))
            .filter(one -> one.pins().ids().contains(snapshot.id().value()))
            .isEmpty();
  }

  private List<Change> step(FileSystemRecord fileSystem) {
    if (fileSystem.phase() instanceof Phase.Retained(boolean keepObjects)) {
      if (fileSystem.needsMetaserver()
          && table.snapshotsOf(fileSystem.id()).noneMatch(catalog::isListed)) {
        // Nothing is left to flatten it for.
        return List.of(new Change.Put(fileSystem.retained(keepObjects)));
      }
      return table.isNeeded(fileSystem) || table.hasNewestPoint(fileSystem)
          ? releaseData(fileSystem)
          : List.of(new Change.Put(fileSystem.purging(keepObjects)));
    }
    if (!(fileSystem.phase() instanceof Phase.Ready)) {
      return List.of();
    }
    Descent descent = fileSystem.descent();
    boolean copied =
        descent.ancestors().isEmpty() && fileSystem.volumes().stream().noneMatch(blocks::isClone);
    if (copied) {
      return descent.flattening() || descent.parent().isPresent()
          ? List.of(new Change.Put(fileSystem.with(descent.independent())))
          : List.of();
    }
    return descent.ancestors().size() > MAX_ANCESTORS || keepsReplaced(descent)
        ? flatten(fileSystem, blocks)
        : List.of();
  }

  /** The block layer keeps what snapshots need of the data volume, and frees the rest. */
  private List<Change> releaseData(FileSystemRecord retained) {
    BackingVolumes volumes = views.volumes();
    return volumes.publication(retained.origin().metadataVolume()).isPresent()
        ? List.of()
        : retained
            .origin()
            .dataVolume()
            .filter(id -> volumes.isActive(id) && !volumes.isAttached(id))
            .map(volumes::destroy)
            .stream()
            .toList();
  }

  /**
   * After a rollback, the replaced file system would otherwise outlive its last snapshot for good.
   */
  private boolean keepsReplaced(Descent descent) {
    return descent
        .parent()
        .map(Descent.Parent::fileSystem)
        .filter(id -> descent.replacedIds().contains(id) && !table.hasUserSnapshots(id))
        .isPresent();
  }

  /** No change if the file system is independent, or is being flattened. */
  static List<Change> flatten(FileSystemRecord fileSystem, BackingSnapshots blocks) {
    Descent descent = fileSystem.descent();
    List<Change> changes = new ArrayList<>();
    fileSystem.volumes().forEach(volume -> changes.addAll(blocks.flatten(volume)));
    if (!descent.flattening() && (descent.parent().isPresent() || !descent.ancestors().isEmpty())) {
      changes.add(new Change.Put(fileSystem.with(descent.withFlattening(true))));
    }
    return changes;
  }
}

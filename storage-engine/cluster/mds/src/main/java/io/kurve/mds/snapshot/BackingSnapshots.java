package io.kurve.mds.snapshot;

import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.metadata.Snapshot;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.space.UnusedChunks;
import io.kurve.mds.state.Change;
import io.kurve.mds.volume.CloneRecord;
import io.kurve.mds.volume.SnapshotRecord;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.mds.volume.VolumeTable;
import io.kurve.mds.volume.Volumes;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Snapshots and clones of the hidden volumes of shared file systems. The caller adds its own
 * changes to the last transaction, so that a file system and its volumes change together.
 */
public final class BackingSnapshots {
  private final LeaderContext context;
  private final SnapshotTable snapshotTable;
  private final VolumeTable volumeTable;
  private final Catalog catalog;
  private final Turns turns;
  private final SyncedCuts cuts;
  private final CloneBuilder builder;
  private final Volumes volumes;
  private final UnusedChunks unusedChunks;

  BackingSnapshots(
      LeaderContext context,
      Turns turns,
      SyncedCuts cuts,
      CloneBuilder builder,
      Volumes volumes,
      UnusedChunks unusedChunks) {
    this.context = context;
    this.snapshotTable = context.table(SnapshotTable.class);
    this.volumeTable = context.table(VolumeTable.class);
    this.catalog = cuts.catalog();
    this.turns = turns;
    this.cuts = cuts;
    this.builder = builder;
    this.volumes = volumes;
    this.unusedChunks = unusedChunks;
  }

  /**
   * @param leastBytes the copy is never smaller than its origin
   */
  public record Copy(SnapshotId origin, long leastBytes) {}

  /** See {@link Turns}. {@link #cut} and {@link #copy} need the turn of their volumes. */
  public <T> CompletionStage<T> inTurn(
      List<VolumeId> members, Supplier<CompletionStage<T>> operation) {
    return turns.run(members, operation);
  }

  public boolean isInTurn(VolumeId volume) {
    return turns.isTaken(volume);
  }

  /**
   * @param members hidden volumes and those of users
   * @param finish runs in the decision that completes the snapshots, and may refuse them
   */
  public CompletionStage<List<SnapshotRecord>> cut(
      String requestId,
      String name,
      List<VolumeId> members,
      boolean group,
      Function<List<SnapshotRecord>, List<Change>> finish) {
    return cuts.take(new Cuts.Order(requestId, members, name, group, Optional.of(finish)));
  }

  /** What the request has taken of users' volumes; empty unless these are exactly those volumes. */
  public Optional<List<Snapshot>> takenBy(String requestId, List<VolumeId> members) {
    List<SnapshotRecord> taken =
        catalog
            .listed()
            .filter(one -> one.request().id().equals(requestId) && !catalog.isBacking(one))
            .toList();
    List<Snapshot> matching =
        members.stream()
            .flatMap(volume -> catalog.listed(volume).filter(taken::contains))
            .map(catalog::describe)
            .toList();
    return Optional.of(matching)
        .filter(all -> all.size() == taken.size() && all.size() == members.size());
  }

  public Optional<Snapshot> find(SnapshotId id) {
    return snapshotTable.snapshot(id).filter(Catalog::isListed).map(catalog::describe);
  }

  public List<Change> delete(SnapshotId id) {
    return catalog.deleting(id);
  }

  public boolean isClone(VolumeId volume) {
    return snapshotTable.asClone(volume).isPresent();
  }

  public List<Change> flatten(VolumeId volume) {
    return Flattens.start(
            snapshotTable.asClone(volume).stream()
                .filter(clone -> clone.phase() == CloneRecord.Phase.READY))
        .changes();
  }

  /**
   * Clones several snapshots. After a failure, no clone is left.
   *
   * @param released a volume that the last copy replaces, and that the caller destroys afterwards;
   *     its unused chunks count as free
   * @param finish runs in the decision that completes the clones, and must give them their names
   */
  public CompletionStage<Void> copy(
      String fileSystem,
      List<Copy> copies,
      Optional<VolumeId> released,
      Function<List<VolumeRecord>, List<Change>> finish) {
    CompletionStage<Optional<ReplacedVolume>> survey =
        released
            .map(id -> ReplacedVolume.survey(context, unusedChunks, id).thenApply(Optional::of))
            .orElseGet(() -> CompletableFuture.completedStage(Optional.empty()));
    return survey
        .thenCompose(replaced -> prepare(fileSystem, copies, replaced))
        .thenCompose(mapped -> context.gate().write(() -> decideFinish(fileSystem, mapped, finish)))
        .thenAccept(_ -> {});
  }

  private CompletionStage<List<CloneRecord>> prepare(
      String fileSystem, List<Copy> copies, Optional<ReplacedVolume> replaced) {
    List<CloneRecord> mapped = new ArrayList<>();
    CompletionStage<Void> all = CompletableFuture.allOf();
    for (Copy copy : copies) {
      CopyPlan plan = new CopyPlan(fileSystem, copy, replaced, copy.equals(copies.getLast()));
      all = all.thenCompose(_ -> builder.prepare(plan)).thenAccept(mapped::add);
    }
    return all.thenApply(_ -> mapped);
  }

  private Decision<Boolean> decideFinish(
      String fileSystem,
      List<CloneRecord> mapped,
      Function<List<VolumeRecord>, List<Change>> finish) {
    if (builder.isFinished(mapped.getFirst())) {
      return Decision.reply(true);
    }
    List<Change> changes = new ArrayList<>();
    List<VolumeRecord> made = new ArrayList<>();
    for (CloneRecord clone : mapped) {
      catalog.requireReadable(snapshotTable.originOf(clone));
      made.add(builder.unfinished("file system " + fileSystem, clone));
      changes.add(new Change.Put(clone.in(CloneRecord.Phase.READY)));
    }
    changes.addAll(finish.apply(made));
    return new Decision<>(changes, () -> true);
  }

  private final class CopyPlan implements CloneBuilder.Start {
    private final String fileSystem;
    private final Copy copy;
    private final Optional<ReplacedVolume> replaced;
    private final boolean inherits;

    CopyPlan(String fileSystem, Copy copy, Optional<ReplacedVolume> replaced, boolean inherits) {
      this.fileSystem = fileSystem;
      this.copy = copy;
      this.replaced = replaced;
      this.inherits = inherits;
    }

    @Override
    public String subject() {
      return "file system " + fileSystem;
    }

    @Override
    public SnapshotRecord origin() {
      return catalog.byId(copy.origin());
    }

    @Override
    public VolumeRecord begin(VolumeId id, SnapshotRecord origin) {
      String pool = volumeTable.poolOf(origin);
      long sizeBytes = Math.max(copy.leastBytes(), origin.content().sizeBytes());
      String name = "of " + subject();
      volumeTable.requireWithinLimits(name, 1, sizeBytes);
      volumes.space(pool).refuseTooMuch(name, sizeBytes, freedBytes());
      return VolumeRecord.unfinishedClone(
          id, origin.content(), sizeBytes, false, pool, context.now());
    }

    @Override
    public boolean needsSpace(SegmentMap segment) {
      return true;
    }

    @Override
    public BitSet inherited(SegmentMap segment) {
      return replaced
          .filter(_ -> inherits)
          .map(old -> old.inherited(segment))
          .orElseGet(BitSet::new);
    }

    @Override
    public long freedBytes() {
      return replaced.map(old -> old.freedBytes(volumes)).orElse(0L);
    }
  }
}

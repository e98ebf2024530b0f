package io.kurve.mds.snapshot;

import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Volume;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Change;
import io.kurve.mds.volume.CloneRecord;
import io.kurve.mds.volume.SnapshotRecord.State;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.VolumeTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs the operations that take several transactions, one at a time for each volume: taking a
 * snapshot, cloning and rolling back.
 *
 * <p>Such an operation is never resumed. Whatever is unfinished outside a turn was left by a
 * failure or by an earlier leader, and is discarded; the caller's retry starts again.
 */
final class Turns {
  /** Below the number of writes that a transaction takes. */
  private static final int CHANGES_AT_ONCE = 100;

  private final LeaderContext context;
  private final SnapshotTable snapshotTable;
  private final VolumeTable volumeTable;

  /** The end of the last queued turn, by the volume's first id. */
  private final Map<VolumeId, CompletableFuture<Void>> lastTurn = new TreeMap<>();

  Turns(LeaderContext context) {
    this.context = context;
    this.snapshotTable = context.table(SnapshotTable.class);
    this.volumeTable = context.table(VolumeTable.class);
  }

  /**
   * @param volumes those that are snapshotted, or whose snapshot is cloned
   */
  <T> CompletionStage<T> run(List<VolumeId> volumes, Supplier<CompletionStage<T>> operation) {
    Set<VolumeId> keys = keys(volumes);
    CompletableFuture<Void> end = new CompletableFuture<>();
    List<CompletableFuture<Void>> earlier = new ArrayList<>();
    keys.forEach(key -> Optional.ofNullable(lastTurn.put(key, end)).ifPresent(earlier::add));
    return CompletableFuture.allOf(earlier.toArray(CompletableFuture<?>[]::new))
        .thenCompose(_ -> discardUnfinished(volumes))
        .thenCompose(_ -> operation.get())
        .whenComplete((_, _) -> {
          keys.forEach(key -> lastTurn.remove(key, end));
          // Through the loop, so that a long queue does not overflow the stack.
          context.loop().execute(() -> end.complete(null));
        });
  }

  boolean isTaken(VolumeId volume) {
    return lastTurn.containsKey(snapshotTable.firstId(volume));
  }

  private Set<VolumeId> keys(List<VolumeId> volumes) {
    return volumes.stream()
        .map(snapshotTable::firstId)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** For the operation that has the turn of these volumes. */
  CompletionStage<Void> discardUnfinished(List<VolumeId> volumes) {
    return discard(keys(volumes)::contains);
  }

  /**
   * Discards what belongs to no running operation, including hidden snapshots without dependants.
   */
  CompletionStage<Void> discardAbandoned() {
    return discard(key -> !lastTurn.containsKey(key));
  }

  private CompletionStage<Void> discard(Predicate<VolumeId> keys) {
    return context
        .gate()
        .write(() -> {
          List<Change> changes =
              leftovers(volume -> keys.test(snapshotTable.firstId(volume)))
                  .limit(CHANGES_AT_ONCE)
                  .toList();
          return new Decision<>(changes, changes::size);
        })
        .thenCompose(count ->
            count < CHANGES_AT_ONCE ? CompletableFuture.completedStage(null) : discard(keys));
  }

  private Stream<Change> leftovers(Predicate<VolumeId> volumes) {
    Stream<Change> snapshots =
        snapshotTable.snapshots().stream()
            .filter(snapshot ->
                snapshot.state() == State.TAKING
                    || (snapshot.state() == State.HIDDEN && !snapshotTable.hasDependants(snapshot)))
            .filter(snapshot -> volumes.test(snapshot.volume()))
            .map(snapshot -> new Change.Put(snapshot.in(State.DROPPING)));
    Stream<Change> clones =
        snapshotTable.clones().stream()
            .filter(clone ->
                clone.phase() == CloneRecord.Phase.MAPPING && volumes.test(clone.origin().volume()))
            .flatMap(clone -> volumeTable.volume(clone.volume()).stream())
            .filter(volume -> volume.state() == Volume.State.ACTIVE)
            .map(volume -> new Change.Put(volume.deleting()));
    return Stream.concat(snapshots, clones);
  }
}

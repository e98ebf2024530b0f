package io.kurve.mds.snapshot;

import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.SnapshotStep;
import io.kurve.core.metadata.Snapshots;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Change;
import io.kurve.mds.volume.Purge;
import io.kurve.mds.volume.SnapshotRecord;
import io.kurve.mds.volume.SnapshotRecord.State;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.VolumeTable;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends Drop for every DROPPING snapshot, and removes the record when each copyset of the volume
 * has confirmed. A new leader starts again from the records.
 */
final class Drops {
  private static final Logger LOG = LoggerFactory.getLogger(Drops.class);
  private static final int AT_ONCE = 2 * Snapshots.MOST_PER_GROUP;

  private final LeaderContext context;
  private final SnapshotTable snapshotTable;
  private final VolumeTable volumeTable;
  private final CopysetCalls calls;
  private final Purge purge;
  private final BooleanSupplier metadataIsCurrent;
  private final Map<SnapshotId, Set<CopysetKey>> confirmed = new TreeMap<>();
  private final Set<SnapshotId> running = new TreeSet<>();

  Drops(LeaderContext context, CopysetCalls calls, Purge purge, BooleanSupplier metadataIsCurrent) {
    this.context = context;
    this.snapshotTable = context.table(SnapshotTable.class);
    this.volumeTable = context.table(VolumeTable.class);
    this.calls = calls;
    this.purge = purge;
    this.metadataIsCurrent = metadataIsCurrent;
  }

  /** Starts the drops that can make progress. */
  void resume() {
    if (!metadataIsCurrent.getAsBoolean() || context.gate().ended()) {
      return;
    }
    List<SnapshotRecord> waiting =
        snapshotTable.snapshots().stream()
            .filter(
                snapshot -> snapshot.state() == State.DROPPING && !running.contains(snapshot.id()))
            .toList();
    // Newest first: the drop of a failed cut ends holds.
    for (SnapshotRecord snapshot : waiting.reversed()) {
      if (running.size() < AT_ONCE) {
        start(snapshot);
      }
    }
  }

  private void start(SnapshotRecord snapshot) {
    List<CopysetId> left = unconfirmed(snapshot);
    List<CopysetId> reachable = left.stream().filter(calls::hasQuorum).toList();
    if (reachable.isEmpty() && !left.isEmpty()) {
      return;
    }
    running.add(snapshot.id());
    Set<CopysetKey> done = confirmed.computeIfAbsent(snapshot.id(), _ -> new TreeSet<>());
    Lineage lineage = snapshotTable.lineage(volumeTable.volume(snapshot.volume()).orElseThrow());
    SnapshotStep drop = new SnapshotStep.Drop(snapshot.epoch());
    context.background(
        CopysetCalls.all(
                reachable.stream()
                    .map(copyset ->
                        calls
                            .stepWhile(() -> isDropping(snapshot), copyset, lineage, drop)
                            .thenApply(answer -> done.add(answer.copyset()))))
            .thenCompose(_ -> context.gate().write(() -> decideRemove(snapshot)))
            .whenComplete((removed, failure) -> {
              running.remove(snapshot.id());
              if (failure != null) {
                LOG.warn(
                    "dropping {} is delayed: {}",
                    snapshot.id(),
                    LeaderContext.cause(failure).getMessage());
              } else if (removed) {
                confirmed.remove(snapshot.id());
                purge.resume();
              }
            }));
  }

  private List<CopysetId> unconfirmed(SnapshotRecord snapshot) {
    if (isLeftToPurge(snapshot.volume())) {
      return List.of();
    }
    return calls.unconfirmed(
        volumeTable.everGranted(snapshot.volume()),
        confirmed.getOrDefault(snapshot.id(), Set.of()));
  }

  /**
   * The purge removes a deleted volume's last snapshots. If an audit brought them back, some
   * copysets have purged the volume already, and would refuse a Drop.
   */
  private boolean isLeftToPurge(VolumeId volume) {
    return volumeTable.volume(volume).filter(snapshotTable::retains).isPresent()
        && snapshotTable.snapshotsOf(volume).stream()
            .allMatch(one -> one.state() == State.DROPPING);
  }

  /** False if an audit has brought the snapshot back. */
  private boolean isDropping(SnapshotRecord snapshot) {
    return snapshotTable
        .snapshot(snapshot.id())
        .filter(now -> now.state() == State.DROPPING)
        .isPresent();
  }

  private Decision<Boolean> decideRemove(SnapshotRecord snapshot) {
    return isDropping(snapshot) && unconfirmed(snapshot).isEmpty()
        ? new Decision<>(List.of(new Change.Remove(snapshot)), () -> true)
        : Decision.reply(false);
  }
}

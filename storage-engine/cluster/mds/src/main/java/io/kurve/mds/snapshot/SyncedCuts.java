package io.kurve.mds.snapshot;

import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.VolumeSync;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Change;
import io.kurve.mds.volume.SnapshotRecord;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.SyncRounds;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.mds.volume.VolumeRules;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Starts the sync before a snapshot, and records its result with the snapshot. */
record SyncedCuts(LeaderContext context, Catalog catalog, Cuts cuts, SyncRounds rounds) {

  CompletionStage<VolumeSync.Progress> sync(String requestId, List<VolumeId> volumes) {
    VolumeRules.label("a request id", requestId);
    return context.gate().read(() -> rounds.progress(requestId, () -> toSync(requestId, volumes)));
  }

  /** None for a retry whose snapshots exist: a sync now says nothing about those. */
  private List<VolumeRecord> toSync(String requestId, List<VolumeId> volumes) {
    boolean taken =
        volumes.stream()
            .flatMap(volume -> catalog.listed(volume))
            .anyMatch(snapshot -> snapshot.request().id().equals(requestId));
    return taken ? List.of() : volumes.stream().map(catalog::userVolume).toList();
  }

  /** The caller must have the turn of the volumes. */
  CompletionStage<List<SnapshotRecord>> take(Cuts.Order order) {
    Map<VolumeId, VolumeSync.Result> results = rounds.finish(order.requestId());
    if (results.isEmpty()
        || context.table(ClusterTable.class).format() < ClusterFormat.WITH_SYNC_OUTCOMES) {
      return cuts.take(order);
    }
    return cuts.take(order)
        .thenCompose(taken -> context.gate().write(() -> decideRecord(taken, results)));
  }

  private Decision<List<SnapshotRecord>> decideRecord(
      List<SnapshotRecord> taken, Map<VolumeId, VolumeSync.Result> results) {
    List<SnapshotRecord> recorded = new ArrayList<>();
    List<Change> changes = new ArrayList<>();
    for (SnapshotRecord snapshot : taken) {
      // The snapshot may have been deleted meanwhile.
      Optional<SnapshotRecord> stored =
          context.table(SnapshotTable.class).snapshot(snapshot.id()).filter(Catalog::isListed);
      VolumeSync.Result result = results.get(snapshot.volume());
      if (result != null && stored.isPresent() && stored.get().sync().isEmpty()) {
        recorded.add(stored.get().withSync(result));
        changes.add(new Change.Put(recorded.getLast()));
      } else {
        recorded.add(stored.orElse(snapshot));
      }
    }
    return new Decision<>(changes, () -> recorded);
  }
}

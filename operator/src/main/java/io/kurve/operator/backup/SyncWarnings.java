package io.kurve.operator.backup;

import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.SnapshotHandle;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.Reason;
import io.kurve.operator.cluster.ClusterAccess;
import io.kurve.operator.cluster.Clusters;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import io.kurve.operator.kubernetes.VolumeSnapshots;
import io.kurve.operator.reconcile.OperatorContext;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gives a VolumeSnapshot an event if its volume was not synced. CSI can't return a warning. */
public record SyncWarnings(OperatorContext context, Clusters clusters) {
  private static final Logger LOG = LoggerFactory.getLogger(SyncWarnings.class);

  /** Shorter than the life of an event, so that no warning is repeated. */
  private static final Duration MAX_AGE = Duration.ofMinutes(5);

  public void reconcile() {
    for (KurveCluster cluster : Pages.all(context.client().resources(KurveCluster.class))) {
      clusters.access(Owned.name(cluster)).ifPresent(this::warn);
    }
  }

  private void warn(ClusterAccess cluster) {
    Map<String, String> problems = recentProblems(cluster);
    if (problems.isEmpty()) {
      return;
    }
    new VolumeSnapshots(context.client())
        .byHandle(problems.keySet())
        .forEach((handle, snapshot) ->
            context
                .statuses()
                .tellOnce(
                    snapshot,
                    Reason.SnapshotNotSynced,
                    "the volume was not synced, so recently written files may be missing ("
                        + problems.get(handle)
                        + ") — to include them, run `sync` in the pod and take another snapshot",
                    "not-synced-" + snapshot.getMetadata().getUid()));
  }

  /** By handle. Closes the cluster. */
  private Map<String, String> recentProblems(ClusterAccess cluster) {
    Map<String, String> problems = new TreeMap<>();
    Instant since = context.clock().instant().minus(MAX_AGE);
    try (cluster) {
      for (Snapshot snapshot :
          Stages.await(cluster.engine().snapshots().listSnapshots(Optional.empty()))) {
        snapshot
            .sync()
            .filter(sync -> !sync.isSynced() && snapshot.created().isAfter(since))
            .ifPresent(sync ->
                problems.put(
                    SnapshotHandle.Kind.SNAPSHOT.of(cluster.id(), snapshot.id()).toString(),
                    sync.problem()));
      }
    } catch (KurveException e) {
      // The cluster's status reports an MDS that is down or older.
      LOG.debug("cluster {} did not list its snapshots: {}", cluster.id(), e.oneLine());
    }
    return problems;
  }
}

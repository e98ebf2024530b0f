package io.kurve.operator.volume;

import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ClusterInspection.ClusterStatus;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.KurveVolume;
import io.kurve.operator.engine.Answer;
import io.kurve.operator.engine.Engine;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import io.kurve.operator.reconcile.OperatorContext;
import io.kurve.operator.reconcile.Reconciliation;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Shows each volume and each shared file system as a KurveVolume. This runs on a thread of its own,
 * so that thousands of writes never hold up the pass over a cluster (ADR 227).
 */
public final class Mirrors {
  private static final Logger LOG = LoggerFactory.getLogger(Mirrors.class);

  private final OperatorContext context;
  private final Function<String, Optional<Reconciliation>> openCluster;

  /** By the cluster's name. */
  private final Map<String, VolumeSurvey> surveys = new ConcurrentHashMap<>();

  /** By the cluster's name; see {@link MirrorRound#run}. */
  private final Map<String, String> cursors = new HashMap<>();

  public Mirrors(OperatorContext context, Function<String, Optional<Reconciliation>> openCluster) {
    this.context = context;
    this.openCluster = openCluster;
  }

  /**
   * One round over all clusters, from one thread.
   *
   * @param objects all KurveVolumes; they may be out of date, and are not changed
   */
  public void reconcile(List<KurveVolume> objects) {
    List<String> clusters =
        Pages.stream(context.client().resources(KurveCluster.class)).map(Owned::name).toList();
    surveys.keySet().retainAll(clusters);
    cursors.keySet().retainAll(clusters);
    MirrorWrites writes = new MirrorWrites(context.client());
    for (String name : clusters) {
      try {
        openCluster.apply(name).ifPresent(cluster -> reconcile(cluster, writes, objects));
      } catch (KubernetesClientException | KurveException e) {
        LOG.warn(
            "the round over the KurveVolumes of cluster {} failed and will be retried", name, e);
      }
    }
    // A round may have created these while their cluster was being deleted.
    for (KurveVolume object : objects) {
      String cluster = Owned.label(object, KurveVolume.MIRROR);
      if (!cluster.isEmpty() && !clusters.contains(cluster)) {
        writes.delete(object);
      }
    }
    writes.logRefusals();
  }

  VolumeSurvey surveyOf(Reconciliation cluster) {
    return surveys.computeIfAbsent(cluster.name(), _ -> new VolumeSurvey());
  }

  private void reconcile(Reconciliation cluster, MirrorWrites writes, List<KurveVolume> objects) {
    Optional<List<VolumeView>> volumes;
    try (Engine _ = cluster.engine()) {
      volumes = volumesOf(cluster);
    }
    volumes.ifPresent(known ->
        cursors.put(
            cluster.name(),
            new MirrorRound(cluster, surveyOf(cluster), writes, objects)
                .run(known, cursors.getOrDefault(cluster.name(), ""))));
  }

  /** Empty unless the MDS answers every call. The cluster's status reports an MDS that is down. */
  private Optional<List<VolumeView>> volumesOf(Reconciliation cluster) {
    Engine mds = cluster.engine();
    Optional<ClusterStatus> status = Answer.of(mds.inspection().status()).value();
    Optional<List<Pool>> pools =
        status.flatMap(_ -> Answer.orNoneIfUnsupported(Answer.of(mds.pools().listPools())));
    VolumeSurvey survey = surveyOf(cluster);
    // Users' KurveVolumes show this health too, also if a later call fails.
    pools.ifPresent(
        known -> survey.refreshHealth(status.orElseThrow(), known, context.clock().instant()));
    Optional<List<SharedFileSystem>> fileSystems =
        pools.flatMap(
            _ -> Answer.orNoneIfUnsupported(Answer.of(mds.fileSystems().listFileSystems())));
    return fileSystems
        .flatMap(_ -> Answer.of(mds.provisioning().allProvisioned()).value())
        .map(volumes -> {
          survey.refreshUsage(cluster, volumes.size());
          return Stream.concat(
                  volumes.stream().map(volume -> VolumeView.of(cluster.id(), volume, survey)),
                  fileSystems.orElseThrow().stream()
                      .flatMap(
                          one -> VolumeView.of(cluster.id(), one, status.orElseThrow()).stream()))
              .toList();
        });
  }
}

package io.kurve.operator.cluster;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.apps.DaemonSet;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.kurve.core.id.ClusterId;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.Reason;
import io.kurve.operator.etcd.EtcdVolumes;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Manifests;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.reconcile.ClusterSecret;
import io.kurve.operator.reconcile.OperatorContext;
import io.kurve.operator.reconcile.Report;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds a cluster's Secret. Creates the Secret for a new cluster, and for a recovery that is
 * ordered.
 */
record ClusterIdentity(OperatorContext context, KurveCluster cluster, Owned owned, Report report) {

  /** If the result is empty, the report says why. */
  Optional<ClusterSecret> secret() {
    Optional<ClusterSecret> found = ClusterSecret.find(context, Owned.name(cluster));
    String known = report.clusterId;
    if (known != null && found.isEmpty() && cluster.getStatus().foundClusters() != null) {
      report.foundClusters = cluster.getStatus().foundClusters();
      return stop(
          Reason.SecretLost,
          "Secret %s is missing — restore the earlier cluster's Secret, or delete this KurveCluster and apply it again"
              .formatted(name()));
    }
    if (known != null && found.isEmpty()) {
      return recreate(
          known,
          "Secret %s of cluster %s is missing; running pods continue, but nothing is recreated — restore the Secret"
              .formatted(name(), known));
    }
    if (known != null) {
      return found
          .filter(secret -> secret.belongsTo(known) || wasFound(secret))
          .map(this::accept)
          .or(() ->
              stop(
                  Reason.SecretLost,
                  "Secret %s does not belong to cluster %s; running pods continue, but nothing is recreated — restore the right Secret, or move this Secret away"
                      .formatted(name(), known)));
    }
    if (found.isEmpty() && hasRetainedEtcd()) {
      String problem =
          "the etcd volumes of an earlier cluster exist, but its Secret %s is missing — restore the Secret, or abandon that etcd with `kubectl delete pvc,pv --namespace %s -l %s=%s,%s=etcd`"
              .formatted(
                  name(), context.namespace(), Owned.CLUSTER, Owned.name(cluster), Owned.ROLE);
      Optional<String> earlier = idOfRetainedEtcd();
      report.foundClusters = earlier.map(List::of).orElse(null);
      return earlier.isPresent()
          ? recreate(earlier.get(), problem)
          : stop(Reason.SecretLost, problem);
    }
    ClusterSecret secret = found.orElseGet(() -> ClusterSecret.create(context, cluster));
    return secret.fits(cluster.getSpec())
        ? Optional.of(accept(secret))
        : stop(
            Reason.Refused,
            "a cluster of this name was retained with %s — apply the same settings, or use another name"
                .formatted(secret.shape()));
  }

  /** The user has put the Secret of an earlier cluster in the place of the unused Secret. */
  private boolean wasFound(ClusterSecret secret) {
    List<String> found = cluster.getStatus().foundClusters();
    return found != null
        && found.contains(secret.id().toString())
        && secret.fits(cluster.getSpec());
  }

  private ClusterSecret accept(ClusterSecret secret) {
    if (!secret.id().toString().equals(report.clusterId)) {
      if (report.clusterId != null) {
        // These objects have the id of a cluster that has never served.
        DriverContacts.forget(context, Owned.name(cluster));
        owned.all(DaemonSet.class).forEach(owned::delete);
        owned.all(StatefulSet.class).forEach(owned::delete);
      }
      report.clusterId = secret.id().toString();
      report.write();
    }
    return secret;
  }

  private Optional<ClusterSecret> recreate(String id, String problem) {
    RecoveryAnnotations wanted = RecoveryAnnotations.of(cluster, ClusterId.parse(id), report);
    if (!wanted.isNewOrder(report)) {
      return stop(Reason.SecretLost, problem + ", or " + wanted.nextStep());
    }
    report.foundClusters = null;
    int members =
        owned.of(StatefulSet.class, PodRole.ETCD).stream()
            .findFirst()
            .map(set -> set.getSpec().getReplicas())
            .orElse(owned.of(PersistentVolume.class, PodRole.ETCD).size());
    return Optional.of(
        accept(
            ClusterSecret.create(
                context,
                cluster,
                wanted.id(),
                members == 0 ? cluster.getSpec().etcd().members() : members,
                DiskRecoverySteps.AFTER_LOST_SECRET)));
  }

  private boolean hasRetainedEtcd() {
    return Stream.<HasMetadata>concat(
            owned.of(PersistentVolume.class, PodRole.ETCD).stream(),
            owned.of(PersistentVolumeClaim.class, PodRole.ETCD).stream())
        .anyMatch(volume -> !volume.isMarkedForDeletion());
  }

  private Optional<String> idOfRetainedEtcd() {
    return owned.of(PersistentVolume.class, PodRole.ETCD).stream()
        .flatMap(volume -> EtcdVolumes.clusterIdOf(volume).stream())
        .findFirst();
  }

  private String name() {
    return Manifests.secretName(Owned.name(cluster));
  }

  private Optional<ClusterSecret> stop(Reason reason, String message) {
    report.find(Condition.READY, Finding.not(reason, message));
    return Optional.empty();
  }
}

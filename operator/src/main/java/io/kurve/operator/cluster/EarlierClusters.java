package io.kurve.operator.cluster;

import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.kurve.core.id.ClusterId;
import io.kurve.core.unit.Count;
import io.kurve.operator.api.ClusterConditions;
import io.kurve.operator.api.Reason;
import io.kurve.operator.disk.DiskVolumes;
import io.kurve.operator.disk.FoundStores;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.reconcile.ClusterSecret;
import io.kurve.operator.reconcile.Reconciliation;
import io.kurve.operator.reconcile.Report;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Keeps a new cluster from starting over an earlier cluster's data (rule 59), and turns the new
 * cluster into the earlier cluster when a recovery is ordered.
 */
record EarlierClusters(
    Reconciliation reconciliation, ClusterSecret secret, Report report, StoreWatch watch) {

  /** Why the first MDS must not start. */
  Optional<Finding> obstacle() {
    Owned owned = reconciliation.owned();
    String order =
        reconciliation
            .cluster()
            .getMetadata()
            .getAnnotations()
            .getOrDefault(RecoveryAnnotations.ORDER, "")
            .strip();
    if (!secret.ordersBootstrap()
        || !owned.of(StatefulSet.class, PodRole.MDS).isEmpty()
        || (order.isEmpty()
            && Boolean.TRUE.equals(reconciliation.spec().ignoreEarlierClusters()))) {
      return Optional.empty();
    }
    // This cluster has created no claim yet, so the user has brought these back.
    DiskVolumes claims = new DiskVolumes(reconciliation);
    if (claims.anyExists()) {
      var _ = claims.apply(List.of());
    }
    FoundStores stores = FoundStores.search(reconciliation);
    Set<String> known = ClusterSecret.allIds(reconciliation.context());
    List<String> found =
        stores.selected().stream()
            .map(store -> store.cluster().toString())
            .filter(id -> !known.contains(id))
            .distinct()
            .sorted()
            .toList();
    Optional<Finding> silence =
        stores.obstacle(owned).map(why -> Finding.not(Reason.WaitingForDisks, why));
    if (found.isEmpty()) {
      return silence.or(() ->
          order.isEmpty()
              ? Optional.empty()
              : Optional.of(
                  Finding.not(
                      Reason.NoSuchDisk,
                      "a recovery is ordered, but neither the selected disks nor the folder hold an earlier cluster — use the earlier cluster's values and start its nodes, or remove the annotation "
                          + RecoveryAnnotations.ORDER)));
    }
    report.foundClusters = found;
    removeUnusedEtcd();
    ClusterId earlier =
        ClusterId.parse(
            found.stream().filter(order::equalsIgnoreCase).findFirst().orElse(found.getFirst()));
    RecoveryAnnotations wanted = RecoveryAnnotations.of(reconciliation.cluster(), earlier, report);
    if (!wanted.isNewOrder(report)) {
      watch.reset();
      return Optional.of(describe(found, stores, wanted));
    }
    return silence.or(() -> Optional.of(obey(stores, wanted)));
  }

  private static Finding describe(
      List<String> found, FoundStores stores, RecoveryAnnotations wanted) {
    String clusters =
        found.stream()
            .map(id ->
                "%s (%s)".formatted(id, Count.of(stores.of(ClusterId.parse(id)).size(), "disk")))
            .collect(Collectors.joining(", "));
    return Finding.not(
        Reason.EarlierClusterFound,
        "the disks hold data of the earlier %s %s, and are left untouched — set spec.ignoreEarlierClusters to start an empty cluster, or %s"
            .formatted(
                Count.form(found.size(), "cluster", "clusters"),
                clusters,
                stores.keepCopies(wanted.id())
                    ? wanted.nextStep()
                    : "restore its Secret and metadata, because disks below cluster format 4 keep no copy (docs/operate/metadata.md)"));
  }

  private Finding obey(FoundStores stores, RecoveryAnnotations wanted) {
    return wanted
        .refusal(false, stores.keepCopies(wanted.id()))
        .map(this::refuse)
        .orElseGet(() ->
            switch (watch.observe(
                stores.of(wanted.id()), reconciliation.context().clock().instant())) {
              case WATCHING -> Finding.not(Reason.Recovering, StoreWatch.WATCHING);
              case IN_USE -> refuse(wanted.refused(StoreWatch.IN_USE));
              case IDLE -> adopt(wanted);
            });
  }

  private Finding refuse(Finding refusal) {
    report.find(ClusterConditions.RECOVERED_FROM_DISKS, refusal);
    return Finding.not(Reason.EarlierClusterFound, refusal.message());
  }

  /** etcd has started beside the search, holds nothing, and has the unused id in its paths. */
  private void removeUnusedEtcd() {
    Owned owned = reconciliation.owned();
    owned.of(StatefulSet.class, PodRole.ETCD).forEach(owned::delete);
    if (reconciliation.spec().etcd().usesNodeFolders()) {
      owned.of(PersistentVolume.class, PodRole.ETCD).forEach(owned::delete);
      owned.of(PersistentVolumeClaim.class, PodRole.ETCD).forEach(owned::delete);
    }
  }

  private Finding adopt(RecoveryAnnotations wanted) {
    secret.adopt(
        reconciliation.context(),
        wanted.id(),
        new DiskRecoverySteps(reconciliation, secret, report, watch).orderWithNewKey());
    return Finding.not(
        Reason.Recovering, "the recovery of cluster " + wanted.id() + " has been ordered");
  }
}

package io.kurve.operator.cluster;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Manifests;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.kubernetes.Pods;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The servers of a cluster's metadata: etcd, then the MDS. */
final class MetadataServers {

  /** How a member ends that is empty and finds no etcd to join. */
  private static final int EXIT_NOTHING_TO_JOIN = 3;

  private final Reconciliation reconciliation;
  private final Owned owned;
  private final Manifests manifests;

  MetadataServers(Reconciliation reconciliation) {
    this.reconciliation = reconciliation;
    this.owned = reconciliation.owned();
    this.manifests = reconciliation.manifests();
  }

  /** Holds when etcd has its majority. */
  Finding applyEtcd() {
    if (reconciliation.spec().etcd().storageClassName() == null) {
      for (String pod : manifests.etcdPods()) {
        reconciliation.ensureLocalVolume(
            PodRole.ETCD, pod, this::nodeForEtcd, manifests.etcdFolder());
      }
      int placed = owned.of(PersistentVolume.class, PodRole.ETCD).size();
      if (placed < manifests.etcdPods().size()) {
        return Finding.not(
            Reason.TooFewNodes,
            "etcd needs %d ready nodes that match chunkservers.nodeSelector and the placements of etcd and chunkservers, but found %d — add nodes or tolerations, or recreate the cluster with etcd.members 1"
                .formatted(manifests.etcdPods().size(), placed));
      }
    }
    applySet(PodRole.ETCD, manifests.etcdPods());
    owned.apply(StatefulSet.class, manifests.etcd());
    return etcdFinding();
  }

  /** One without a member; of a failure domain without one, if there is such. */
  private Optional<Node> nodeForEtcd() {
    Set<String> taken =
        owned.of(PersistentVolume.class, PodRole.ETCD).stream()
            .flatMap(volume ->
                volume.getSpec().getNodeAffinity().getRequired().getNodeSelectorTerms().stream())
            .flatMap(term -> term.getMatchExpressions().getFirst().getValues().stream())
            .collect(Collectors.toSet());
    List<Node> nodes = reconciliation.storageNodes();
    Function<Node, String> domain =
        node -> Owned.label(node, reconciliation.spec().failureDomainLabel());
    List<String> used =
        nodes.stream()
            .filter(node -> taken.contains(Reconciliation.hostname(node)))
            .map(domain)
            .toList();
    return nodes.stream()
        .filter(node ->
            reconciliation.takesPods(node, PodRole.ETCD)
                && reconciliation.takesPods(node, PodRole.CHUNKSERVER)
                && !taken.contains(Reconciliation.hostname(node)))
        .min(
            Comparator.comparingInt((Node node) -> Collections.frequency(used, domain.apply(node)))
                .thenComparing(Owned::name));
  }

  private Finding etcdFinding() {
    List<Pod> pods = owned.of(Pod.class, PodRole.ETCD);
    List<Pod> away = pods.stream().filter(pod -> !Pods.isReady(pod)).toList();
    int members = manifests.etcdPods().size();
    int ready = pods.size() - away.size();
    String count = ready + " of " + members + " members of etcd are ready";
    String why = away.isEmpty() ? count : count + "; " + Pods.trouble(away.getFirst());
    if (ready > members / 2) {
      return ready == members ? Finding.good(count) : new Finding(true, Reason.EtcdDegraded, why);
    }
    long empty =
        away.stream()
            .flatMap(pod -> Pods.lastEnd(pod).stream())
            .filter(end -> end.getExitCode() == EXIT_NOTHING_TO_JOIN)
            .count();
    return empty > members / 2
        ? Finding.not(
            Reason.MetastoreLost,
            "%d of %d members of etcd have no data; etcd is not bootstrapped again and no disk is touched — restore the members' volumes, or restore a copy of the metadata (docs/how-to/metadata-kubernetes.md)"
                .formatted(empty, members))
        : Finding.not(Reason.EtcdStarting, why);
  }

  /** The first ones only once etcd serves: they would end, and be started ever more slowly. */
  boolean applyMds(boolean etcdServes) {
    if (!etcdServes && owned.of(StatefulSet.class, PodRole.MDS).isEmpty()) {
      return false;
    }
    applySet(PodRole.MDS, manifests.mdsPods());
    owned.apply(StatefulSet.class, manifests.mds());
    return true;
  }

  private void applySet(PodRole role, List<String> pods) {
    pods.forEach(pod -> owned.apply(Service.class, manifests.service(role, pod)));
    owned.of(Service.class, role).stream()
        .filter(service -> !pods.contains(Owned.name(service)))
        .forEach(owned::delete);
    owned.apply(PodDisruptionBudget.class, manifests.budget(role, pods.size() - 1, true));
  }
}

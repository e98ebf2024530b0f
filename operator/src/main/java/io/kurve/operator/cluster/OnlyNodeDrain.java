package io.kurve.operator.cluster;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.operator.api.ClusterSpec;
import io.kurve.operator.failover.VolumeUsers;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import io.kurve.operator.kubernetes.Placing;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.reconcile.OnlyNode;
import io.kurve.operator.reconcile.Reconciliation;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the {@link OnlyNode} state of a cluster, and applies the disruption budgets for it. */
final class OnlyNodeDrain {
  private static final long NODES_PER_PAGE = 5;

  private OnlyNodeDrain() {}

  static OnlyNode find(KubernetesClient client, ClusterSpec spec) {
    return OnlyNode.of(
        Pages.stream(client.nodes(), NODES_PER_PAGE)
            .filter(node ->
                node.getSpec().getTaints().stream()
                    .noneMatch(taint ->
                        taint.getKey().equals("node-role.kubernetes.io/control-plane")
                            && taint.getEffect().equals("NoSchedule")
                            && Stream.of(PodRole.CHUNKSERVER, PodRole.ETCD, PodRole.MDS)
                                .noneMatch(role -> Placing.of(spec, role).tolerates(taint))))
            .limit(2)
            .toList(),
        node -> VolumeUsers.handlesOfDaemons(client, node));
  }

  /**
   * Opens the budgets before any call to a server can fail, and holds the operator until all
   * clusters have done so.
   *
   * @param needsOperator whether {@link SoleServers} need the operator on one of several nodes
   */
  static void applyBudgets(Reconciliation reconciliation, boolean needsOperator) {
    OnlyNode state = reconciliation.onlyNode();
    Owned owned = reconciliation.owned();
    if (state == OnlyNode.RELEASED) {
      Stream.of(PodRole.values())
          .filter(role -> !owned.of(PodDisruptionBudget.class, role).isEmpty())
          .forEach(role -> reconciliation.applyBudget(role, 0, 0, true));
    }
    ObjectNode operator = reconciliation.manifests().operatorBudget();
    String name = operator.at("/metadata/name").asText();
    List<PodDisruptionBudget> all =
        Pages.all(
            reconciliation
                .client()
                .resources(PodDisruptionBudget.class)
                .inNamespace(reconciliation.context().namespace()));
    Optional<PodDisruptionBudget> existing =
        all.stream().filter(budget -> Owned.name(budget).equals(name)).findFirst();
    boolean holds = state == OnlyNode.HELD || needsOperator;
    if (holds && existing.isEmpty()) {
      owned.apply(PodDisruptionBudget.class, operator);
    } else if (!holds
        && all.stream().allMatch(budget -> Owned.label(budget, OnlyNode.HOLDS).isEmpty())) {
      // Another cluster may need the budget that it has created.
      existing
          .filter(budget -> Owned.label(budget, Owned.CLUSTER).equals(reconciliation.name()))
          .ifPresent(owned::delete);
    }
  }
}

package io.kurve.operator.reconcile;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.operator.api.ClusterSpec;
import io.kurve.operator.failover.VolumeUsers;
import io.kurve.operator.kubernetes.Manifests;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import io.kurve.operator.kubernetes.Placing;
import io.kurve.operator.kubernetes.PodRole;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Orders the drain of a Kubernetes cluster's only worker node (rule 63). A pod can't stop while its
 * volume's servers are gone, and they can start nowhere else, so the servers leave last.
 *
 * <p>The kubelet's list of staged volumes decides. The MDS could not, because the drain also evicts
 * DNS.
 */
public enum OnlyNode {
  NOT_ALONE,
  /** The budgets allow no eviction. They must be closed before a drain begins. */
  HELD,
  /** The node is cordoned, and only DaemonSets still use volumes. */
  RELEASED;

  private static final String HOLDS = "kurve.io/holds-only-node";
  private static final String STAGED = "kubernetes.io/csi/" + VolumeHandle.CSI_DRIVER + "^";
  private static final long NODES_PER_PAGE = 5;

  public static OnlyNode find(KubernetesClient client, ClusterSpec spec) {
    return of(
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

  static OnlyNode of(List<Node> workers, Function<String, Set<String>> handlesOfDaemons) {
    if (workers.size() != 1) {
      return NOT_ALONE;
    }
    Node node = workers.getFirst();
    List<String> staged =
        node.getStatus().getVolumesInUse().stream()
            .filter(name -> name.startsWith(STAGED))
            .map(name -> name.substring(STAGED.length()))
            .toList();
    return Reconciliation.isBeingDrained(node)
            && handlesOfDaemons.apply(Owned.name(node)).containsAll(staged)
        ? RELEASED
        : HELD;
  }

  ObjectNode budget(Manifests manifests, PodRole role, int pods, int spare, boolean unreadyMayGo) {
    return switch (this) {
      case NOT_ALONE -> manifests.budget(role, Math.max(0, pods - spare), unreadyMayGo);
      case RELEASED -> manifests.budget(role, 0, true);
      case HELD -> {
        ObjectNode closed = manifests.budget(role, pods, unreadyMayGo);
        closed.withObject("/metadata/labels").put(HOLDS, "true");
        yield closed;
      }
    };
  }

  /**
   * Opens the budgets before any call to a server can fail, and holds the operator until all
   * clusters have done so.
   */
  public void applyBudgets(Reconciliation reconciliation) {
    Owned owned = reconciliation.owned();
    if (this == RELEASED) {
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
    if (this == HELD && existing.isEmpty()) {
      owned.apply(PodDisruptionBudget.class, operator);
    } else if (this != HELD
        && all.stream().allMatch(budget -> Owned.label(budget, HOLDS).isEmpty())) {
      existing.ifPresent(owned::delete);
    }
  }
}

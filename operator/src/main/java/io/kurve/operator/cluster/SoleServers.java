package io.kurve.operator.cluster;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.operator.failover.VolumeUsers;
import io.kurve.operator.kubernetes.Manifests;
import io.kurve.operator.kubernetes.Nodes;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.kubernetes.Pods;
import io.kurve.operator.reconcile.OnlyNode;
import io.kurve.operator.reconcile.Reconciliation;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Orders the drain of a node with servers that nothing can replace, if Kubernetes has other nodes
 * (rule 63). A pod can't stop while its volume has no quorum, so these servers leave last:
 *
 * <pre>
 *   the node's pods with volumes ─> chunkservers, a metaserver ─> etcd, an MDS ─> the last operator
 * </pre>
 *
 * A drain evicts at once, so a role's budget is closed beforehand. A budget can only count pods,
 * and therefore also holds the role's other pods, until their node is cordoned.
 */
final class SoleServers {
  private static final long NODES_PER_PAGE = 5;

  /**
   * @param node empty while the pod has none
   * @param sole whether I/O stalls while the pod's node is drained
   */
  record Server(PodRole role, String node, boolean sole) {}

  /**
   * @param heldRoles the roles whose budgets must allow no eviction now
   * @param needsOperator whether a drain could evict the operator before a sole server has left
   */
  record DrainOrder(Set<PodRole> heldRoles, boolean needsOperator) {
    static final DrainOrder NONE = new DrainOrder(Set.of(), false);
  }

  private SoleServers() {}

  static DrainOrder drainOrder(Reconciliation reconciliation) {
    List<Server> servers =
        Stream.of(PodRole.CHUNKSERVER, PodRole.METASERVER, PodRole.ETCD, PodRole.MDS)
            .flatMap(role -> servers(reconciliation, role))
            .toList();
    if (servers.stream().noneMatch(Server::sole)) {
      return DrainOrder.NONE;
    }
    List<Node> drained =
        Nodes.summaries(reconciliation.client(), Map.of()).stream()
            .filter(Nodes::isBeingDrained)
            .toList();
    Set<String> nodes = new HashSet<>(nodesOfOperator(reconciliation));
    drained.stream().filter(Nodes::isReady).map(Owned::name).forEach(nodes::add);
    return new DrainOrder(
        heldRoles(reconciliation, servers, drained),
        servers.stream().anyMatch(server -> server.sole() && nodes.contains(server.node())));
  }

  private static Set<String> nodesOfOperator(Reconciliation reconciliation) {
    Map<String, String> labels = new HashMap<>();
    reconciliation
        .manifests()
        .operatorBudget()
        .at("/spec/selector/matchLabels")
        .properties()
        .forEach(label -> labels.put(label.getKey(), label.getValue().asText()));
    return Pods.nodesOf(
        Pages.stream(
                reconciliation
                    .client()
                    .pods()
                    .inNamespace(reconciliation.context().namespace())
                    .withLabels(labels))
            .filter(Pods::isReady)
            .toList());
  }

  private static Set<PodRole> heldRoles(
      Reconciliation reconciliation, List<Server> servers, List<Node> drained) {
    KubernetesClient client = reconciliation.client();
    return heldRoles(
        servers,
        drained.stream().map(Owned::name).collect(Collectors.toSet()),
        name ->
            reconciliation
                .node(name)
                // The list of a dead node's kubelet never changes.
                .filter(Nodes::isReady)
                .filter(node ->
                    OnlyNode.hasLeavingUsers(node, _ -> VolumeUsers.handlesOfDaemons(client, name)))
                .isPresent());
  }

  /**
   * @param hasUsers whether a drained node still has pods with volumes that will leave
   */
  static Set<PodRole> heldRoles(
      List<Server> servers, Set<String> drained, Predicate<String> hasUsers) {
    List<Server> leaving = servers.stream().filter(one -> drained.contains(one.node())).toList();
    Predicate<Server> mustWait =
        server ->
            server.sole()
                && (hasUsers.test(server.node()) || precedesChunkservers(server, leaving));
    return servers.stream()
        .filter(Server::sole)
        .map(Server::role)
        .distinct()
        .filter(role -> {
          List<Server> own = leaving.stream().filter(one -> one.role() == role).toList();
          return own.isEmpty() || own.stream().anyMatch(mustWait);
        })
        .collect(Collectors.toSet());
  }

  /** The chunkservers' budget opens only while an MDS answers. */
  private static boolean precedesChunkservers(Server server, List<Server> leaving) {
    return (server.role() == PodRole.ETCD || server.role() == PodRole.MDS)
        && leaving.stream()
            .anyMatch(
                other -> other.role() == PodRole.CHUNKSERVER && other.node().equals(server.node()));
  }

  private static Stream<Server> servers(Reconciliation reconciliation, PodRole role) {
    List<Pod> pods =
        reconciliation.owned().of(Pod.class, role).stream()
            .filter(pod -> !Pods.hasEnded(pod))
            .toList();
    return pods.stream()
        .map(pod -> {
          String node = Objects.requireNonNullElse(pod.getSpec().getNodeName(), "");
          boolean sole =
              role == PodRole.CHUNKSERVER
                  ? reconciliation.lacksSpareReplica(Manifests.poolOf(pod))
                  : role == PodRole.ETCD
                      ? reconciliation.manifests().etcdPods().size() == 1
                      : pods.size() == 1 && !fitsElsewhere(reconciliation, role, node);
          return new Server(role, node, sole);
        });
  }

  private static boolean fitsElsewhere(Reconciliation reconciliation, PodRole role, String home) {
    return Pages.stream(reconciliation.client().nodes(), NODES_PER_PAGE)
        .anyMatch(node ->
            !Owned.name(node).equals(home)
                && !Nodes.isBeingDrained(node)
                && reconciliation.takesPods(node, role));
  }
}

package io.kurve.operator.reconcile;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.DiskAgent;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.operator.api.ClusterSpec;
import io.kurve.operator.api.ClusterState;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.PoolSpec;
import io.kurve.operator.engine.Engine;
import io.kurve.operator.kubernetes.Manifests;
import io.kurve.operator.kubernetes.Nodes;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.kubernetes.Pods;
import io.kurve.operator.kubernetes.ServerPorts;
import io.kurve.operator.kubernetes.SpotLabels;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One look at one cluster: all that its steps share.
 *
 * @param heldRoles the roles with a server that nothing can replace and that must not leave yet
 */
public record Reconciliation(
    OperatorContext context,
    KurveCluster cluster,
    ClusterId id,
    Owned owned,
    Manifests manifests,
    Engine engine,
    OnlyNode onlyNode,
    Set<PodRole> heldRoles) {
  /** Marks a budget that is closed only because one of its pods has no replacement. */
  private static final String HOLDS_SOLE_SERVER = "kurve.io/holds-sole-server";

  /** The fewest replicas that still have a majority without one of them. */
  public static final int MIN_REPLICAS_WITH_SPARE = 3;

  public Reconciliation on(OnlyNode state, Set<PodRole> held) {
    return new Reconciliation(context, cluster, id, owned, manifests, engine, state, held);
  }

  /** Lets {@code spare} of the role's pods be evicted, unless they must leave their node last. */
  public void applyBudget(PodRole role, int pods, int spare, boolean unreadyMayGo) {
    boolean held = heldRoles.contains(role);
    ObjectNode budget = onlyNode.budget(manifests, role, pods, held ? 0 : spare, unreadyMayGo);
    if (held) {
      budget.withObject("/metadata/labels").put(HOLDS_SOLE_SERVER, "true");
    }
    owned.apply(PodDisruptionBudget.class, budget);
  }

  /** Whether the role's budget is closed only to order a drain. */
  public boolean isHeld(PodRole role) {
    return onlyNode == OnlyNode.HELD || heldRoles.contains(role);
  }

  /** Whether the pool's I/O stalls while one disk is down. The spec may be ahead of the pool. */
  public boolean lacksSpareReplica(String pool) {
    Stream<Integer> reached =
        Stream.ofNullable(cluster.getStatus())
            .flatMap(status -> Stream.ofNullable(status.pools()))
            .flatMap(List::stream)
            .filter(state -> state.name().equals(pool))
            .map(ClusterState.PoolState::replicas);
    return Stream.concat(spec().poolNamed(pool).map(PoolSpec::replicas).stream(), reached)
        .anyMatch(replicas -> replicas < MIN_REPLICAS_WITH_SPARE);
  }

  public String name() {
    return Owned.name(cluster);
  }

  public ClusterSpec spec() {
    return cluster.getSpec();
  }

  public KubernetesClient client() {
    return context.client();
  }

  /** The image that a manifest gives its pods, after the user's patches. */
  public String image(ObjectNode workload) {
    return Pods.image(
        client()
            .getKubernetesSerialization()
            .convertValue(workload.at("/spec/template/spec"), PodSpec.class));
  }

  /** Those that the cluster selects for disks, by name. */
  public List<Node> storageNodes() {
    Map<String, String> selector =
        Objects.requireNonNullElse(spec().chunkservers().nodeSelector(), Map.of());
    return Nodes.summaries(client(), selector).stream()
        .sorted(Comparator.comparing(Owned::name))
        .toList();
  }

  public Optional<Node> node(@Nullable String name) {
    return Optional.ofNullable(name).map(known -> client().nodes().withName(known).get());
  }

  public boolean isCordoned(@Nullable String name) {
    return node(name).filter(Nodes::isBeingDrained).isPresent();
  }

  /** The label that marks a spot node, unless the spec selects nodes by that label. */
  public Optional<String> unwantedSpotLabel(Node node) {
    return SpotLabels.unselected(
        node, Objects.requireNonNullElse(spec().chunkservers().nodeSelector(), Map.of()));
  }

  /** Ready, and open to that role by its labels and taints. */
  public boolean takesPods(Node node, PodRole role) {
    return manifests.placing(role).admits(node) && Nodes.isReady(node);
  }

  /** The agents that are ready, by site: a node, or a claim. */
  public Map<String, DiskAgent> agents() {
    Map<String, DiskAgent> agents = new TreeMap<>();
    agentPods()
        .forEach((site, pod) ->
            agents.put(
                site,
                engine.agent(new HostAndPort(pod.getStatus().getPodIP(), ServerPorts.AGENT))));
    return agents;
  }

  /** The pods of those agents. */
  public Map<String, Pod> agentPods() {
    Map<String, Pod> pods = new TreeMap<>();
    owned.of(Pod.class, PodRole.DISK_AGENT).stream()
        .filter(Pods::isReady)
        .forEach(pod -> pods.put(pod.getSpec().getNodeName(), pod));
    owned.of(Pod.class, PodRole.CLAIM_AGENT).stream()
        .filter(Pods::isReady)
        .forEach(
            pod -> pods.put(DiskSites.siteOfClaim(Owned.label(pod, DiskSites.CLAIM_LABEL)), pod));
    return pods;
  }

  /**
   * Makes the local volume of a pod unless it is there; one that is there never moves. One whose
   * claim was deleted is opened for the next: the data is what it was.
   */
  public void ensureLocalVolume(
      PodRole role, String pod, Supplier<Optional<Node>> node, String path) {
    Optional<PersistentVolume> there =
        owned.named(PersistentVolume.class, Manifests.volumeName(pod));
    if (there.isEmpty()) {
      node.get()
          .ifPresent(found ->
              owned.apply(
                  PersistentVolume.class,
                  manifests.localVolume(role, pod, Nodes.hostname(found), path)));
    } else if (!there.get().isMarkedForDeletion()
        && "Released".equals(there.get().getStatus().getPhase())) {
      there.get().getSpec().getClaimRef().setUid(null);
      there.get().getSpec().getClaimRef().setResourceVersion(null);
      client().resource(there.get()).update();
    }
  }
}

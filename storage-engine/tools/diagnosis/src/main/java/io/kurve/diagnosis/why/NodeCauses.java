package io.kurve.diagnosis.why;

import io.kurve.core.metadata.ClusterInspection.Reason;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Nodes that are down, that are still marked as down, or that can't be drained. */
record NodeCauses(Inventory inventory, Resource cluster) {
  private static final String OUT_OF_SERVICE = "node.kubernetes.io/out-of-service";

  /**
   * @param hasVolumes whether volumes are attached to it
   */
  Optional<Reason> find(String name, boolean hasVolumes) {
    Optional<Resource> node = inventory.named("Node", name);
    boolean tainted =
        node.stream()
            .flatMap(found -> found.list("/spec/taints"))
            .anyMatch(taint -> taint.text("/key").equals(OUT_OF_SERVICE));
    if (!inventory.isDown(name)) {
      return tainted
          ? Optional.of(
              new Reason(
                  "NODE_OUT_OF_SERVICE",
                  name,
                  "node " + name + " is back, but its taint still keeps pods away",
                  "run `kubectl taint node %s %s-`".formatted(name, OUT_OF_SERVICE)))
          : Optional.empty();
    }
    Optional<Resource> condition = node.flatMap(found -> found.condition("Ready"));
    // Only Unknown means silence. The taint would fence a node whose kubelet still reports.
    if (condition.filter(ready -> !ready.text("/status").equals("Unknown")).isPresent()) {
      return Optional.of(
          new Reason(
              "NODE_DOWN",
              name,
              "node %s runs, but is not ready: %s"
                  .formatted(name, Quote.of(condition.get().text("/message"))),
              "see `kubectl describe node " + name + "` and the log of its kubelet"));
    }
    String since =
        condition
            .map(ready -> "has been down since " + ready.text("/lastTransitionTime"))
            .orElse("is gone");
    String release =
        hasVolumes && node.isPresent() && !tainted
            ? "; to use its volumes on another node meanwhile, make sure that it is powered off, and run `kubectl taint node %s %s=nodeshutdown:NoExecute`, which deletes its pods, loses their unsynced writes, and also detaches other drivers' volumes, which nothing fences"
                .formatted(name, OUT_OF_SERVICE)
            : "";
    return Optional.of(
        new Reason(
            "NODE_DOWN",
            name,
            "node " + name + " " + since + disksOn(name),
            PodCauses.powerOn(name)
                + release
                + "; if it will not return, see docs/operate/replace-node.md"));
  }

  private String disksOn(String node) {
    DiskCauses disks = new DiskCauses(inventory, cluster);
    List<String> names =
        disks.disks().filter(disk -> disks.nodeOf(disk).equals(node)).map(Resource::name).toList();
    return names.isEmpty() ? "" : "; it has the disks " + String.join(", ", names);
  }

  Stream<Reason> blockedDrains() {
    return inventory
        .cordonedNodes()
        .flatMap(node ->
            inventory
                .podsOf(cluster)
                .filter(pod -> pod.node().equals(node) && pod.isReady() && isProtected(pod))
                .flatMap(pod -> blocked(node, pod).stream())
                .limit(1));
  }

  private boolean isProtected(Resource pod) {
    return budgetOf(pod)
        .filter(budget -> budget.text("/status/disruptionsAllowed").equals("0"))
        .isPresent();
  }

  private Optional<Resource> budgetOf(Resource pod) {
    return inventory.named(
        "PodDisruptionBudget", pod.namespace(), cluster.name() + "-" + pod.role());
  }

  /** Why the budget is closed although all its pods are ready. */
  private Cause closedBudget(Resource pod) {
    boolean leavesLast =
        budgetOf(pod).stream()
            .flatMap(budget ->
                Stream.of("holds-sole-server", "holds-only-node")
                    .map(label -> budget.text("/metadata/labels/kurve.io~1" + label)))
            .anyMatch("true"::equals);
    return leavesLast
        ? new Cause(
            "a server that nothing can replace leaves after the pods that use volumes",
            "stop such pods on all cordoned nodes, and check that the operator runs")
        : new Cause(
            "its disruption budget is closed while replicas are missing or catching up",
            "wait until `kurve cluster status` shows no such reason");
  }

  /** Empty if only the node's own chunkservers are missing: the operator then stops the rest. */
  private Optional<Reason> blocked(String node, Resource pod) {
    List<Resource> missing =
        inventory.podsOf(cluster, pod.role()).stream().filter(other -> !other.isReady()).toList();
    Optional<Cause> cause =
        missing.isEmpty()
            ? Optional.of(closedBudget(pod))
            : missing.stream()
                .filter(other -> !PodCauses.home(other).equals(node))
                .findFirst()
                .map(new PodCauses(inventory, cluster)::of);
    return cause.map(found ->
        new Reason(
            "DRAIN_BLOCKED",
            node,
            "a drain of node %s can't evict pod %s, because %s"
                .formatted(node, pod.name(), found.text()),
            found.remedy() + "; the drain then continues by itself"));
  }
}

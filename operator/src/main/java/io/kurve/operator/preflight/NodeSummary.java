package io.kurve.operator.preflight;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.Taint;
import io.fabric8.kubernetes.api.model.storage.StorageClass;
import io.kurve.operator.kubernetes.CloudProvider;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.SpotLabels;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * What Kubernetes knows about a node.
 *
 * @param cpuMillicores allocatable to pods
 * @param memoryBytes allocatable to pods
 * @param supported false for Windows and Fargate nodes, where Kurve runs nothing
 * @param taints the keys of those that keep chunkservers away and do not pass with an outage or a
 *     drain
 */
record NodeSummary(
    String name,
    String kernel,
    long cpuMillicores,
    long memoryBytes,
    boolean supported,
    boolean ready,
    boolean cordoned,
    List<String> taints,
    Hosting hosting) {

  /**
   * @param diskClass the StorageClass of the cloud's block volumes; empty if none has a driver
   */
  record Hosting(
      Optional<CloudProvider> cloud, Optional<String> diskClass, String zone, boolean spot) {}

  static NodeSummary of(Node node, List<StorageClass> classes, Set<String> drivers) {
    Optional<CloudProvider> cloud = CloudProvider.of(node);
    Map<String, String> labels = node.getMetadata().getLabels();
    return new NodeSummary(
        Owned.name(node),
        Optional.ofNullable(node.getStatus().getNodeInfo())
            .map(info -> info.getKernelVersion())
            .orElse(""),
        allocatable(node, "cpu").movePointRight(3).longValue(),
        allocatable(node, "memory").longValue(),
        labels.getOrDefault("kubernetes.io/os", "linux").equals("linux")
            && !"fargate".equals(labels.get("eks.amazonaws.com/compute-type")),
        node.getStatus().getConditions().stream()
            .anyMatch(one -> one.getType().equals("Ready") && one.getStatus().equals("True")),
        Objects.requireNonNullElse(node.getSpec().getUnschedulable(), false),
        node.getSpec().getTaints().stream()
            .filter(taint -> !taint.getEffect().equals("PreferNoSchedule"))
            .map(Taint::getKey)
            .filter(key -> !key.startsWith("node.kubernetes.io/") && !key.startsWith("kurve.io/"))
            .toList(),
        new Hosting(
            cloud,
            cloud.flatMap(known -> known.diskClass(classes, drivers)),
            Owned.label(node, "topology.kubernetes.io/zone"),
            SpotLabels.unselected(node, Map.of()).isPresent()));
  }

  private static BigDecimal allocatable(Node node, String resource) {
    return node.getStatus()
        .getAllocatable()
        .getOrDefault(resource, new Quantity("0"))
        .getNumericalAmount();
  }

  /** Whether a KurveCluster without tolerations stores data here, once the node is up. */
  boolean isForStorage() {
    return supported && taints.isEmpty() && !hosting.spot();
  }
}

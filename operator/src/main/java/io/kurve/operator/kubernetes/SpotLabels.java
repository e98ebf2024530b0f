package io.kurve.operator.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.NodeSelectorRequirement;
import io.kurve.operator.api.ClusterSpec;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/** The labels of nodes that a cloud may take away at short notice, several at once. */
public final class SpotLabels {
  private static final Map<String, String> LABELS =
      Map.of(
          "karpenter.sh/capacity-type",
          "spot",
          "eks.amazonaws.com/capacityType",
          "SPOT",
          "kubernetes.azure.com/scalesetpriority",
          "spot",
          "cloud.google.com/gke-spot",
          "true",
          "cloud.google.com/gke-preemptible",
          "true");

  private SpotLabels() {}

  /** Empty if the node has no such label, or if the selector names one of its spot labels. */
  public static Optional<String> unselected(Node node, Map<String, String> selector) {
    List<String> found =
        LABELS.keySet().stream()
            .filter(key -> Owned.label(node, key).equalsIgnoreCase(LABELS.get(key)))
            .sorted()
            .toList();
    return found.stream().anyMatch(selector::containsKey)
        ? Optional.empty()
        : found.stream().findFirst();
  }

  /**
   * Keeps a pod whose volume follows it off spot nodes.
   *
   * @param required false for a pod that has data already, and must be able to start
   */
  static void avoid(ObjectNode workload, boolean required, ClusterSpec spec, Templates templates) {
    if (Objects.requireNonNullElse(spec.chunkservers().nodeSelector(), Map.<String, String>of())
        .keySet()
        .stream()
        .anyMatch(LABELS::containsKey)) {
      return;
    }
    ObjectNode affinity = workload.withObject("/spec/template/spec/affinity/nodeAffinity");
    Iterable<JsonNode> terms =
        required
            ? affinity.at("/requiredDuringSchedulingIgnoredDuringExecution/nodeSelectorTerms")
            : List.of(
                affinity
                    .withArrayProperty("preferredDuringSchedulingIgnoredDuringExecution")
                    .addObject()
                    .put("weight", 100)
                    .putObject("preference"));
    for (JsonNode term : terms) {
      new TreeMap<>(LABELS)
          .forEach((key, value) ->
              term.withArrayProperty("matchExpressions")
                  .add(templates.tree(new NodeSelectorRequirement(key, "NotIn", List.of(value)))));
    }
  }
}

package io.kurve.operator.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.NodeSelectorRequirement;
import io.fabric8.kubernetes.api.model.Taint;
import io.fabric8.kubernetes.api.model.Toleration;
import io.kurve.operator.api.ClusterSpec;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Where a user lets a role's pods run, as far as the operator must know it before the scheduler.
 */
public record Placing(Map<String, String> nodeSelector, List<Toleration> tolerations) {

  /** The key of the NoSchedule taint that failover puts on a node. */
  public static final String UNRESPONSIVE = "kurve.io/unresponsive";

  private static final String OS = "kubernetes.io/os";
  private static final String LINUX = "linux";
  private static final String COMPUTE_TYPE = "eks.amazonaws.com/compute-type";
  private static final String FARGATE = "fargate";

  public static Placing of(ClusterSpec spec, PodRole role) {
    Optional<ClusterSpec.Placement> said = role.changes(spec).map(ClusterSpec.RoleSpec::placement);
    return new Placing(
        said.map(ClusterSpec.Placement::nodeSelector).orElse(Map.of()),
        said.map(ClusterSpec.Placement::tolerations).orElse(List.of()));
  }

  /**
   * Adds the rules that no setting of the user removes. A pod that waits for a Windows or Fargate
   * node would stall disks and upgrades, and a node that returns after a failover needs its
   * servers.
   */
  static void addFixedRules(ObjectNode pod, Templates templates) {
    pod.withObject("/spec/nodeSelector").put(OS, LINUX);
    tolerate(pod, UNRESPONSIVE);
    ArrayNode alternatives =
        pod.withArray(
            "/spec/affinity/nodeAffinity/requiredDuringSchedulingIgnoredDuringExecution/nodeSelectorTerms");
    if (alternatives.isEmpty()) {
      alternatives.addObject();
    }
    for (JsonNode term : alternatives) {
      term.withArrayProperty("matchExpressions")
          .add(
              templates.tree(new NodeSelectorRequirement(COMPUTE_TYPE, "NotIn", List.of(FARGATE))));
    }
  }

  /**
   * A server whose data is on one node can run nowhere else, however short of resources that node
   * is.
   */
  static void toleratePressure(ObjectNode pod) {
    for (String resource : List.of("disk", "memory", "pid")) {
      tolerate(pod, "node.kubernetes.io/" + resource + "-pressure");
    }
  }

  private static void tolerate(ObjectNode pod, String taint) {
    pod.withArray("/spec/tolerations")
        .addObject()
        .put("key", taint)
        .put("operator", "Exists")
        .put("effect", "NoSchedule");
  }

  public boolean admits(Node node) {
    Map<String, String> labels = node.getMetadata().getLabels();
    return labels.getOrDefault(OS, LINUX).equals(LINUX)
        && !FARGATE.equals(labels.get(COMPUTE_TYPE))
        && labels.entrySet().containsAll(nodeSelector.entrySet())
        && node.getSpec().getTaints().stream()
            .filter(taint -> !taint.getEffect().equals("PreferNoSchedule"))
            .filter(taint -> !taint.getKey().equals(UNRESPONSIVE))
            .allMatch(this::tolerates);
  }

  public boolean tolerates(Taint taint) {
    return tolerations.stream().anyMatch(one -> tolerates(one, taint));
  }

  private static boolean tolerates(Toleration toleration, Taint taint) {
    return List.of("", taint.getKey()).contains(text(toleration.getKey()))
        && List.of("", taint.getEffect()).contains(text(toleration.getEffect()))
        && ("Exists".equals(toleration.getOperator())
            || text(toleration.getValue()).equals(text(taint.getValue())));
  }

  private static String text(@Nullable String said) {
    return Objects.requireNonNullElse(said, "");
  }
}

package io.kurve.operator.kubernetes;

import io.fabric8.kubernetes.api.model.Node;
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
  static Placing of(ClusterSpec spec, PodRole role) {
    Optional<ClusterSpec.Placement> said = role.changes(spec).map(ClusterSpec.RoleSpec::placement);
    return new Placing(
        said.map(ClusterSpec.Placement::nodeSelector).orElse(Map.of()),
        said.map(ClusterSpec.Placement::tolerations).orElse(List.of()));
  }

  public boolean admits(Node node) {
    return node.getMetadata().getLabels().entrySet().containsAll(nodeSelector.entrySet())
        && node.getSpec().getTaints().stream()
            .filter(taint -> !taint.getEffect().equals("PreferNoSchedule"))
            .allMatch(taint -> tolerations.stream().anyMatch(one -> tolerates(one, taint)));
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

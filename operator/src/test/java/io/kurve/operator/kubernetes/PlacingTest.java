package io.kurve.operator.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.LocalObjectReference;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.NodeSelectorRequirement;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Toleration;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PlacingTest {

  private final KubernetesSerialization yaml = new KubernetesSerialization();
  private final Templates templates = new Templates(yaml);

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          kubernetes.io/os: linux                 |                                                | true
          kubernetes.io/os: windows               |                                                | false
          eks.amazonaws.com/compute-type: fargate |                                                | false
          kubernetes.io/os: linux                 | {key: kurve.io/unresponsive, effect: NoSchedule} | true
          kubernetes.io/os: linux                 | {key: another, effect: NoSchedule}             | false
          """)
  void onlyNodesThatCanRunKurveAreWaitedFor(String label, String taint, boolean admitted) {
    Node node =
        yaml.unmarshal(
            "---\n{apiVersion: v1, kind: Node, metadata: {labels: {%s}}, spec: {taints: [%s]}}"
                .formatted(label, taint == null ? "" : taint),
            Node.class);

    assertThat(new Placing(Map.of(), List.of()).admits(node)).isEqualTo(admitted);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{}",
        "{nodeSelector: {a: b}, tolerations: [{key: storage, operator: Exists}]}",
        "{affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms:"
            + " [{matchExpressions: [{key: a, operator: Exists}]}, {matchFields: []}]}}}}"
      })
  void theFixedRulesHoldWhateverTheUserSets(String spec) {
    ObjectNode pod = yaml.unmarshal("---\n{spec: " + spec + "}", ObjectNode.class);

    Placing.addFixedRules(pod, templates);

    PodSpec placed = yaml.convertValue(pod.get("spec"), PodSpec.class);
    assertThat(placed.getNodeSelector()).containsEntry("kubernetes.io/os", "linux");
    assertThat(placed.getTolerations()).map(Toleration::getKey).contains(Placing.UNRESPONSIVE);
    assertThat(
            placed
                .getAffinity()
                .getNodeAffinity()
                .getRequiredDuringSchedulingIgnoredDuringExecution()
                .getNodeSelectorTerms())
        .isNotEmpty()
        .allSatisfy(term ->
            assertThat(term.getMatchExpressions())
                .map(NodeSelectorRequirement::getValues)
                .contains(List.of("fargate")));
  }

  @Test
  void everyPodHasThePullSecrets() {
    ObjectNode pod =
        new Templates(yaml, List.of("one", "two"))
            .fill("pod", Map.of("cluster", "c", "role", "mds", "image", "i", "secret", "s"));

    assertThat(yaml.convertValue(pod.get("spec"), PodSpec.class).getImagePullSecrets())
        .map(LocalObjectReference::getName)
        .containsExactly("one", "two");
  }
}

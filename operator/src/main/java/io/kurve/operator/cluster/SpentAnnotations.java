package io.kurve.operator.cluster;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kurve.operator.api.KurveCluster;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;

/**
 * Limits the annotations that permit a loss to one outage (rule 60). A deployment tool would put a
 * removed annotation back, so the operator marks it instead: {@code NAME-spent} gets the value of
 * {@code NAME}. An annotation counts only while its value differs from its mark.
 */
final class SpentAnnotations {
  static final List<String> NAMES =
      List.of(RecoveryAnnotations.LOST, RecoveryAnnotations.ACCEPT_LOSS);

  private SpentAnnotations() {}

  static String markOf(String name) {
    return name + "-spent";
  }

  static boolean isSpent(Map<String, String> annotations, String name) {
    return annotations.containsKey(name)
        && Objects.equals(annotations.get(name), annotations.get(markOf(name)));
  }

  /** For a cluster that serves, and for a new object, which may come from a backup or from Git. */
  static void markAll(KubernetesClient client, KurveCluster cluster) {
    setMarks(client, cluster, _ -> true);
  }

  /** An annotation that is removed or changed counts again when it returns. */
  static void removeOutdatedMarks(KubernetesClient client, KurveCluster cluster) {
    setMarks(client, cluster, name -> isSpent(cluster.getMetadata().getAnnotations(), name));
  }

  private static void setMarks(
      KubernetesClient client, KurveCluster cluster, Predicate<String> spent) {
    Map<String, String> annotations = cluster.getMetadata().getAnnotations();
    ObjectNode patch = JsonNodeFactory.instance.objectNode();
    for (String name : NAMES) {
      String mark = spent.test(name) ? annotations.get(name) : null;
      if (!Objects.equals(mark, annotations.get(markOf(name)))) {
        patch.withObject("/metadata/annotations").put(markOf(name), mark);
      }
    }
    if (!patch.isEmpty()) {
      // The rest of the pass must not take a later change of the object for one that it has seen.
      patch
          .withObject("/metadata")
          .put("resourceVersion", cluster.getMetadata().getResourceVersion());
      cluster.setMetadata(
          client
              .resource(cluster)
              .patch(PatchContext.of(PatchType.JSON_MERGE), patch.toString())
              .getMetadata());
    }
  }
}

package io.kurve.operator.failover;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kurve.core.metadata.StorageHandle;
import io.kurve.operator.kubernetes.ObjectNames;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A failover that has been decided. It is stored as JSON in an annotation of the node before the
 * first step, so that another operator can finish it.
 *
 * @param lease the version of the kubelet's Lease; any other version means that the node is back
 * @param publications the id of each volume's publication to the node, by volume handle; 0 if the
 *     volume had none; see {@link ClusterView#publication}
 */
record Plan(String lease, List<Move> pods, Map<String, Long> publications) {

  /** Empty if the text is malformed. A kubelet can write anything into its node's annotations. */
  static Optional<Plan> parse(String text) {
    ObjectMapper mapper = new ObjectMapper();
    try {
      JsonNode json = mapper.readTree(text);
      return isWellFormed(json)
          ? Optional.of(mapper.treeToValue(json, Plan.class))
          : Optional.empty();
    } catch (JsonProcessingException _) {
      return Optional.empty();
    }
  }

  private static boolean isWellFormed(JsonNode plan) {
    JsonNode publications = plan.path("publications");
    return plan.path("lease").isTextual()
        && publications.isObject()
        && publications
            .propertyStream()
            .allMatch(one ->
                StorageHandle.parse(one.getKey()).isPresent() && one.getValue().isIntegralNumber())
        && plan.path("pods").isArray()
        && plan.path("pods").valueStream().allMatch(pod -> isWellFormedMove(pod, publications));
  }

  /** A pod may be deleted only if the plan fences all of its volumes. */
  private static boolean isWellFormedMove(JsonNode pod, JsonNode publications) {
    return Stream.of("namespace", "name", "uid")
            .map(pod::path)
            .allMatch(name -> name.isTextual() && ObjectNames.isValid(name.asText()))
        && !pod.path("volumes").isEmpty()
        && pod.path("volumes").valueStream().allMatch(handle -> publications.has(handle.asText()));
  }

  /** The plan without these volumes. Their pods stay, because nothing has fenced them for sure. */
  Plan without(Set<String> handles) {
    Map<String, Long> left = new TreeMap<>(publications);
    left.keySet().removeAll(handles);
    return new Plan(
        lease,
        pods.stream().filter(pod -> Collections.disjoint(pod.volumes(), handles)).toList(),
        left);
  }

  /**
   * @param volumes handles
   */
  record Move(String namespace, String name, String uid, List<String> volumes) {}
}

package io.kurve.operator.rollout;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.kurve.operator.kubernetes.Pods;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the members of etcd that a roll must not wait to replace. A member is stale if its host
 * aliases have a former address of a peer's Service. A stale member cannot dial that peer, so the
 * pod that the roll waits for may never get ready (ADR 214).
 */
final class StaleAliases {
  /** A new member that its peers can dial is ready well within this time. */
  private static final Duration MAX_START_TIME = Duration.ofMinutes(1);

  private StaleAliases() {}

  /**
   * Returns the stale members that are not ready. If there are none, and a member with the right
   * addresses is stuck, returns the ready ones: a leader must dial a peer to send a snapshot. If
   * two members fail, the new template may be at fault, so the remaining member stays.
   */
  static List<Pod> blocking(StatefulSet set, List<Pod> members, Instant now) {
    Map<String, String> wanted = addressesByHost(set.getSpec().getTemplate().getSpec());
    List<Pod> present = members.stream().filter(pod -> !pod.isMarkedForDeletion()).toList();
    List<Pod> stale = present.stream().filter(pod -> isStale(pod, wanted)).toList();
    List<Pod> unready = stale.stream().filter(pod -> !Pods.isReady(pod)).toList();
    if (!unready.isEmpty()) {
      return unready;
    }
    boolean stuck =
        present.size() == set.getSpec().getReplicas()
            && present.stream().allMatch(pod -> hadTimeToStart(pod, now))
            && present.stream().filter(pod -> !Pods.isReady(pod)).count() == 1
            && present.stream().anyMatch(StaleAliases::failsItsProbe);
    return stuck ? stale : List.of();
  }

  private static boolean isStale(Pod pod, Map<String, String> wanted) {
    return addressesByHost(pod.getSpec()).entrySet().stream()
        .filter(alias -> alias.getKey().endsWith(".svc"))
        .anyMatch(alias ->
            !wanted.getOrDefault(alias.getKey(), alias.getValue()).equals(alias.getValue()));
  }

  private static Map<String, String> addressesByHost(PodSpec pod) {
    Map<String, String> addresses = new HashMap<>();
    pod.getHostAliases()
        .forEach(alias -> alias.getHostnames().forEach(host -> addresses.put(host, alias.getIp())));
    return addresses;
  }

  private static boolean hadTimeToStart(Pod pod, Instant now) {
    return Instant.parse(pod.getMetadata().getCreationTimestamp())
        .plus(MAX_START_TIME)
        .isBefore(now);
  }

  /** On a dead node, a pod is not ready although its container was last reported as ready. */
  private static boolean failsItsProbe(Pod pod) {
    return !Pods.isReady(pod)
        && pod.getStatus().getContainerStatuses().stream()
            .anyMatch(
                one -> one.getState().getRunning() != null && !Boolean.TRUE.equals(one.getReady()));
  }
}

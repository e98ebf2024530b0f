package io.kurve.operator.kubernetes;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerState;
import io.fabric8.kubernetes.api.model.ContainerStateRunning;
import io.fabric8.kubernetes.api.model.ContainerStateTerminated;
import io.fabric8.kubernetes.api.model.ContainerStatus;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodCondition;
import io.fabric8.kubernetes.api.model.PodSpec;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What a pod's status says. */
public final class Pods {
  private static final int EXIT_BY_SIGKILL = 137;

  private Pods() {}

  public static boolean isReady(Pod pod) {
    return !pod.isMarkedForDeletion()
        && pod.getStatus().getConditions().stream()
            .anyMatch(one -> one.getType().equals("Ready") && one.getStatus().equals("True"));
  }

  /** Whether a process of it may be serving. */
  public static boolean isRunning(Pod pod) {
    return pod.getStatus().getContainerStatuses().stream()
        .anyMatch(one -> one.getState().getRunning() != null);
  }

  /** Such a pod never starts again. An evicted one can stay in the API server for months. */
  public static boolean hasEnded(Pod pod) {
    String phase = pod.getStatus().getPhase();
    return "Succeeded".equals(phase) || "Failed".equals(phase);
  }

  /** The image of Kurve's own container. A patch may have added other containers. */
  public static String image(PodSpec pod) {
    return pod.getContainers().stream()
        .filter(one -> one.getName().equals("kurve"))
        .map(Container::getImage)
        .findFirst()
        .orElseThrow();
  }

  /** The names of the native sidecars: init containers that run as long as the pod. */
  public static List<String> sidecars(Pod pod) {
    return pod.getSpec().getInitContainers().stream()
        .filter(one -> "Always".equals(one.getRestartPolicy()))
        .map(Container::getName)
        .toList();
  }

  /** How a container of the pod last ended, unless the pod has been ready since. */
  public static Optional<ContainerStateTerminated> lastEnd(Pod pod) {
    return pod.getStatus().getContainerStatuses().stream()
        .filter(one -> !hasBeenReadySinceStart(pod, one))
        .flatMap(one -> Stream.of(one.getState(), one.getLastState()))
        .filter(Objects::nonNull)
        .map(ContainerState::getTerminated)
        .filter(Objects::nonNull)
        .findFirst();
  }

  /** Kubernetes shows a container's previous end for as long as the pod exists. */
  private static boolean hasBeenReadySinceStart(Pod pod, ContainerStatus container) {
    Optional<Instant> started =
        Optional.ofNullable(container.getState().getRunning())
            .map(ContainerStateRunning::getStartedAt)
            .map(Instant::parse);
    return started.isPresent()
        && pod.getStatus().getConditions().stream()
            .filter(one -> one.getType().equals("Ready"))
            .flatMap(one -> Stream.ofNullable(one.getLastTransitionTime()))
            .anyMatch(changed -> Instant.parse(changed).isAfter(started.get()));
  }

  /** Why a pod is not ready: how its process ended, or else what Kubernetes waits for. */
  public static String trouble(Pod pod) {
    Stream<String> waiting =
        Stream.concat(
                pod.getStatus().getInitContainerStatuses().stream(),
                pod.getStatus().getContainerStatuses().stream())
            .map(one -> one.getState().getWaiting())
            .filter(Objects::nonNull)
            .map(one -> Objects.requireNonNullElse(one.getMessage(), one.getReason()));
    Stream<String> unscheduled =
        pod.getStatus().getConditions().stream()
            .filter(one -> one.getType().equals("PodScheduled"))
            .map(PodCondition::getMessage);
    String why =
        Stream.of(lastEnd(pod).flatMap(Pods::cause).stream(), waiting, unscheduled)
            .flatMap(Function.identity())
            .filter(Objects::nonNull)
            .findFirst()
            .orElse("it is starting or catching up, or its node is down");
    return "pod "
        + Owned.name(pod)
        + " is not ready: "
        + (pod.isMarkedForDeletion() ? "it is stopping" : why);
  }

  /** A process that was killed, or went down with its node, has logged nothing about the cause. */
  private static Optional<String> cause(ContainerStateTerminated end) {
    if ("OOMKilled".equals(end.getReason())) {
      return Optional.of("the kernel killed its process for lack of memory");
    }
    if ("Error".equals(end.getReason()) && Objects.equals(end.getExitCode(), EXIT_BY_SIGKILL)) {
      return Optional.of("its process was killed");
    }
    return Optional.ofNullable(end.getMessage())
        .filter(_ -> !"Unknown".equals(end.getReason()))
        .flatMap(text -> text.strip().lines().reduce((_, last) -> last));
  }

  public static Set<String> nodesOf(List<Pod> pods) {
    return pods.stream()
        .flatMap(pod -> Stream.ofNullable(pod.getSpec().getNodeName()))
        .collect(Collectors.toSet());
  }

  /** The value of an option in the containers' arguments. */
  public static Optional<String> option(Pod pod, String name) {
    return pod.getSpec().getContainers().stream()
        .flatMap(
            container -> container.getArgs().stream().dropWhile(word -> !word.equals(name)).skip(1))
        .findFirst();
  }

  /** Kubernetes gives no code that tells Pod Security, quotas and webhooks apart. */
  public static String remedyForRefusal(String namespace) {
    return "for Pod Security, run `kubectl label --overwrite namespace %s pod-security.kubernetes.io/enforce=privileged`; otherwise change the policy or quota named, or set the pods' resources (docs/start/policies.md)"
        .formatted(namespace);
  }
}

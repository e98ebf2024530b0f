package io.kurve.operator.cluster;

import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.LabelSelector;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apps.DaemonSet;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import io.kurve.operator.kubernetes.Pods;
import io.kurve.operator.reconcile.Reconciliation;
import io.kurve.operator.rollout.Verdicts;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the pods of a cluster and of the chart that Kubernetes refuses, that are missing, or that
 * are not ready.
 */
final class PodChecks {

  private static final String NAME_LABEL = "app.kubernetes.io/name";
  private static final Set<String> CHART_WORKLOADS =
      Set.of("kurve-operator", "kurve-csi-controller", "kurve-csi-node");
  private static final String RETRIED = "kurve.io/retried";
  private static final String FAILED = "FailedCreate";
  private static final String CREATED = "SuccessfulCreate";
  private static final Comparator<Event> BY_TIME =
      Comparator.comparing(event -> Objects.requireNonNullElse(event.getLastTimestamp(), ""));

  /** Leaves space for the remedy in a condition's message. */
  private static final int MAX_REASON_LENGTH = 650;

  private record Workload(HasMetadata object, int wanted, List<Pod> pods) {
    boolean isShort() {
      return pods.size() < wanted;
    }

    String title() {
      return object.getKind() + " " + Owned.name(object);
    }
  }

  private final Reconciliation reconciliation;
  private final String namespace;
  private final List<Pod> pods;
  private final Map<Map.Entry<String, String>, List<Pod>> podsByLabel = new HashMap<>();

  /** By reason, and then by the UID of the event's object. */
  private final Map<String, Map<String, Event>> latestEvents = new HashMap<>();

  PodChecks(Reconciliation reconciliation) {
    this.reconciliation = reconciliation;
    this.namespace = reconciliation.context().namespace();
    this.pods =
        Stream.concat(reconciliation.owned().all(Pod.class).stream(), withoutCluster(Pod.class))
            .filter(pod -> !Pods.hasEnded(pod))
            .toList();
    for (Pod pod : pods) {
      pod.getMetadata()
          .getLabels()
          .forEach((key, value) ->
              podsByLabel.computeIfAbsent(Map.entry(key, value), _ -> new ArrayList<>()).add(pod));
    }
  }

  /** Also makes Kubernetes try refused pods again. */
  Finding check() {
    List<Workload> servers =
        Stream.of(
                all(DaemonSet.class)
                    .map(set ->
                        workload(
                            set,
                            set.getStatus().getDesiredNumberScheduled(),
                            set.getSpec().getSelector())),
                reconciliation.owned().all(StatefulSet.class).stream()
                    .map(set ->
                        workload(set, set.getSpec().getReplicas(), set.getSpec().getSelector())),
                all(Deployment.class)
                    .map(set ->
                        workload(set, set.getSpec().getReplicas(), set.getSpec().getSelector())))
            .flatMap(Function.identity())
            .toList();
    Stream<Workload> jobs =
        reconciliation.owned().all(Job.class).stream()
            .filter(job -> job.getStatus().getConditions().isEmpty())
            .map(job -> workload(job, 1, job.getSpec().getSelector()));
    List<Workload> workloads = Stream.concat(servers.stream(), jobs).toList();
    List<Finding> refusals = new ArrayList<>();
    for (Workload workload : workloads) {
      refusal(workload)
          .ifPresent(reason -> {
            retry(workload.object());

            // The reason Refused comes first in the status, which a backup must not do during an
            // outage.
            refusals.add(
                Finding.not(
                    workload.object() instanceof Job ? Reason.PodNotReady : Reason.Refused,
                    "Kubernetes refuses a pod of %s: %s — %s"
                        .formatted(
                            workload.title(),
                            reason.substring(0, Math.min(reason.length(), MAX_REASON_LENGTH)),
                            Pods.remedyForRefusal(namespace))));
          });
    }
    if (!refusals.isEmpty()) {
      return refusals.getFirst();
    }
    return unschedulable(workloads)
        .or(() -> Verdicts.notReady(servers.stream().flatMap(one -> one.pods().stream()).toList()))
        .or(() ->
            servers.stream()
                .filter(Workload::isShort)
                .findFirst()
                .map(one ->
                    "%s has %d of %d pods".formatted(one.title(), one.pods().size(), one.wanted())))
        .map(message -> Finding.not(Reason.PodNotReady, message))
        .orElse(Finding.good("all pods exist and are ready"));
  }

  private static Optional<String> unschedulable(List<Workload> workloads) {
    return workloads.stream()
        .flatMap(one -> one.pods().stream())
        .filter(pod ->
            pod.getStatus().getConditions().stream()
                .anyMatch(one -> "Unschedulable".equals(one.getReason())))
        .findFirst()
        .map(pod ->
            Pods.trouble(pod)
                + " — uncordon or add a node, free its resources, or change the pod's placement; `kubectl kurve why` says more");
  }

  /** Kurve's objects that have no cluster label: the chart's objects, and the pods of Jobs. */
  private <T extends HasMetadata> Stream<T> withoutCluster(Class<T> kind) {
    return Pages.stream(
        reconciliation
            .client()
            .resources(kind)
            .inNamespace(namespace)
            .withLabel(NAME_LABEL, "kurve")
            .withoutLabel(Owned.CLUSTER));
  }

  private <T extends HasMetadata> Stream<T> all(Class<T> kind) {
    return Stream.concat(
        reconciliation.owned().all(kind).stream(),
        withoutCluster(kind).filter(one -> CHART_WORKLOADS.contains(Owned.name(one))));
  }

  private Workload workload(HasMetadata object, int wanted, LabelSelector selector) {
    // Each disk has a workload, so none may search all pods.
    List<Pod> candidates =
        selector.getMatchLabels().entrySet().stream()
            .map(label -> podsByLabel.getOrDefault(label, List.of()))
            .min(Comparator.comparingInt(List::size))
            .orElse(pods);
    return new Workload(
        object,
        wanted,
        candidates.stream()
            .filter(pod ->
                pod.getMetadata()
                    .getLabels()
                    .entrySet()
                    .containsAll(selector.getMatchLabels().entrySet()))
            // A Deployment has replaced such a pod already.
            .filter(pod -> !(object instanceof Deployment && pod.isMarkedForDeletion()))
            .toList());
  }

  private Optional<String> refusal(Workload workload) {
    if (workload.object() instanceof Deployment deployment) {
      return deployment.getStatus().getConditions().stream()
          .filter(one -> one.getType().equals("ReplicaFailure") && FAILED.equals(one.getReason()))
          .findFirst()
          .map(one -> String.valueOf(one.getMessage()));
    }
    if (!workload.isShort()) {
      return Optional.empty();
    }
    // An event outlives its cause, so only the latest attempt counts.
    return latestEvent(workload, FAILED)
        .filter(failure ->
            latestEvent(workload, CREATED)
                .filter(success -> BY_TIME.compare(success, failure) > 0)
                .isEmpty())
        .map(Event::getMessage);
  }

  private Optional<Event> latestEvent(Workload workload, String reason) {
    return Optional.ofNullable(
        latestEvents
            .computeIfAbsent(reason, this::readLatestEvents)
            .get(workload.object().getMetadata().getUid()));
  }

  /** One list serves all workloads, because each of a thousand disks may lack its pod. */
  private Map<String, Event> readLatestEvents(String reason) {
    return Pages.stream(
            reconciliation
                .client()
                .v1()
                .events()
                .inNamespace(namespace)
                .withField("reason", reason))
        .collect(
            Collectors.toMap(
                event -> String.valueOf(event.getInvolvedObject().getUid()),
                Function.identity(),
                BinaryOperator.maxBy(BY_TIME)));
  }

  /** A controller's backoff grows to 17 minutes, but any change to its object ends the wait. */
  private void retry(HasMetadata workload) {
    String minute =
        reconciliation.context().clock().instant().truncatedTo(ChronoUnit.MINUTES).toString();
    if (!minute.equals(workload.getMetadata().getAnnotations().get(RETRIED))) {
      reconciliation
          .client()
          .resource(workload)
          .patch(
              PatchContext.of(PatchType.JSON_MERGE),
              "{\"metadata\":{\"annotations\":{\"%s\":\"%s\"}}}".formatted(RETRIED, minute));
    }
  }
}

package io.kurve.diagnosis.why;

import io.kurve.core.metadata.ClusterInspection.Reason;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** Pods that Kubernetes refuses to create, or that are missing for another reason. */
record WorkloadCauses(Inventory inventory, Resource cluster) {
  private static final List<String> CHART_ROLES = List.of("operator", "csi-controller", "csi-node");
  private static final String FAILED = "FailedCreate";

  /** False if the user may not list the workloads, or has an older plugin. */
  boolean areListed() {
    return workloads().findAny().isPresent();
  }

  Stream<Reason> find(Scope scope) {
    return Stream.concat(
        workloads()
            .filter(workload -> concerns(workload, scope))
            .flatMap(workload -> problemOf(workload).stream()),
        CHART_ROLES.stream()
            .filter(this::isRemoved)
            .map(role ->
                new Reason(
                    "POD_MISSING",
                    "kurve-" + role,
                    "kurve-" + role + " has no pod",
                    "scale it up if its replicas are 0, or restore it with `helm upgrade`; see `kubectl --namespace %s describe deployments,daemonsets`"
                        .formatted(inventory.kurveNamespace()))));
  }

  private boolean isRemoved(String role) {
    return inventory.podsOf(cluster, role).isEmpty()
        && workloads().noneMatch(workload -> workload.role().equals(role) && wanted(workload) > 0);
  }

  private Stream<Resource> workloads() {
    return Stream.of("DaemonSet", "StatefulSet", "Deployment", "Job")
        .flatMap(inventory::all)
        .filter(one ->
            one.label("kurve.io/cluster").equals(cluster.name())
                || (CHART_ROLES.contains(one.role()) && one.name().equals("kurve-" + one.role())))
        .filter(one -> !isJob(one) || !one.has("/status/conditions"));
  }

  private static boolean isJob(Resource workload) {
    return workload.kind().equals("Job");
  }

  private boolean concerns(Resource workload, Scope scope) {
    return switch (scope) {
      case Scope.Everything _ -> true;
      case Scope.Claim claim when workload.kind().equals("DaemonSet") ->
          claim.nodes().isEmpty()
              || !podsOf(workload).map(Resource::node).toList().containsAll(claim.nodes());
      case Scope.Claim _ -> !isJob(workload);
    };
  }

  private static long wanted(Resource workload) {
    return isJob(workload)
        ? 1
        : workload.number(
            workload.kind().equals("DaemonSet")
                ? "/status/desiredNumberScheduled"
                : "/spec/replicas");
  }

  private Stream<Resource> podsOf(Resource workload) {
    return inventory
        .all("Pod")
        .filter(pod -> pod.namespace().equals(workload.namespace()) && !pod.hasEnded())
        .filter(pod ->
            workload
                .json()
                .at("/spec/selector/matchLabels")
                .propertyStream()
                .allMatch(label -> pod.label(label.getKey()).equals(label.getValue().asText())));
  }

  private Optional<Reason> problemOf(Resource workload) {
    long present = podsOf(workload).count();
    boolean isShort = present < wanted(workload);
    String title = workload.kind() + " " + workload.name();
    // An event outlives its cause, so only the latest attempt counts.
    Optional<Resource> refusal =
        workload
            .condition("ReplicaFailure")
            .or(() ->
                inventory.latestEvent(workload, FAILED, Inventory.POD_CREATED).filter(_ -> isShort))
            .filter(found -> found.text("/reason").equals(FAILED));
    if (refusal.isPresent()) {
      return Optional.of(
          Cause.quoting(
                  refusal.get().text("/message"),
                  "for Pod Security, run `kubectl label --overwrite namespace %s pod-security.kubernetes.io/enforce=privileged`; for a ResourceQuota, raise it, or give every container limits; otherwise exempt the namespace from the policy named; see docs/start/policies.md"
                      .formatted(workload.namespace()))
              .after("Kubernetes refuses a pod of " + title + ": ")
              .as("POD_REFUSED", workload.name()));
    }
    if (isJob(workload)) {
      return podsOf(workload)
          .filter(pod -> pod.node().isEmpty())
          .findFirst()
          .map(pod -> new PodCauses(inventory, cluster).of(pod).as("POD_NOT_READY", pod.name()));
    }
    return isShort
        ? Optional.of(
            new Reason(
                "POD_MISSING",
                workload.name(),
                "%s has %d of %d pods".formatted(title, present, wanted(workload)),
                "wait; if this lasts, see "
                    + workload.kubectl("describe " + title.toLowerCase(Locale.ROOT))))
        : Optional.empty();
  }
}

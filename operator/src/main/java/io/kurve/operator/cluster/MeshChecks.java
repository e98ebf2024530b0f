package io.kurve.operator.cluster;

import io.fabric8.kubernetes.api.model.Pod;
import io.kurve.operator.api.ClusterSpec;
import io.kurve.operator.api.Mesh;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.MeshMembership;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pods;
import java.util.List;
import java.util.Optional;

/** Whether a cluster's pods are in the same mesh as the operator and the CSI driver. */
final class MeshChecks {

  private MeshChecks() {}

  static Optional<Finding> mismatch(ClusterSpec spec, Optional<Mesh> ofChart) {
    Optional<Mesh> wanted = Optional.ofNullable(spec.mesh());
    return wanted.equals(ofChart)
        ? Optional.empty()
        : Optional.of(
            Finding.not(
                Reason.Refused,
                "spec.mesh is %s, but the chart's value mesh is %s — change the chart's value; or, if the cluster is new, create it again with that value"
                    .formatted(describe(wanted), describe(ofChart))));
  }

  static Finding injection(List<Pod> pods) {
    return pods.stream()
        .filter(pod -> !Pods.hasEnded(pod) && MeshMembership.lacksSidecar(pod))
        .findFirst()
        .map(pod ->
            Finding.not(
                Reason.Degraded,
                "pod %s has no native sidecar — check that Istio 1.24 or newer injects into this namespace, then delete the pod"
                    .formatted(Owned.name(pod))))
        .orElseGet(() -> Finding.good("spec.mesh matches the chart"));
  }

  private static String describe(Optional<Mesh> mesh) {
    return mesh.map(Mesh::name).orElse("unset");
  }
}

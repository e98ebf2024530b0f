package io.kurve.operator.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.Pod;
import io.kurve.operator.api.Mesh;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Turns a pod's opt-out into membership of the mesh, as the chart does for its pods (ADR 191). */
public final class MeshMembership {
  private static final String INJECT = "sidecar.istio.io/inject";

  private MeshMembership() {}

  /** Whether the pod asked for a proxy, and got none that starts first and stops last. */
  public static boolean lacksSidecar(Pod pod) {
    return Owned.label(pod, INJECT).equals("true") && Pods.sidecars(pod).isEmpty();
  }

  static void addTo(ObjectNode pod, PodRole role, @Nullable Mesh mesh, Templates templates) {
    if (mesh == null || !usesNetwork(role)) {
      return;
    }
    switch (mesh) {
      case Sidecar -> addSidecar(pod, role, templates);
      case Ambient -> pod.withObject("/metadata/labels").put("istio.io/dataplane-mode", "ambient");
    }
  }

  private static boolean usesNetwork(PodRole role) {
    return switch (role) {
      case ETCD, MDS, CHUNKSERVER, METASERVER, DISK_AGENT, CLAIM_AGENT, VOLUME_HOST, BACKUP -> true;
      case KEEPER, CACHE_CLEANER -> false;
    };
  }

  private static void addSidecar(ObjectNode pod, PodRole role, Templates templates) {
    pod.withObject("/metadata/labels").put(INJECT, "true");
    ObjectNode annotations = pod.withObject("/metadata/annotations");
    annotations.put("sidecar.istio.io/nativeSidecar", "true");
    // Probes go straight to the metrics port, so a dead proxy fails no server's liveness probe.
    annotations.put("sidecar.istio.io/rewriteAppHTTPProbers", "false");
    for (JsonNode port : pod.at("/spec/containers/0/ports")) {
      if (port.path("name").asText().equals("metrics")) {
        annotations.put(
            "traffic.sidecar.istio.io/excludeInboundPorts", port.path("containerPort").asText());
      }
    }
    if (role == PodRole.DISK_AGENT || role == PodRole.CLAIM_AGENT) {
      Templates.merge(pod, templates.fill("loopback-probe", Map.of("port", ServerPorts.AGENT)));
    }
  }
}

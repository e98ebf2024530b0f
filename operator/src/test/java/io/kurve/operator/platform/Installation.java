package io.kurve.operator.platform;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.PodTemplateSpec;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kurve.core.id.ClusterId;
import io.kurve.operator.Helm;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.api.TlsStep;
import io.kurve.operator.kubernetes.JobManifests;
import io.kurve.operator.kubernetes.Manifests;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.kubernetes.Templates;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The objects of the chart, and those that the operator creates for a cluster. */
final class Installation {

  private static final String ID = "00000000-0000-4000-8000-000000000001";
  private static final String CLUSTER =
      """
      ---
      apiVersion: kurve.io/v1alpha1
      kind: KurveCluster
      metadata: {name: kurve}
      spec:
        etcd: {members: 3}
        mds: {replicas: 3}
        chunkservers: {devices: [], nonRoot: false}
        pool: {replicas: 3, copysets: 16, deviceClass: Any}
        failureDomainLabel: kubernetes.io/hostname
      """;
  private static final String DISK =
      """
      ---
      apiVersion: kurve.io/v1alpha1
      kind: KurveDisk
      metadata: {name: disk}
      spec: {node: node1, identity: disk}
      """;

  private final KubernetesSerialization yaml = new KubernetesSerialization();
  private final List<JsonNode> objects = new ArrayList<>();

  /**
   * @param values as after {@code helm template --set}
   */
  Installation(String values) throws IOException, InterruptedException {
    this(values, "");
  }

  /**
   * @param field one more line of the cluster's spec
   */
  Installation(String values, String field) throws IOException, InterruptedException {
    objects.addAll(Helm.render(values));
    Manifests manifests =
        new Manifests(
            new Templates(yaml),
            yaml.unmarshal(CLUSTER + "  " + field, KurveCluster.class),
            ClusterId.parse(ID),
            Helm.NAMESPACE,
            "kurve:1",
            TlsStep.Required,
            3,
            List.of());
    objects.addAll(manifests.meshServices());
    KurveDisk.Claim claim =
        new KurveDisk.Claim("kurve", ID, ID, "node1", "disk", false, true, null, null);
    objects.addAll(
        List.of(
            manifests.etcd(),
            manifests.service(PodRole.ETCD, "kurve-etcd-0"),
            manifests.mds(),
            manifests.service(PodRole.MDS, "kurve-mds-0"),
            manifests.chunkserver(yaml.unmarshal(DISK, KurveDisk.class), claim, 1L << 32),
            manifests.metaservers(),
            manifests.diskAgents(Optional.empty()),
            manifests.claimAgent("claim", "default", Optional.empty()),
            manifests.daemonSet(PodRole.VOLUME_HOST),
            manifests.cacheCleaner(false),
            manifests.daemonSet(PodRole.KEEPER),
            new JobManifests(manifests).job(new JobManifests.Command(List.of()))));
  }

  <T> List<T> all(Class<T> kind) {
    return objects.stream()
        .filter(object -> object.path("kind").asText().equals(kind.getSimpleName()))
        .map(object -> yaml.convertValue(object, kind))
        .toList();
  }

  /** By role or component. */
  Map<String, PodTemplateSpec> pods() {
    Map<String, PodTemplateSpec> pods = new TreeMap<>();
    for (JsonNode object : objects) {
      JsonNode pod =
          object.path("kind").asText().equals("Pod") ? object : object.at("/spec/template");
      if (!pod.isMissingNode()) {
        JsonNode labels = pod.at("/metadata/labels");
        pods.put(
            labels
                .path(labels.has(Owned.ROLE) ? Owned.ROLE : "app.kubernetes.io/component")
                .asText(),
            yaml.convertValue(pod, PodTemplateSpec.class));
      }
    }
    return pods;
  }
}

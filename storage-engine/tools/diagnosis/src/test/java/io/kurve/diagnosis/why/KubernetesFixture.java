package io.kurve.diagnosis.why;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.kurve.core.metadata.ClusterInspection.Reason;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * What the plugin collects from a healthy cluster of three nodes, in which pod app on node1 uses
 * the claim data. Tests then break it.
 */
abstract class KubernetesFixture {
  static final Instant NOW = Instant.parse("2026-01-01T04:00:00Z");
  static final String READY = "conditions: [{type: Ready, status: 'True', reason: AsWanted}]";
  static final String NOT_READY =
      "{status: {conditions: [{type: Ready, status: Unknown, lastTransitionTime: '2026-01-01T03:00:00Z'}]}}";

  private final YAMLMapper yaml = new YAMLMapper();
  private final Map<String, ObjectNode> objects = new LinkedHashMap<>();
  private final ObjectNode status = parse("{health: ok, cluster: c1, reasons: []}");
  private final ObjectNode disks = parse("{disks: []}");
  private final StringBuilder otherLists = new StringBuilder();
  boolean mdsPodRuns = true;
  boolean disksAreListed = true;

  KubernetesFixture() {
    add(
        "KurveCluster",
        "kurve",
        "{spec: {objectStores: [{name: other, endpoint: 'http://s3:8333', bucket: file}, {name: main, endpoint: 'http://s3:8333/', bucket: files, credentialsSecret: s3-keys}]}, status: {clusterId: c1, %s}}"
            .formatted(READY));
    for (int n = 1; n <= 3; n++) {
      String node = "node" + n;
      add("Node", node, "{status: {" + READY + "}}");
      add(
          "KurveDisk",
          "disk" + n,
          "{spec: {node: %s}, status: {state: Active, claim: {cluster: kurve}, %s}}"
              .formatted(node, READY));
      for (String role : List.of("etcd", "mds", "chunkserver", "volume-host")) {
        systemPod(role + "-" + n, node, "kurve.io/cluster: kurve, kurve.io/role: " + role);
      }
      change(
          "Pod/chunkserver-" + n,
          "{metadata: {annotations: {kurve.io/disk: disk%d, kurve.io/node: %s}}}"
              .formatted(n, node));
      disks
          .withArray("disks")
          .add(parse("{disk: disk%d, state: online, pool: default, copysets: 16}".formatted(n)));
    }
    for (String component : List.of("operator", "csi-controller", "csi-node")) {
      systemPod(component, "node2", "app.kubernetes.io/component: " + component);
    }
    add(
        "StorageClass",
        "fast",
        "{metadata: {creationTimestamp: '2026-01-01T00:00:00Z'}, provisioner: csi.kurve.io}");
    add(
        "PersistentVolumeClaim",
        "data",
        "{metadata: {namespace: shop}, spec: {storageClassName: fast, volumeName: pvc-1, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}, status: {phase: Bound}}");
    userPod("app", "node1", "Running");
    add(
        "PersistentVolume",
        "pvc-1",
        "{spec: {claimRef: {namespace: shop}, csi: {driver: csi.kurve.io, volumeHandle: 'c1:7'}}}");
    add(
        "VolumeAttachment",
        "csi-1",
        "{spec: {nodeName: node1, source: {persistentVolumeName: pvc-1}}, status: {attached: true}}");
    add(
        "KurveVolume",
        "pvc-1",
        "{spec: {pool: kurve}, status: {handle: 'c1:7', kind: BlockVolume, size: 1Gi, conditions: [{type: Ready, reason: AsWanted, message: all replicas are available}]}}");
  }

  private void systemPod(String name, String node, String labels) {
    add(
        "Pod",
        name,
        "{metadata: {namespace: sys, labels: {app.kubernetes.io/name: kurve, %s}}, spec: {nodeName: %s}, status: {%s}}"
            .formatted(labels, node, READY));
  }

  final void userPod(String name, String node, String phase) {
    add(
        "Pod",
        name,
        "{metadata: {namespace: shop}, spec: {nodeName: %s, volumes: [{name: v, persistentVolumeClaim: {claimName: data}}]}, status: {phase: %s}}"
            .formatted(node, phase));
  }

  final void add(String kind, String name, String fields) {
    ObjectNode object = parse(fields).put("kind", kind);
    object.withObject("/metadata").put("name", name).put("uid", kind + "/" + name);
    objects.put(kind + "/" + name, object);
  }

  /** As a merge patch: maps are merged, and everything else is replaced. */
  final void change(String object, String fields) {
    merge(Objects.requireNonNull(objects.get(object), object), parse(fields));
  }

  private static void merge(ObjectNode target, JsonNode patch) {
    patch.forEachEntry((key, value) -> {
      if (value.isObject() && target.path(key) instanceof ObjectNode inner) {
        merge(inner, value);
      } else {
        target.set(key, value);
      }
    });
  }

  final void nodeIsDown(int n) {
    change("Node/node" + n, NOT_READY);
    objects.forEach((name, object) -> {
      if (name.startsWith("Pod/") && object.at("/spec/nodeName").asText().equals("node" + n)) {
        change(name, NOT_READY);
      }
    });
  }

  final void warn(String object, String reason, String time, String message) {
    String name = "event-" + objects.size();
    add(
        "Event",
        name,
        "{type: Warning, reason: %s, lastTimestamp: '2026-01-01T%s:00Z', involvedObject: {uid: %s}}"
            .formatted(reason, time, object));
    Objects.requireNonNull(objects.get("Event/" + name)).put("message", message);
  }

  /** The claim has no volume, because the driver has answered with this. */
  final void refuse(String message) {
    refuse("InvalidArgument", message);
  }

  final void refuse(String grpcStatus, String message) {
    change("PersistentVolumeClaim/data", "{spec: {volumeName: null}, status: {phase: Pending}}");
    warn(
        "PersistentVolumeClaim/data",
        "ProvisioningFailed",
        "01:00",
        "failed to provision volume with StorageClass \"fast\": rpc error: code = "
            + grpcStatus
            + " desc = "
            + message);
  }

  final void mdsReports(String code, String object, String text, String remedy) {
    status
        .put("health", "degraded")
        .withArray("reasons")
        .add(yaml.valueToTree(new Reason(code, object, text, remedy)));
  }

  final void mdsLists(int disk, String fields) {
    merge((ObjectNode) disks.withArray("disks").get(disk - 1), parse(fields));
  }

  final void mdsAlsoLists(String document) {
    otherLists.append(parse(document));
  }

  final Explanation why(String subject) throws IOException {
    return Why.about(subject, "shop", input(), "sys", NOW);
  }

  final Explanation why() throws IOException {
    return Why.everything(input(), "sys", NOW);
  }

  static List<String> codes(Explanation explanation) {
    return explanation.problems().stream().map(Reason::code).toList();
  }

  private InputStream input() {
    ObjectNode list = parse("{apiVersion: v1, items: [], kind: List, metadata: {}}");
    // The plugin lists pods before volumes.
    objects.values().stream()
        .sorted(Comparator.comparing(object -> !object.path("kind").asText().equals("Pod")))
        .forEach(list.withArray("items")::add);
    String answers = "\n" + status + (disksAreListed ? "\n" + disks : "") + otherLists;
    String text = list.toPrettyString() + (mdsPodRuns ? answers : "");
    return new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
  }

  private ObjectNode parse(String text) {
    try {
      return (ObjectNode) yaml.readTree(text);
    } catch (JsonProcessingException e) {
      throw new IllegalArgumentException(text, e);
    }
  }
}

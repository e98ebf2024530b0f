package io.kurve.diagnosis.why;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * What the kubectl plugin has collected: JSON documents, one after the other. Each is a list of
 * Kubernetes objects, a cluster's status, or that cluster's disks, file systems, pools or deleted
 * volumes.
 *
 * <p>A cluster may have 20,000 volumes, so only those of the claim or pod in question are kept.
 * Pods and claims must therefore come before PersistentVolumes, and those before VolumeAttachments
 * and KurveVolumes.
 */
final class Inventory {
  static final String DRIVER = "csi.kurve.io";

  /** The only reason of events that are kept although they are no warnings. */
  static final String POD_CREATED = "SuccessfulCreate";

  /** Twice the operator's Lease, so that a standby has had time to take over. */
  private static final Duration MAX_OPERATOR_PAUSE = Duration.ofMinutes(1);

  private final String kurveNamespace;
  private final String claimNamespace;
  private final String subject;
  private final Instant now;
  private final Map<String, Map<String, Resource>> byKind = new HashMap<>();
  private final Set<String> handles = new HashSet<>();
  private final Map<String, String> handleByVolume = new HashMap<>();
  private final List<MdsAnswers> answers = new ArrayList<>();

  private Inventory(String kurveNamespace, String claimNamespace, String subject, Instant now) {
    this.kurveNamespace = kurveNamespace;
    this.claimNamespace = claimNamespace;
    this.subject = subject;
    this.now = now;
  }

  /**
   * @param subject pvc/NAME, pod/NAME or empty
   */
  static Inventory read(
      InputStream in, String kurveNamespace, String claimNamespace, String subject, Instant now)
      throws IOException {
    Inventory inventory = new Inventory(kurveNamespace, claimNamespace, subject, now);
    ObjectMapper mapper = new ObjectMapper();
    try (JsonParser parser = mapper.createParser(in)) {
      while (parser.nextToken() == JsonToken.START_OBJECT) {
        inventory.readDocument(parser, mapper.createObjectNode());
      }
    } catch (JsonProcessingException e) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "the collected objects are incomplete: " + e.getOriginalMessage(),
          "run the command again",
          e);
    }
    return inventory;
  }

  private void readDocument(JsonParser parser, ObjectNode fields) throws IOException {
    while (parser.nextToken() == JsonToken.FIELD_NAME) {
      String field = parser.currentName();
      if (parser.nextToken() == JsonToken.START_ARRAY && field.equals("items")) {
        while (parser.nextToken() == JsonToken.START_OBJECT) {
          add(new Resource(parser.readValueAs(JsonNode.class)));
        }
      } else {
        fields.set(field, parser.readValueAs(JsonNode.class));
      }
    }
    Resource document = new Resource(fields);
    if (document.has("/health")) {
      answers.add(new MdsAnswers(document, Map.of()));
    } else if (!answers.isEmpty()) {
      answers.add(answers.removeLast().with(document));
    }
  }

  private void add(Resource object) {
    if (object.text("/spec/csi/driver").equals(DRIVER)) {
      handleByVolume.put(object.name(), object.text("/spec/csi/volumeHandle"));
    }
    boolean wanted =
        switch (object.kind()) {
          case "PersistentVolume" ->
              claimsOfSubject()
                  .anyMatch(claim -> claim.text("/spec/volumeName").equals(object.name()));
          case "VolumeAttachment" -> handles.contains(handleOf(object));
          case "KurveVolume" ->
              handles.contains(object.text("/status/handle"))
                  || object.reason().equals("FileSystemFailed");
          case "Event" ->
              object.text("/type").equals("Warning") || object.text("/reason").equals(POD_CREATED);
          default -> true;
        };
    if (wanted) {
      byKind
          .computeIfAbsent(object.kind(), _ -> new TreeMap<>())
          .put(object.namespace() + "/" + object.name(), object);
      if (object.has("/spec/csi/volumeHandle")) {
        handles.add(object.text("/spec/csi/volumeHandle"));
      }
    }
  }

  private Stream<Resource> claimsOfSubject() {
    String name = subject.substring(subject.indexOf('/') + 1);
    Stream<String> claims =
        subject.startsWith("pod/")
            ? named("Pod", claimNamespace, name).stream().flatMap(ClaimTrace::claimsOf)
            : Stream.of(name);
    return claims.flatMap(claim -> named("PersistentVolumeClaim", claimNamespace, claim).stream());
  }

  /** An attachment names only the first of the handle's PersistentVolumes to reach its node. */
  List<Resource> attachmentsOf(String handle) {
    return all("VolumeAttachment").filter(one -> handleOf(one).equals(handle)).toList();
  }

  private String handleOf(Resource attachment) {
    return handleByVolume.getOrDefault(attachment.text("/spec/source/persistentVolumeName"), "");
  }

  String kurveNamespace() {
    return kurveNamespace;
  }

  Stream<Resource> all(String kind) {
    return byKind.getOrDefault(kind, Map.of()).values().stream();
  }

  Optional<Resource> named(String kind, String name) {
    return named(kind, "", name);
  }

  Optional<Resource> named(String kind, String namespace, String name) {
    return Optional.ofNullable(byKind.getOrDefault(kind, Map.of()).get(namespace + "/" + name));
  }

  /** The cluster's pods, and those of the operator and the CSI driver. No backup Jobs. */
  Stream<Resource> podsOf(Resource cluster) {
    return all("Pod")
        .filter(pod -> pod.namespace().equals(kurveNamespace))
        .filter(pod -> pod.label("app.kubernetes.io/name").equals("kurve"))
        .filter(pod ->
            pod.label("kurve.io/cluster").equals(cluster.name())
                || Set.of("operator", "csi-controller", "csi-node").contains(pod.role()));
  }

  List<Resource> podsOf(Resource cluster, String role) {
    return podsOf(cluster).filter(pod -> pod.role().equals(role)).toList();
  }

  /** The first one, if the class names none. */
  Optional<Resource> clusterOf(Resource storageClass) {
    return all("KurveCluster")
        .filter(one -> storageClass.text("/parameters/cluster", one.name()).equals(one.name()))
        .findFirst();
  }

  /**
   * When an operator last renewed its Lease, if that is so long ago that no operator can be at
   * work.
   */
  Optional<Instant> operatorStoppedAt() {
    return named("Lease", kurveNamespace, "kurve-operator")
        .filter(lease -> lease.has("/spec/renewTime"))
        .map(lease -> Instant.parse(lease.text("/spec/renewTime")).truncatedTo(ChronoUnit.SECONDS))
        .filter(renewed -> renewed.plus(MAX_OPERATOR_PAUSE).isBefore(now));
  }

  /** Also if the node has been deleted. */
  boolean isDown(String node) {
    return !node.isEmpty() && named("Node", node).filter(Resource::isReady).isEmpty();
  }

  Stream<String> cordonedNodes() {
    return all("Node").filter(node -> node.is("/spec/unschedulable")).map(Resource::name);
  }

  /** Empty if none of the cluster's MDS pods could be asked. */
  Optional<MdsAnswers> answersOf(Resource cluster) {
    return answers.stream()
        .filter(one -> one.status().text("/cluster").equals(cluster.text("/status/clusterId")))
        .findFirst();
  }

  /**
   * The object's latest event with one of these reasons. Within one second, a warning counts as
   * later.
   */
  Optional<Resource> latestEvent(Resource object, String... reasons) {
    return all("Event")
        .filter(event -> event.text("/involvedObject/uid").equals(object.text("/metadata/uid")))
        .filter(event -> List.of(reasons).contains(event.text("/reason")))
        .max(
            Comparator.comparing(Inventory::timeOf)
                .thenComparing(event -> event.text("/type").equals("Warning")));
  }

  static Instant timeOf(Resource event) {
    return Stream.of(
            "/series/lastObservedTime",
            "/lastTimestamp",
            "/eventTime",
            "/metadata/creationTimestamp")
        .filter(event::has)
        .findFirst()
        .map(pointer -> Instant.parse(event.text(pointer)))
        .orElse(Instant.EPOCH);
  }
}

package io.kurve.operator.kubernetes;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.GenericKubernetesResourceList;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.MixedOperation;
import io.fabric8.kubernetes.client.dsl.NonNamespaceOperation;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.dsl.base.ResourceDefinitionContext;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.ClaimSizes;
import io.kurve.core.metadata.SnapshotHandle;
import io.kurve.core.metadata.VolumeHandle;
import java.net.HttpURLConnection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Kubernetes' VolumeSnapshots and their contents. A cluster may lack their definitions. */
public final class VolumeSnapshots {
  private static final Logger LOG = LoggerFactory.getLogger(VolumeSnapshots.class);

  private static final String GROUP = "snapshot.storage.k8s.io";
  private static final String SNAPSHOT = "VolumeSnapshot";
  private static final String CONTENT = "VolumeSnapshotContent";

  /** Leaves space for a snapshot's name within the 253 characters of an object's name. */
  private static final int LONGEST_PREFIX = 180;

  private final KubernetesClient client;

  public VolumeSnapshots(KubernetesClient client) {
    this.client = client;
  }

  /**
   * Shows an existing snapshot as {@code CLAIM-NAME} in the claim's namespace. Does nothing if the
   * definitions are missing.
   */
  public void publish(
      SnapshotHandle handle,
      String snapshotName,
      PersistentVolumeClaim claim,
      Map<String, String> labels) {
    String namespace = claim.getMetadata().getNamespace();
    String claimName = Owned.name(claim);
    String name =
        (claimName.length() <= LONGEST_PREFIX ? claimName : Owned.digest(claimName))
            + "-"
            + snapshotName;
    createPair(
        new Published(
            namespace,
            name,
            contentName(handle),
            handle.toString(),
            "Delete",
            claim.getSpec().getVolumeMode(),
            labels),
        name);
  }

  /**
   * A VolumeSnapshot and its content. The MDS stores this record as JSON, so its keys never change.
   *
   * @param volumeMode empty if the content names none
   * @param labels of the content
   */
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Published(
      String namespace,
      String name,
      String content,
      String handle,
      String deletionPolicy,
      String volumeMode,
      Map<String, String> labels) {}

  /** The cluster's snapshots that are bound to a VolumeSnapshot. */
  public List<Published> published(ClusterId cluster) {
    return OptionalKinds.stream(kind(CONTENT))
        .orElseGet(Stream::empty)
        .filter(content ->
            text(content, "spec", "driver").equals(VolumeHandle.CSI_DRIVER)
                && isOf(cluster, content)
                && !reference(content, "uid").isEmpty())
        .filter(content -> !isRetained(content) || snapshotOf(content).isPresent())
        .flatMap(content ->
            Stream.of(
                    text(content, "status", "snapshotHandle"),
                    text(content, "spec", "source", "snapshotHandle"))
                .filter(handle -> !handle.isEmpty())
                .limit(1)
                .map(handle ->
                    new Published(
                        reference(content, "namespace"),
                        reference(content, "name"),
                        Owned.name(content),
                        handle,
                        text(content, "spec", "deletionPolicy"),
                        text(content, "spec", "sourceVolumeMode"),
                        new TreeMap<>(content.getMetadata().getLabels()))))
        .toList();
  }

  /** Whether the snapshotter has yet to record the handle of a snapshot that it is taking. */
  public boolean awaitHandle(ClusterId cluster) {
    return OptionalKinds.stream(kind(CONTENT))
        .orElseGet(Stream::empty)
        .anyMatch(content ->
            text(content, "spec", "source", "volumeHandle").startsWith(cluster + ":")
                && !content.isMarkedForDeletion()
                && text(content, "status", "snapshotHandle").isEmpty()
                && text(content, "status", "error", "message").isEmpty());
  }

  /**
   * Creates the missing objects. If another VolumeSnapshot has taken the name, the snapshot becomes
   * {@code NAME-recovered-ID}.
   */
  public void republish(Published saved) {
    // First, because the content names its snapshot for good.
    createSnapshot(saved, saved.name());
    GenericKubernetesResource namesake =
        kind(SNAPSHOT).inNamespace(saved.namespace()).withName(saved.name()).get();
    boolean free =
        namesake == null
            || text(namesake, "spec", "source", "volumeSnapshotContentName")
                .equals(saved.content());
    createPair(
        saved,
        free
            ? saved.name()
            : (saved.name().length() <= LONGEST_PREFIX ? saved.name() : Owned.digest(saved.name()))
                + "-recovered-"
                + saved.handle().substring(saved.handle().lastIndexOf(':') + 1));
  }

  private void createPair(Published wanted, String name) {
    Map<String, Object> spec =
        new TreeMap<>(
            Map.of(
                "driver",
                VolumeHandle.CSI_DRIVER,
                "deletionPolicy",
                wanted.deletionPolicy(),
                "source",
                Map.of("snapshotHandle", wanted.handle()),
                "volumeSnapshotRef",
                Map.of("namespace", wanted.namespace(), "name", name)));
    if (!wanted.volumeMode().isEmpty()) {
      spec.put("sourceVolumeMode", wanted.volumeMode());
    }
    create(kind(CONTENT), object(CONTENT, wanted.content(), wanted.labels(), spec));
    createSnapshot(wanted, name);
  }

  private void createSnapshot(Published wanted, String name) {
    create(
        kind(SNAPSHOT).inNamespace(wanted.namespace()),
        object(
            SNAPSHOT,
            name,
            wanted.labels(),
            Map.of("source", Map.of("volumeSnapshotContentName", wanted.content()))));
  }

  /**
   * Asks Kubernetes to delete what {@link #publish} has created, unless the content is set to
   * Retain. Finalizers keep a VolumeSnapshot while a claim is being restored from it.
   *
   * @return whether both objects are gone, so that the snapshot may be deleted
   */
  public boolean withdraw(SnapshotHandle handle) {
    GenericKubernetesResource content = kind(CONTENT).withName(contentName(handle)).get();
    if (content == null) {
      return true;
    }
    if (isRetained(content)) {
      return false;
    }
    snapshotOf(content)
        .ifPresent(snapshot ->
            kind(SNAPSHOT)
                .inNamespace(snapshot.getMetadata().getNamespace())
                .withName(Owned.name(snapshot))
                .delete());
    if (snapshotOf(content).isPresent()) {
      return false;
    }
    Resource<GenericKubernetesResource> stored = kind(CONTENT).withName(Owned.name(content));
    stored.delete();
    return stored.get() == null;
  }

  /**
   * The cluster's contents that a VolumeSnapshot has, or that the driver has yet to delete; each as
   * "name (snapshot)".
   */
  public List<String> bound(ClusterId cluster) {
    return OptionalKinds.stream(kind(CONTENT))
        .orElseGet(Stream::empty)
        .filter(content -> text(content, "spec", "driver").equals(VolumeHandle.CSI_DRIVER))
        .filter(content -> isOf(cluster, content))
        .filter(content -> !isRetained(content) || snapshotOf(content).isPresent())
        .map(content ->
            "%s (%s/%s)"
                .formatted(
                    Owned.name(content),
                    reference(content, "namespace"),
                    reference(content, "name")))
        .toList();
  }

  /** The VolumeSnapshots of those snapshots that have one, by handle. */
  public Map<String, GenericKubernetesResource> byHandle(Set<String> handles) {
    Map<String, GenericKubernetesResource> found = new TreeMap<>();
    OptionalKinds.stream(kind(CONTENT))
        .orElseGet(Stream::empty)
        .forEach(content -> {
          String handle = text(content, "status", "snapshotHandle");
          if (handles.contains(handle)) {
            snapshotOf(content).ifPresent(snapshot -> found.put(handle, snapshot));
          }
        });
    return found;
  }

  /**
   * An earlier release reported the rounded size of a snapshot, which the request of its own claim
   * may not reach. Kubernetes never asks the driver for that size again (ADR 137).
   */
  public void correctRestoreSizes() {
    OptionalKinds.stream(kind(CONTENT))
        .orElseGet(Stream::empty)
        .filter(content -> text(content, "spec", "driver").equals(VolumeHandle.CSI_DRIVER))
        .forEach(content -> {
          try {
            correctRestoreSize(content);
          } catch (KubernetesClientException e) {
            LOG.warn(
                "the restoreSize of {} {} is left for the next attempt: {}",
                CONTENT,
                Owned.name(content),
                e.getMessage());
          }
        });
  }

  private void correctRestoreSize(GenericKubernetesResource content) {
    long shown =
        Optional.<Number>ofNullable(content.get("status", "restoreSize")).orElse(0).longValue();
    long wanted = ClaimSizes.smallestRequestFor(shown);
    if (wanted < shown) {
      var snapshots = kind(SNAPSHOT).inNamespace(reference(content, "namespace"));
      snapshotOf(content)
          .ifPresent(
              snapshot -> setRestoreSize(snapshots.resource(snapshot), "\"" + wanted + "\""));
      // The content comes last, so that an interrupted correction is repeated.
      setRestoreSize(kind(CONTENT).resource(content), Long.toString(wanted));
    }
  }

  private static void setRestoreSize(Resource<GenericKubernetesResource> object, String json) {
    object
        .subresource("status")
        .patch(
            PatchContext.of(PatchType.JSON_MERGE), "{\"status\":{\"restoreSize\":" + json + "}}");
  }

  private static boolean isOf(ClusterId cluster, GenericKubernetesResource content) {
    return text(content, "spec", "source", "snapshotHandle").startsWith(cluster + ":")
        || text(content, "spec", "source", "volumeHandle").startsWith(cluster + ":");
  }

  private static boolean isRetained(GenericKubernetesResource content) {
    return text(content, "spec", "deletionPolicy").equals("Retain");
  }

  /** A user's own VolumeSnapshot can have the name that the content refers to. */
  private Optional<GenericKubernetesResource> snapshotOf(GenericKubernetesResource content) {
    return Optional.ofNullable(
            kind(SNAPSHOT)
                .inNamespace(reference(content, "namespace"))
                .withName(reference(content, "name"))
                .get())
        .filter(snapshot ->
            text(snapshot, "spec", "source", "volumeSnapshotContentName")
                    .equals(Owned.name(content))
                || text(snapshot, "status", "boundVolumeSnapshotContentName")
                    .equals(Owned.name(content)));
  }

  private static String reference(GenericKubernetesResource content, String field) {
    return text(content, "spec", "volumeSnapshotRef", field);
  }

  private static String text(GenericKubernetesResource object, Object... path) {
    return Optional.<String>ofNullable(object.get(path)).orElse("");
  }

  private static String contentName(SnapshotHandle handle) {
    return "kurve-" + handle.cluster() + "-" + handle.id().value();
  }

  private static GenericKubernetesResource object(
      String kind, String name, Map<String, String> labels, Map<String, Object> spec) {
    GenericKubernetesResource object = new GenericKubernetesResource();
    object.setApiVersion(GROUP + "/v1");
    object.setKind(kind);
    object.setMetadata(new ObjectMeta());
    object.getMetadata().setName(name);
    object.getMetadata().setLabels(labels);
    object.setAdditionalProperty("spec", spec);
    return object;
  }

  /**
   * CONFLICT comes from an earlier attempt. A missing definition gives NOT_FOUND, or FORBIDDEN
   * because the chart grants the right to create only together with the snapshotter.
   */
  private static void create(
      NonNamespaceOperation<
              GenericKubernetesResource,
              GenericKubernetesResourceList,
              Resource<GenericKubernetesResource>>
          kind,
      GenericKubernetesResource object) {
    try {
      kind.resource(object).create();
    } catch (KubernetesClientException e) {
      boolean expected =
          switch (e.getCode()) {
            case HttpURLConnection.HTTP_CONFLICT, HttpURLConnection.HTTP_NOT_FOUND -> true;
            case HttpURLConnection.HTTP_FORBIDDEN -> OptionalKinds.stream(kind).isEmpty();
            default -> false;
          };
      if (!expected) {
        throw e;
      }
    }
  }

  private MixedOperation<
          GenericKubernetesResource,
          GenericKubernetesResourceList,
          Resource<GenericKubernetesResource>>
      kind(String kind) {
    return client.genericKubernetesResources(
        new ResourceDefinitionContext.Builder()
            .withGroup(GROUP)
            .withVersion("v1")
            .withKind(kind)
            .withPlural(kind.toLowerCase(Locale.ROOT) + "s")
            .withNamespaced(kind.equals(SNAPSHOT))
            .build());
  }
}

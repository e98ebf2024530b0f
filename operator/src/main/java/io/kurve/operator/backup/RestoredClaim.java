package io.kurve.operator.backup;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimSpec;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.storage.StorageClass;
import io.fabric8.kubernetes.api.model.storage.VolumeAttributesClass;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.BackupLabelKeys;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.RateLimits;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.StorageClassParameters;
import io.kurve.core.metadata.StorageHandle;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.core.security.MasterKeyName;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Quantities;
import io.kurve.operator.kubernetes.Templates;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/** The claim and the PersistentVolume for one backup, as a provisioner would make them. */
final class RestoredClaim {
  private static final String FS_TYPE = "csi.storage.k8s.io/fstype";
  private static final List<String> VOLUME_ATTRIBUTES = List.of("allowSharedBlock", "mkfsOptions");

  private final KubernetesClient client;
  private final RestoreTarget target;
  private final FoundBackup backup;
  private final StorageClass storageClass;
  private final ClaimManifest original;
  private final boolean keepsName;
  private final String requestedSize;

  /**
   * @throws KurveException if the class is missing or does not fit
   */
  RestoredClaim(
      KubernetesClient client, KurveRestore restore, RestoreTarget target, FoundBackup backup) {
    this.client = client;
    this.target = target;
    this.backup = backup;
    ClaimManifest stored = ClaimManifest.of(backup);
    this.original =
        target.namespace().equals(BackupSearch.sourceNamespace(restore))
            ? stored
            : stored.withoutTracking();
    this.keepsName = target.claim().equals(restore.getSpec().source().claim());
    this.requestedSize = requestFor(backup, givenSize(restore).or(original::requestedSize));
    String name =
        Optional.ofNullable(restore.getSpec().target())
            .map(KurveRestore.Target::storageClassName)
            .or(backup::storageClass)
            .orElseThrow(() -> unusable("the StorageClass of the old claim is not recorded"));
    this.storageClass =
        Optional.ofNullable(client.storage().v1().storageClasses().withName(name).get())
            .orElseThrow(() -> unusable("there is no StorageClass " + name));
    String cluster = restore.getSpec().cluster();
    if (!VolumeHandle.CSI_DRIVER.equals(storageClass.getProvisioner())
        || !storageClass.getParameters().getOrDefault("cluster", cluster).equals(cluster)
        || StorageClassParameters.askForSharedFileSystem(storageClass.getParameters())
            != backup.kind().isShared()) {
      throw unusable(
          "StorageClass %s is not for %s of KurveCluster %s"
              .formatted(
                  name,
                  backup.kind().isShared() ? "shared file systems" : "block volumes",
                  cluster));
    }
    String store = restore.getSpec().objectStore();
    if (backup.kind() == BackupKind.RECOVERY_POINT && !objectStore().equals(Optional.of(store))) {
      throw unusable(
          "an imported file system stays in its object store, but StorageClass %s does not have objectStore %s"
              .formatted(name, store));
    }
  }

  /** The request of an expansion that the snapshot missed would keep the claim from binding. */
  private static String requestFor(FoundBackup backup, Optional<String> wanted) {
    return wanted
        .filter(size -> Quantities.bytes(size) <= backup.sizeBytes())
        .orElse(backup.size());
  }

  static Optional<String> givenSize(KurveRestore restore) {
    return Optional.ofNullable(restore.getSpec().target()).map(KurveRestore.Target::size);
  }

  private static KurveException unusable(String text) {
    return new KurveException(
        ErrorCode.INVALID_ARGUMENT,
        text,
        "create the class, or a new restore with target.storageClassName");
  }

  RateLimits.Update limits() {
    Map<String, String> parameters = new HashMap<>(storageClass.getParameters());
    attributesClass().ifPresent(found -> parameters.putAll(found.getParameters()));
    return RateLimits.Update.parse(parameters);
  }

  /** Empty also if this cluster lacks the claim's class, which must not hold up the data. */
  private Optional<VolumeAttributesClass> attributesClass() {
    return original
        .attributesClass()
        .filter(_ -> keepsName)
        .map(name -> client.resources(VolumeAttributesClass.class).withName(name).get());
  }

  Optional<String> objectStore() {
    return Optional.ofNullable(
            storageClass.getParameters().get(StorageClassParameters.OBJECT_STORE))
        .filter(name -> !name.isEmpty());
  }

  Optional<MasterKeyName> masterKey() {
    return StorageClassParameters.masterKey(storageClass.getParameters());
  }

  boolean earlyReplies() {
    return backup.kind().isShared()
        && StorageClassParameters.flag(
            storageClass.getParameters(), StorageClassParameters.EARLY_REPLIES);
  }

  /** An older MDS ignores early replies, and the class may have been replaced during the copy. */
  SharedFileSystem checked(SharedFileSystem restored) {
    if (restored.earlyReplies() != earlyReplies()) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "file system %s and StorageClass %s differ in earlyReplies"
              .formatted(restored.name(), Owned.name(storageClass)),
          "finish any upgrade of the cluster, then delete this restore and create it again");
    }
    return restored;
  }

  String pool() {
    String pool = storageClass.getParameters().getOrDefault("pool", "");
    return pool.isEmpty() ? Pool.DEFAULT : pool;
  }

  /** A claim that was replaced by a smaller one would get the volume past its namespace's quota. */
  boolean isMetBy(PersistentVolumeClaim claim) {
    return target.owns(claim) && fits(claim);
  }

  /** Whether an application has created the claim, which has no volume and can bind this one. */
  boolean canAdopt(PersistentVolumeClaim claim) {
    PersistentVolumeClaimSpec spec = claim.getSpec();
    return !claim.isMarkedForDeletion()
        && Objects.requireNonNullElse(spec.getVolumeName(), "").isEmpty()
        && spec.getDataSourceRef() == null
        && fits(claim)
        && backup.volumeMode().equals(spec.getVolumeMode())
        && backup.accessModes().containsAll(spec.getAccessModes())
        && attributesClass()
            .map(Owned::name)
            .equals(Optional.ofNullable(spec.getVolumeAttributesClassName()));
  }

  /** Fails if the claim has changed, for example because it has got a volume. */
  PersistentVolumeClaim adopt(PersistentVolumeClaim claim) {
    ObjectNode patch = JsonNodeFactory.instance.objectNode();
    patch.withObject("/metadata").put("resourceVersion", claim.getMetadata().getResourceVersion());
    patch.withObject("/spec").put("volumeName", target.volume());
    return client.resource(claim).patch(PatchContext.of(PatchType.JSON_MERGE), patch.toString());
  }

  private boolean fits(PersistentVolumeClaim claim) {
    Quantity request = claim.getSpec().getResources().getRequests().get("storage");
    return Owned.name(storageClass).equals(claim.getSpec().getStorageClassName())

        // A Pending claim cannot grow with its backups.
        && (target.keepsClaim()
            ? Quantities.bytes(String.valueOf(request)) <= backup.sizeBytes()
            : Quantities.bytes(requestedSize) == Quantities.bytes(String.valueOf(request)));
  }

  /**
   * A claim with another name is in no manifest. With the application's labels, a tool that prunes
   * by label would delete it.
   */
  PersistentVolumeClaim createClaim() {
    ObjectNode claim = fill("restored-claim", Map.of("size", requestedSize));
    Optional.ofNullable(backup.labels().get(BackupLabelKeys.SHARED_WITH))
        .ifPresent(others ->
            claim
                .withObject("/metadata/annotations")
                .put(
                    ClaimManifest.SHARING_ANNOTATION,
                    others.replace(BackupLabelKeys.CLAIM_SEPARATOR, ", ")));
    return create(keepsName ? original.complete(claim) : claim, PersistentVolumeClaim.class);
  }

  /**
   * The creator of an object manages all its fields, so a server-side apply that changes a label or
   * the size would conflict with the operator. One field stays managed: without any, Kubernetes
   * gives all fields to a manager of its own at the next apply.
   */
  void releaseFields(PersistentVolumeClaim claim) {
    JsonNode metadata =
        client.getKubernetesSerialization().convertValue(claim.getMetadata(), JsonNode.class);
    for (JsonNode manager : metadata.path("managedFields")) {
      JsonNode spec = manager.at("/fieldsV1/f:spec");
      if (manager instanceof ObjectNode creator
          && creator.path("operation").asText().equals("Update")
          && spec.has("f:volumeName")
          && spec.size() > 1) {
        creator.putObject("fieldsV1").putObject("f:spec").putObject("f:volumeName");
        // The metadata includes the resource version, so a concurrent change is not overwritten.
        client
            .resource(claim)
            .patch(PatchContext.of(PatchType.JSON_MERGE), "{\"metadata\":" + metadata + "}");
        return;
      }
    }
  }

  void createVolume(StorageHandle handle, PersistentVolumeClaim claim) {
    Map<String, String> attributes = new TreeMap<>(storageClass.getParameters());
    if ("true".equals(attributes.get(StorageClassParameters.MIGRATABLE))) {
      attributes.put(StorageClassParameters.ALLOW_SHARED_BLOCK, "true");
    }
    attributes.keySet().retainAll(VOLUME_ATTRIBUTES);
    String fileSystem =
        backup.kind().isShared()
            ? classFileSystem()
            : Objects.requireNonNullElse(backup.fileSystem(), classFileSystem());
    ObjectNode volume =
        fill(
            "restored-volume",
            Map.of(
                "size", backup.size(),
                "driver", VolumeHandle.CSI_DRIVER,
                "handle", handle.toString(),
                "claimUid", claim.getMetadata().getUid(),
                "reclaimPolicy", storageClass.getReclaimPolicy(),
                "mountOptions", storageClass.getMountOptions(),
                "fileSystem", backup.volumeMode().equals("Block") ? "" : fileSystem,
                "attributes", attributes));
    attributesClass()
        .ifPresent(found ->
            volume.withObject("/spec").put("volumeAttributesClassName", Owned.name(found)));
    create(volume, PersistentVolume.class);
  }

  private String classFileSystem() {
    return storageClass.getParameters().entrySet().stream()
        .filter(parameter ->
            parameter.getKey().equals(FS_TYPE) || parameter.getKey().equalsIgnoreCase("fsType"))
        .map(Map.Entry::getValue)
        .findFirst()
        .orElse("");
  }

  private ObjectNode fill(String template, Map<String, ?> own) {
    Map<String, Object> values = new HashMap<>(own);
    values.put("claim", target.claim());
    values.put("namespace", target.namespace());
    values.put("volume", target.volume());
    values.put("storageClass", Owned.name(storageClass));
    values.put("accessModes", backup.accessModes());
    values.put("volumeMode", backup.volumeMode());
    return new Templates(client.getKubernetesSerialization()).fill(template, values);
  }

  private <T extends HasMetadata> T create(ObjectNode manifest, Class<T> kind) {
    T object = client.getKubernetesSerialization().convertValue(manifest, kind);
    return client.resource(object).create();
  }
}

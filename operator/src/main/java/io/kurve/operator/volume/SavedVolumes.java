package io.kurve.operator.volume;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import io.fabric8.kubernetes.api.model.ObjectReference;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeSpec;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.SavedClaim;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import io.kurve.operator.kubernetes.Templates;
import io.kurve.operator.reconcile.Reconciliation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Turns a cluster's PersistentVolumes into records, and back. A record may come from a forged disk,
 * so it only fills a template.
 */
public final class SavedVolumes {
  /** Marks a PersistentVolume that a recovery has created. */
  private static final String RECOVERED = "kurve.io/recovered";

  private final Reconciliation reconciliation;
  private final KubernetesClient client;
  private final Templates templates;
  private final List<Present> volumes = new ArrayList<>();
  private final Map<String, List<Present>> byHandle = new HashMap<>();
  private @Nullable Map<String, String> namesByHandle;
  private @Nullable Set<String> lastingClaims;

  /**
   * What is kept of a PersistentVolume, because ten thousand whole ones would strain the heap.
   *
   * @param details the JSON of its {@link Details}
   */
  private record Present(
      String name, Optional<ObjectReference> claim, boolean reserved, String details) {}

  /** The stored JSON. Its keys never change. */
  @JsonIgnoreProperties(ignoreUnknown = true)
  record Details(
      String volume,
      String handle,
      String storageClass,
      @Nullable String attributesClass,
      String reclaimPolicy,
      List<String> mountOptions,
      List<String> accessModes,
      String volumeMode,
      String size,
      String fileSystem,
      Map<String, String> attributes) {
    static Details of(PersistentVolume volume) {
      PersistentVolumeSpec spec = volume.getSpec();
      return new Details(
          Owned.name(volume),
          spec.getCsi().getVolumeHandle(),
          Objects.requireNonNullElse(spec.getStorageClassName(), ""),
          spec.getVolumeAttributesClassName(),
          spec.getPersistentVolumeReclaimPolicy(),
          spec.getMountOptions(),
          spec.getAccessModes(),
          spec.getVolumeMode(),
          String.valueOf(spec.getCapacity().get("storage")),
          Objects.requireNonNullElse(spec.getCsi().getFsType(), ""),
          new TreeMap<>(spec.getCsi().getVolumeAttributes()));
    }
  }

  public SavedVolumes(Reconciliation reconciliation) {
    this.reconciliation = reconciliation;
    this.client = reconciliation.client();
    this.templates = new Templates(client.getKubernetesSerialization());
    Pages.stream(client.persistentVolumes())
        .filter(volume ->
            volume.getSpec().getCsi() != null
                && volume.getSpec().getCsi().getDriver().equals(VolumeHandle.CSI_DRIVER)
                && volume
                    .getSpec()
                    .getCsi()
                    .getVolumeHandle()
                    .startsWith(reconciliation.id() + ":"))
        .forEach(this::add);
  }

  private void add(PersistentVolume volume) {
    Present present =
        new Present(
            Owned.name(volume),
            Optional.ofNullable(volume.getSpec().getClaimRef()),
            isReserved(volume),
            client.getKubernetesSerialization().asJson(Details.of(volume)));
    byHandle
        .computeIfAbsent(volume.getSpec().getCsi().getVolumeHandle(), _ -> new ArrayList<>(1))
        .add(present);
    volumes.add(present);
  }

  Stream<SavedClaim> records(String stamp) {
    return volumes.stream()
        .flatMap(volume ->
            volume
                .claim()
                .filter(claim -> volume.reserved() || lastingClaims().contains(claim.getUid()))
                .map(claim ->
                    new SavedClaim(
                        SavedClaim.Kind.VOLUME,
                        claim.getNamespace(),
                        claim.getName(),
                        stamp,
                        volume.reserved(),
                        volume.details()))
                .stream());
  }

  /** The claims' UIDs. A claim that a pod owns ends with that pod, and is left out. */
  private Set<String> lastingClaims() {
    if (lastingClaims == null) {
      lastingClaims =
          Pages.stream(client.persistentVolumeClaims().inAnyNamespace())
              .filter(claim ->
                  claim.getMetadata().getOwnerReferences().stream()
                      .noneMatch(owner -> owner.getKind().equals("Pod")))
              .map(claim -> claim.getMetadata().getUid())
              .collect(Collectors.toSet());
    }
    return lastingClaims;
  }

  /**
   * Whether the driver has created a claim's volume, whose PersistentVolume is still to come. The
   * provisioner names a volume after its claim's UID.
   */
  boolean areIncomplete() {
    return namesByHandle().entrySet().stream()
        .filter(volume -> !byHandle.containsKey(volume.getKey()))
        .anyMatch(volume -> lastingClaims().contains(volume.getValue().replaceFirst("^pvc-", "")));
  }

  private static boolean isReserved(PersistentVolume volume) {
    ObjectReference claim = volume.getSpec().getClaimRef();
    return claim != null
        && claim.getUid() == null
        && volume.getMetadata().getAnnotations().containsKey(RECOVERED)
        && !volume.isMarkedForDeletion();
  }

  public boolean areAbsent() {
    return volumes.isEmpty();
  }

  /** After a wipe, a later claim of the same name must not bind a volume that is gone. */
  public void deleteReserved() {
    volumes.stream()
        .filter(Present::reserved)
        .forEach(volume -> client.persistentVolumes().withName(volume.name()).delete());
  }

  RestoreOutcome restore(SavedClaim record) {
    Details details =
        client.getKubernetesSerialization().unmarshal(record.details(), Details.class);

    if (byHandle.getOrDefault(details.handle(), List.of()).stream()
            .anyMatch(volume -> standsFor(volume, record, details))
        || !namesByHandle().containsKey(details.handle())) {
      return new RestoreOutcome.Settled();
    }
    Map<String, Object> values = new HashMap<>();
    templates
        .tree(details)
        .properties()
        .forEach(field -> values.put(field.getKey(), field.getValue()));
    values.putAll(
        Map.of(
            "driver",
            VolumeHandle.CSI_DRIVER,
            "namespace",
            record.namespace(),
            "claim",
            record.name(),
            "claimUid",
            ""));
    // With the earlier claim's UID, Kubernetes would take the volume for released, and delete it.
    PersistentVolume volume =
        client
            .getKubernetesSerialization()
            .convertValue(templates.fill("restored-volume", values), PersistentVolume.class);
    volume.getSpec().setVolumeAttributesClassName(details.attributesClass());
    volume.getMetadata().getAnnotations().put(RECOVERED, "true");
    add(client.resource(volume).create());
    return new RestoreOutcome.Reserved();
  }

  /**
   * A block volume has one PersistentVolume. A shared file system can have one for each of several
   * claims.
   */
  private static boolean standsFor(Present volume, SavedClaim record, Details details) {
    return FileSystemHandle.parse(details.handle()).isEmpty()
        || volume.name().equals(details.volume())
        || volume
            .claim()
            .filter(claim ->
                record.namespace().equals(claim.getNamespace())
                    && record.name().equals(claim.getName()))
            .isPresent();
  }

  /** The names of the volumes and file systems that the MDS has. */
  private Map<String, String> namesByHandle() {
    if (namesByHandle == null) {
      namesByHandle =
          VolumeNames.byHandle(
              reconciliation.id(),
              Stages.await(reconciliation.engine().provisioning().allProvisioned()),
              Stages.await(reconciliation.engine().fileSystems().listFileSystems()).stream()
                  .filter(one -> one.state() == SharedFileSystem.State.READY)
                  .toList());
    }
    return namesByHandle;
  }
}

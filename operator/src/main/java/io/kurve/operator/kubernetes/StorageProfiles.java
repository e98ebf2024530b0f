package io.kurve.operator.kubernetes;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.storage.StorageClass;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.ResourceDefinitionContext;
import io.kurve.core.metadata.StorageClassParameters;
import io.kurve.core.metadata.VolumeHandle;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fills in the StorageProfiles of Kurve's StorageClasses. A profile tells CDI, KubeVirt's importer,
 * which claims a class serves. CDI writes to every profile, so the chart can own none (ADR 216).
 */
public final class StorageProfiles {
  private static final Logger LOG = LoggerFactory.getLogger(StorageProfiles.class);

  public static final ResourceDefinitionContext KIND =
      new ResourceDefinitionContext.Builder()
          .withGroup("cdi.kubevirt.io")
          .withVersion("v1beta1")
          .withKind("StorageProfile")
          .withPlural("storageprofiles")
          .withNamespaced(false)
          .build();

  private static final String CLAIM_KINDS = "claimPropertySets";

  /** On a StorageClass. A profile's own strategy would override it. */
  private static final String CLONE_ANNOTATION = "cdi.kubevirt.io/clone-strategy";

  private final KubernetesClient client;

  public StorageProfiles(KubernetesClient client) {
    this.client = client;
  }

  /** Does nothing without CDI, and leaves a profile alone that lists any kind of claim. */
  public void reconcile() {
    Optional<List<GenericKubernetesResource>> profiles =
        OptionalKinds.list(client.genericKubernetesResources(KIND));
    if (profiles.isEmpty()) {
      return;
    }
    for (StorageClass storageClass :
        Pages.matching(
            client.resources(StorageClass.class),
            one -> one.getProvisioner().equals(VolumeHandle.CSI_DRIVER))) {
      String name = Owned.name(storageClass);
      try {
        fill(
            profiles.get().stream()
                .filter(profile -> Owned.name(profile).equals(name))
                .findAny()
                .orElseGet(() -> emptyProfile(name)),
            storageClass);
      } catch (KubernetesClientException e) {
        LOG.warn("StorageProfile {} is left for the next attempt: {}", name, e.getMessage());
      }
    }
  }

  /** The write fails if someone has changed or created the profile since it was listed. */
  private void fill(GenericKubernetesResource profile, StorageClass storageClass) {
    Map<String, Object> spec =
        new HashMap<>(
            Optional.<Map<String, Object>>ofNullable(profile.get("spec")).orElse(Map.of()));
    if (spec.get(CLAIM_KINDS) instanceof List<?> listed && !listed.isEmpty()) {
      return;
    }
    spec.put(CLAIM_KINDS, claimKinds(storageClass.getParameters()));
    if (!storageClass.getMetadata().getAnnotations().containsKey(CLONE_ANNOTATION)) {
      spec.putIfAbsent("cloneStrategy", "csi-clone");
    }
    profile.setAdditionalProperty("spec", spec);
    var stored = client.genericKubernetesResources(KIND).resource(profile);
    if (profile.getMetadata().getResourceVersion() == null) {
      stored.create();
    } else {
      stored.update();
    }
  }

  /**
   * CDI takes the first kind that fits a DataVolume. An import into a device needs a setting of the
   * container runtime, so only migratable classes prefer devices.
   */
  private static List<Map<String, Object>> claimKinds(Map<String, String> parameters) {
    if (StorageClassParameters.askForSharedFileSystem(parameters)) {
      return List.of(claimKind("ReadWriteMany", "Filesystem"));
    }
    Map<String, Object> device = claimKind("ReadWriteOnce", "Block");
    Map<String, Object> fileSystem = claimKind("ReadWriteOnce", "Filesystem");
    return "true".equals(parameters.get(StorageClassParameters.MIGRATABLE))
        ? List.of(claimKind("ReadWriteMany", "Block"), device, fileSystem)
        : List.of(fileSystem, device);
  }

  private static Map<String, Object> claimKind(String accessMode, String volumeMode) {
    return Map.of("accessModes", List.of(accessMode), "volumeMode", volumeMode);
  }

  private static GenericKubernetesResource emptyProfile(String name) {
    GenericKubernetesResource profile = new GenericKubernetesResource();
    profile.setApiVersion(KIND.getGroup() + "/" + KIND.getVersion());
    profile.setKind(KIND.getKind());
    profile.setMetadata(new ObjectMeta());
    profile.getMetadata().setName(name);
    return profile;
  }
}

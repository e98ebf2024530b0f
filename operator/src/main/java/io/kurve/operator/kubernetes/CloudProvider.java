package io.kurve.operator.kubernetes;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.storage.StorageClass;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** A cloud whose node upgrades replace the nodes with their boot disks. */
public enum CloudProvider {
  AWS("aws://", "ebs.csi.aws.com", "ebs.csi.eks.amazonaws.com"),
  GOOGLE("gce://", "pd.csi.storage.gke.io"),
  AZURE("azure://", "disk.csi.azure.com"),
  DIGITAL_OCEAN("digitalocean://", "dobs.csi.digitalocean.com"),
  HETZNER("hcloud://", "csi.hetzner.cloud");

  /** Kubernetes hands the classes of its former built-in provisioners to these CSI drivers. */
  private static final Map<String, String> MIGRATED_PROVISIONERS =
      Map.of(
          "kubernetes.io/aws-ebs", "ebs.csi.aws.com",
          "kubernetes.io/gce-pd", "pd.csi.storage.gke.io",
          "kubernetes.io/azure-disk", "disk.csi.azure.com");

  private final String idPrefix;
  private final String usualDriver;
  private final String otherDriver;

  CloudProvider(String idPrefix, String driver) {
    this(idPrefix, driver, driver);
  }

  CloudProvider(String idPrefix, String usualDriver, String otherDriver) {
    this.idPrefix = idPrefix;
    this.usualDriver = usualDriver;
    this.otherDriver = otherDriver;
  }

  /** Empty if the node is in no known cloud. */
  public static Optional<CloudProvider> of(Node node) {
    String id = Objects.requireNonNullElse(node.getSpec().getProviderID(), "");
    return Stream.of(values()).filter(cloud -> id.startsWith(cloud.idPrefix)).findFirst();
  }

  /** The CSI driver of the cloud's block volumes. */
  public String usualDriver() {
    return usualDriver;
  }

  /**
   * A StorageClass of the cloud's block volumes whose driver is installed, preferably the default.
   *
   * @param drivers the names of the CSIDriver objects
   */
  public Optional<String> diskClass(List<StorageClass> classes, Set<String> drivers) {
    return classes.stream()
        .filter(one -> List.of(usualDriver, otherDriver).contains(driverOf(one)))
        .filter(one -> drivers.contains(driverOf(one)))
        .max(Comparator.comparing(CloudProvider::isDefault))
        .map(Owned::name);
  }

  private static String driverOf(StorageClass storageClass) {
    String provisioner = storageClass.getProvisioner();
    return MIGRATED_PROVISIONERS.getOrDefault(provisioner, provisioner);
  }

  private static boolean isDefault(StorageClass storageClass) {
    return "true"
        .equals(
            storageClass
                .getMetadata()
                .getAnnotations()
                .get("storageclass.kubernetes.io/is-default-class"));
  }
}

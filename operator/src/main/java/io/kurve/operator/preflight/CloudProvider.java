package io.kurve.operator.preflight;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.storage.StorageClass;
import io.kurve.operator.kubernetes.Owned;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** A cloud whose node upgrades replace the nodes with their boot disks. */
enum CloudProvider {
  AWS("aws://", "gp2", "ebs\\.csi\\..*|kubernetes.io/aws-ebs"),
  GOOGLE("gce://", "standard-rwo", "pd.csi.storage.gke.io|kubernetes.io/gce-pd"),
  AZURE("azure://", "managed-csi", "disk.csi.azure.com|kubernetes.io/azure-disk"),
  DIGITAL_OCEAN("digitalocean://", "do-block-storage", "dobs.csi.digitalocean.com"),
  HETZNER("hcloud://", "hcloud-volumes", "csi.hetzner.cloud");

  private final String idPrefix;
  private final String usualClass;
  private final String provisioners;

  CloudProvider(String idPrefix, String usualClass, String provisioners) {
    this.idPrefix = idPrefix;
    this.usualClass = usualClass;
    this.provisioners = provisioners;
  }

  /** The StorageClass of the cloud's block volumes; empty if the node is in no known cloud. */
  static Optional<String> diskClass(Node node, List<StorageClass> classes) {
    String id = Objects.requireNonNullElse(node.getSpec().getProviderID(), "");
    return Stream.of(values())
        .filter(cloud -> id.startsWith(cloud.idPrefix))
        .findFirst()
        .map(cloud ->
            classes.stream()
                .filter(one -> one.getProvisioner().matches(cloud.provisioners))
                .max(
                    Comparator.comparing(one ->
                        "true"
                            .equals(
                                one.getMetadata()
                                    .getAnnotations()
                                    .get("storageclass.kubernetes.io/is-default-class"))))
                .map(Owned::name)
                .orElse(cloud.usualClass));
  }
}

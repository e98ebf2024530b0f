package io.kurve.csi.call;

import io.grpc.Status;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.ClaimHolds;
import io.kurve.core.metadata.SnapshotHandle;
import io.kurve.core.metadata.StorageHandle;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** The clusters that the driver serves; they come and go while it runs. */
public interface Clusters {

  /** By id. */
  List<Cluster> all() throws IOException;

  /** The claims that wait for a restore. */
  default ClaimHolds holds() throws IOException {
    return ClaimHolds.NONE;
  }

  default Cluster of(StorageHandle handle) throws IOException {
    return owning(handle.cluster(), "volume " + handle);
  }

  default Cluster of(SnapshotHandle handle) throws IOException {
    return owning(handle.cluster(), "snapshot " + handle);
  }

  /** One that is not known may only be not known yet: its volumes are not said to be gone. */
  private Cluster owning(ClusterId id, String object) throws IOException {
    return all().stream()
        .filter(cluster -> cluster.id().equals(id))
        .findFirst()
        .orElseThrow(() ->
            new CsiException(
                Status.Code.UNAVAILABLE,
                object + " belongs to a cluster that the driver does not know",
                "see `kubectl get kurveclusters -o wide`; the driver learns of a new cluster within"
                    + " a minute"));
  }

  /**
   * @param name empty: the only one
   */
  default Cluster named(Optional<String> name) throws IOException {
    List<Cluster> meant =
        all().stream().filter(cluster -> name.map(cluster.name()::equals).orElse(true)).toList();
    if (meant.isEmpty()) {
      // Not UNAVAILABLE: the provisioner would go on trying after the claim is deleted.
      throw new CsiException(
          Status.Code.FAILED_PRECONDITION,
          "there is no KurveCluster" + name.map(text -> " " + text).orElse(""),
          "apply one; the driver learns of a new cluster within a minute");
    }
    if (meant.size() > 1) {
      throw new CsiException(
          Status.Code.INVALID_ARGUMENT,
          "there are several KurveClusters: " + meant.stream().map(Cluster::name).toList(),
          "name one in the StorageClass, with the parameter cluster");
    }
    return meant.getFirst();
  }
}

package io.kurve.operator.reconcile;

import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.ClusterInspection.DiskInfo;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.api.KurveDisk.Claim;
import io.kurve.operator.kubernetes.Owned;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Which cluster has claimed a disk, and how the disk is registered with the MDS. */
public final class DiskOwnership {
  private DiskOwnership() {}

  public static Optional<Claim> claim(KurveDisk disk) {
    return Optional.ofNullable(disk.getStatus()).map(KurveDisk.Status::claim);
  }

  public static Optional<Claim> ownClaim(Reconciliation reconciliation, KurveDisk disk) {
    return claim(disk).filter(claim -> claim.clusterId().equals(reconciliation.id().toString()));
  }

  /** Whether the disk is on a claim that this cluster has made. */
  public static boolean isOfOwnVolume(Reconciliation reconciliation, KurveDisk disk) {
    return DiskSites.isOnClaim(disk)
        && Owned.label(disk, Owned.CLUSTER).equals(reconciliation.name());
  }

  /** The newest one: a disk that has erased itself registers again, under a higher number. */
  public static Optional<DiskInfo> registration(
      List<DiskInfo> registered, Predicate<StoreId> store) {
    return registered.stream()
        .filter(info -> store.test(info.replica().store()))
        .max(Comparator.comparing(info -> info.replica().chunkserver()));
  }
}

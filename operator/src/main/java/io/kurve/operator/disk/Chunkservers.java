package io.kurve.operator.disk;

import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeSpec;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.ClusterInspection.ClusterStatus;
import io.kurve.core.metadata.ClusterInspection.DiskInfo;
import io.kurve.core.metadata.ClusterInspection.DiskState;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.kubernetes.Manifests;
import io.kurve.operator.kubernetes.Nodes;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.kubernetes.Pods;
import io.kurve.operator.kubernetes.Quantities;
import io.kurve.operator.reconcile.DiskOwnership;
import io.kurve.operator.reconcile.DiskSites;
import io.kurve.operator.reconcile.Reconciliation;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** A chunkserver for each formatted disk, and the budget that they share (rule 35). */
public final class Chunkservers {

  /** With these a pod that is ready may be a replica that does not count yet. */
  private static final Set<String> CATCHING_UP =
      Set.of("COPYSET_DEGRADED", "COPYSET_NO_QUORUM", "REPLICA_LAGGING", "REPLICA_INSTALLING");

  private Chunkservers() {}

  public static void apply(
      Reconciliation reconciliation,
      List<KurveDisk> disks,
      Optional<ClusterStatus> status,
      Optional<List<DiskInfo>> registered) {
    Set<String> sets = new TreeSet<>();
    reconciliation
        .owned()
        .of(StatefulSet.class, PodRole.CHUNKSERVER)
        .forEach(set -> sets.add(Owned.name(set)));
    // A new one on a cordoned node could not start, and would look like the first step of a drain.
    List<KurveDisk> served =
        disks.stream()
            .filter(
                disk -> DiskOwnership.claim(disk).filter(KurveDisk.Claim::formatted).isPresent())
            .filter(disk ->
                sets.contains(reconciliation.manifests().chunkserverName(disk))
                    || DiskSites.isOnClaim(disk)
                    || reconciliation
                        .node(disk.getSpec().node())
                        .filter(node -> !Nodes.isBeingDrained(node))
                        .isPresent())
            .toList();
    served.forEach(disk -> sets.add(reconciliation.manifests().chunkserverName(disk)));
    // First: one more that is ready must not let two go.
    applyBudget(reconciliation, sets.size(), status, registered.orElse(List.of()));
    served.forEach(disk -> apply(reconciliation, disk, DiskOwnership.claim(disk).orElseThrow()));
  }

  private static void applyBudget(
      Reconciliation reconciliation,
      int chunkservers,
      Optional<ClusterStatus> status,
      List<DiskInfo> registered) {
    boolean whole =
        status
            .filter(known ->
                known.reasons().stream().noneMatch(one -> CATCHING_UP.contains(one.code())))
            .isPresent();
    // A dead one must not hold its node's drain up; one that catches up may be needed already.
    List<Pod> unready =
        reconciliation.owned().of(Pod.class, PodRole.CHUNKSERVER).stream()
            .filter(pod ->
                !Pods.isReady(pod)
                    && !pod.isMarkedForDeletion()
                    && "Running".equals(pod.getStatus().getPhase()))
            .toList();
    boolean allDead =
        !unready.isEmpty()
            && unready.stream().allMatch(pod -> isDead(reconciliation, pod, registered));
    reconciliation.applyBudget(PodRole.CHUNKSERVER, chunkservers, whole ? 1 : 0, allDead);
  }

  /** On a node whose kubelet is silent it may serve on: only the MDS knows. */
  private static boolean isDead(Reconciliation reconciliation, Pod pod, List<DiskInfo> registered) {
    String disk = pod.getMetadata().getAnnotations().get("kurve.io/disk");
    List<DiskInfo> own = registered.stream().filter(info -> info.diskName().equals(disk)).toList();
    boolean missed =
        !own.isEmpty()
            && own.stream()
                .noneMatch(
                    info -> List.of(DiskState.ONLINE, DiskState.UNSTABLE).contains(info.state()));
    return !Pods.isRunning(pod)
        || (missed
            && reconciliation.node(pod.getSpec().getNodeName()).filter(Nodes::isReady).isEmpty());
  }

  private static void apply(Reconciliation reconciliation, KurveDisk disk, KurveDisk.Claim claim) {
    if (!DiskSites.isOnClaim(disk)) {
      String name = reconciliation.manifests().chunkserverName(disk);
      String path = DiskLinks.path(claim.link());
      if (hasMoved(reconciliation.owned(), name, path)) {
        remove(reconciliation.owned(), name);
        return;
      }
      reconciliation.ensureLocalVolume(
          PodRole.CHUNKSERVER, name + "-0", () -> reconciliation.node(disk.getSpec().node()), path);
    }
    long diskBytes = Quantities.bytes(disk.getStatus().facts().size());
    reconciliation
        .owned()
        .apply(StatefulSet.class, reconciliation.manifests().chunkserver(disk, claim, diskBytes));
  }

  /** Removes the chunkservers of deleted KurveDisks, except where the MDS still has replicas. */
  public static void removeSpare(
      Reconciliation reconciliation, List<KurveDisk> disks, List<DiskInfo> registered) {
    Owned owned = reconciliation.owned();
    Set<String> wanted =
        disks.stream()
            .filter(disk -> !isEmptiedAfterDrain(reconciliation, disk, registered))
            .map(reconciliation.manifests()::chunkserverName)
            .collect(Collectors.toSet());
    for (StatefulSet set : owned.of(StatefulSet.class, PodRole.CHUNKSERVER)) {
      if (wanted.contains(Owned.name(set))) {
        continue;
      }
      StoreId store =
          StoreId.parse(
              Objects.requireNonNull(set.getMetadata().getAnnotations().get("kurve.io/store")));
      // A disk that was moved has a chunkserver on its new node.
      boolean moved =
          disks.stream()
              .flatMap(disk -> DiskOwnership.claim(disk).stream())
              .anyMatch(
                  claim -> claim.formatted() && StoreId.parse(claim.storeId()).isOrSucceeds(store));
      boolean needed =
          !moved
              && registered.stream()
                  .anyMatch(
                      info -> info.replica().store().isOrSucceeds(store) && info.copysets() > 0);
      if (!needed) {
        remove(owned, Owned.name(set));
      }
    }
  }

  /**
   * Such a pod would keep the budget closed until the Node is deleted. An uncordon brings the
   * chunkserver back.
   */
  private static boolean isEmptiedAfterDrain(
      Reconciliation reconciliation, KurveDisk disk, List<DiskInfo> registered) {
    return reconciliation.spec().replacesNodes()
        && !DiskSites.isOnClaim(disk)
        && DiskOwnership.claim(disk)
            .flatMap(claim -> DiskOwnership.registration(registered, claim::covers))
            .filter(info -> info.copysets() == 0 && info.state() == DiskState.OFFLINE)
            .isPresent()
        && reconciliation.isCordoned(disk.getSpec().node());
  }

  /**
   * A local volume's path can't be changed, so all is made anew once the old volume is gone. A
   * chunkserver that runs has the right disk open, and is left alone, also if a user has deleted
   * its volume.
   */
  private static boolean hasMoved(Owned owned, String name, String path) {
    return owned
        .named(PersistentVolume.class, Manifests.volumeName(name + "-0"))
        .filter(volume -> volume.isMarkedForDeletion() || !pathOf(volume.getSpec()).equals(path))
        .filter(_ -> owned.named(Pod.class, name + "-0").filter(Pods::isRunning).isEmpty())
        .isPresent();
  }

  private static String pathOf(PersistentVolumeSpec volume) {
    return volume.getLocal() == null ? volume.getHostPath().getPath() : volume.getLocal().getPath();
  }

  /** The disk's data stays. */
  private static void remove(Owned owned, String name) {
    // The set last: by it the rest is found again.
    String volume = Manifests.volumeName(name + "-0");
    owned.named(PersistentVolumeClaim.class, volume).ifPresent(owned::delete);
    owned.named(PersistentVolume.class, volume).ifPresent(owned::delete);
    owned.named(StatefulSet.class, name).ifPresent(owned::delete);
  }
}

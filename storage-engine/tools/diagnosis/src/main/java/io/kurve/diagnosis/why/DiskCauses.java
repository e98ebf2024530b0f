package io.kurve.diagnosis.why;

import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.Pool;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Joins what the MDS says about a disk with its KurveDisk, its node and its chunkserver's pod. */
record DiskCauses(Inventory inventory, Resource cluster) {
  private static final Set<String> HELPED_BY_RESTART =
      Set.of("DISK_FAILED", "REPLICA_FAILED", "REPLICA_NEEDS_MOVE");

  Stream<Resource> disks() {
    return inventory
        .all("KurveDisk")
        .filter(disk -> disk.text("/status/claim/cluster").equals(cluster.name()));
  }

  static String poolOf(Resource disk) {
    return disk.text("/status/claim/pool", Pool.DEFAULT);
  }

  /** The MDS names a disk as "NAME on SERVER (cs-N)". */
  static boolean isAbout(Reason reason, Resource disk) {
    return reason.object().startsWith(disk.name() + " ");
  }

  Optional<Resource> podOf(Resource disk) {
    return inventory.podsOf(cluster, "chunkserver").stream()
        .filter(pod -> pod.annotation("kurve.io/disk").equals(disk.name()))
        .findFirst();
  }

  /** A disk on a claim moves with its pod. */
  String nodeOf(Resource disk) {
    return disk.has("/spec/volumeClaim")
        ? podOf(disk).map(Resource::node).orElse("")
        : disk.text("/spec/node");
  }

  /**
   * @param reasons the MDS's about this disk
   */
  List<Reason> find(Resource disk, List<Reason> reasons) {
    boolean failed = disk.text("/status/state").equals("Failed");
    if (failed && isEmptied(disk)) {
      return List.of(
          new Reason(
              "DISK_RETIRED",
              disk.name(),
              "disk %s on %s has failed, and holds no data any more"
                  .formatted(disk.name(), nodeOf(disk)),
              "unplug the disk, or take it out of the KurveCluster's spec; then run `kubectl delete kurvedisk/%s`"
                  .formatted(disk.name())));
    }
    if (failed && reasons.stream().allMatch(DiskCauses::isSilence)) {
      return disk.condition("Ready").map(ready -> Cause.ofCondition(disk, ready)).stream().toList();
    }
    // A node that is down has a finding of its own.
    return reasons.stream()
        .filter(reason -> !isSilence(reason) || !inventory.isDown(nodeOf(disk)))
        .map(reason -> podOf(disk).map(pod -> withPod(reason, pod)).orElse(reason))
        .toList();
  }

  private static boolean isSilence(Reason reason) {
    return reason.code().equals("DISK_OFFLINE") || reason.code().equals("DISK_UNSTABLE");
  }

  /** Only on the MDS's word. */
  private boolean isEmptied(Resource disk) {
    return inventory
        .answersOf(cluster)
        .flatMap(MdsAnswers::disks)
        .filter(listed ->
            listed.stream()
                .filter(one -> one.text("/disk").equals(disk.name()))
                .allMatch(one -> one.is("/draining") && one.text("/copysets").equals("0")))
        .isPresent();
  }

  private Reason withPod(Reason reason, Resource pod) {
    if (isSilence(reason)) {
      return new PodCauses(inventory, cluster)
          .obstacle(pod)
          .map(cause -> cause.after(reason.text() + "; "))
          .orElse(
              new Cause(
                  reason.text() + ", although pod " + pod.name() + " runs",
                  "ask again in a minute, because Kubernetes needs that long to notice a dead node; if this lasts, check the network of %s, see %s, and restart the chunkserver with %s"
                      .formatted(pod.node(), PodCauses.logs(pod, ""), PodCauses.restart(pod))))
          .as(reason.code(), reason.object());
    }
    return HELPED_BY_RESTART.contains(reason.code())
        ? new Cause(
                reason.text(),
                reason.cure() + "; to restart the chunkserver, run " + PodCauses.restart(pod))
            .as(reason.code(), reason.object())
        : reason;
  }
}

package io.kurve.operator.etcd;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeSpec;
import io.fabric8.kubernetes.api.model.Pod;
import io.kurve.operator.api.Reason;
import io.kurve.operator.cluster.Reconciliation;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Manifests;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.kubernetes.Pods;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The volumes of etcd's members (ADR 067). A volume in a node's folder follows a change of {@code
 * etcd.dataDir} only while it is known to hold no metadata.
 */
final class EtcdVolumes {

  /** How a member ends whose volume is empty and would not survive a reboot. */
  private static final int EXIT_VOLATILE_AND_EMPTY = 4;

  /** The same, but the volume has the member's data. */
  private static final int EXIT_VOLATILE_WITH_DATA = 5;

  private final Reconciliation reconciliation;
  private final Owned owned;
  private final Manifests manifests;

  EtcdVolumes(Reconciliation reconciliation) {
    this.reconciliation = reconciliation;
    this.owned = reconciliation.owned();
    this.manifests = reconciliation.manifests();
  }

  /**
   * Gives each member a folder on a node. Empty when all have one.
   *
   * @param unused no MDS has ever been started on this etcd
   */
  Optional<Finding> place(boolean unused) {
    // Without a majority, a folder that looks empty may be an unmounted disk with the last copy.
    long ready = owned.of(Pod.class, PodRole.ETCD).stream().filter(Pods::isReady).count();
    boolean majority = ready > manifests.etcdPods().size() / 2;
    for (String pod : manifests.etcdPods()) {
      if (unused || (majority && hasEnded(pod, EXIT_VOLATILE_AND_EMPTY))) {
        dropIfElsewhere(pod);
      }
      reconciliation.ensureLocalVolume(
          PodRole.ETCD, pod, this::nodeForEtcd, manifests.etcdFolder());
    }
    int placed = owned.of(PersistentVolume.class, PodRole.ETCD).size();
    return placed >= manifests.etcdPods().size()
        ? Optional.empty()
        : Optional.of(
            Finding.not(
                Reason.TooFewNodes,
                "etcd needs %d ready nodes that match chunkservers.nodeSelector and the placements of etcd and chunkservers, but found %d — add nodes or tolerations, or recreate the cluster with etcd.members 1"
                    .formatted(manifests.etcdPods().size(), placed)));
  }

  /** Why the first of these members that has refused its volume did so, and the remedy. */
  Optional<String> notDurable(List<Pod> members) {
    return members.stream()
        .map(Owned::name)
        .filter(
            pod -> hasEnded(pod, EXIT_VOLATILE_AND_EMPTY) || hasEnded(pod, EXIT_VOLATILE_WITH_DATA))
        .findFirst()
        .map(pod ->
            "%s does not start, because its volume is in memory or in a container's layer, where a reboot would erase it — %s"
                .formatted(pod, remedy(pod)));
  }

  private String remedy(String pod) {
    if (!reconciliation.spec().etcd().usesNodeFolders()) {
      return "recreate the cluster with a spec.etcd.storageClassName whose volumes are on disks";
    }
    String setting = "set spec.etcd.dataDir to a folder on a disk of the nodes";
    return hasEnded(pod, EXIT_VOLATILE_WITH_DATA)
        ? "the volume has data, so do not reboot its node; %s, and move the member (docs/operate/metadata.md)"
            .formatted(setting)
        : setting;
  }

  private boolean hasEnded(String pod, int exitCode) {
    return owned
        .named(Pod.class, pod)
        .filter(found -> !Pods.isRunning(found))
        .flatMap(Pods::lastEnd)
        .filter(end -> end.getExitCode() == exitCode)
        .isPresent();
  }

  /** The pod goes last: its exit code makes the next pass finish what an interrupted one began. */
  private void dropIfElsewhere(String pod) {
    String name = Manifests.volumeName(pod);
    owned
        .named(PersistentVolume.class, name)
        .filter(volume -> !isInWantedFolder(volume.getSpec()))
        .ifPresent(volume -> {
          owned.delete(volume);
          owned.named(PersistentVolumeClaim.class, name).ifPresent(owned::delete);
          owned.named(Pod.class, pod).ifPresent(owned::delete);
        });
  }

  /** Older clusters have {@code local} volumes, whose paths may mean a folder of the kubelet's. */
  private boolean isInWantedFolder(PersistentVolumeSpec volume) {
    return volume.getHostPath() != null
        && volume.getHostPath().getPath().equals(manifests.etcdFolder());
  }

  /** One without a member; of a failure domain without one, if there is such. */
  private Optional<Node> nodeForEtcd() {
    Set<String> taken =
        owned.of(PersistentVolume.class, PodRole.ETCD).stream()
            .flatMap(volume ->
                volume.getSpec().getNodeAffinity().getRequired().getNodeSelectorTerms().stream())
            .flatMap(term -> term.getMatchExpressions().getFirst().getValues().stream())
            .collect(Collectors.toSet());
    List<Node> nodes = reconciliation.storageNodes();
    Function<Node, String> domain =
        node -> Owned.label(node, reconciliation.spec().failureDomainLabel());
    List<String> used =
        nodes.stream()
            .filter(node -> taken.contains(Reconciliation.hostname(node)))
            .map(domain)
            .toList();
    return nodes.stream()
        .filter(node ->
            reconciliation.takesPods(node, PodRole.ETCD)
                && reconciliation.takesPods(node, PodRole.CHUNKSERVER)
                && !taken.contains(Reconciliation.hostname(node)))
        .min(
            Comparator.comparingInt((Node node) -> Collections.frequency(used, domain.apply(node)))
                .thenComparing(Owned::name));
  }
}

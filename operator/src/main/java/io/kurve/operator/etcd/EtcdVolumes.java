package io.kurve.operator.etcd;

import io.fabric8.kubernetes.api.model.ContainerStateTerminated;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeSpec;
import io.fabric8.kubernetes.api.model.Pod;
import io.kurve.operator.api.Reason;
import io.kurve.operator.api.ZonesSpec;
import io.kurve.operator.kubernetes.ClaimOrigins;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Manifests;
import io.kurve.operator.kubernetes.Nodes;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.kubernetes.Pods;
import io.kurve.operator.reconcile.AbsenceTimers;
import io.kurve.operator.reconcile.Reconciliation;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The volumes of etcd's members (ADR 067). A volume in a node's folder follows a change of {@code
 * etcd.dataDir} only while it is known to hold no metadata. A member whose node leaves gets an
 * empty folder on another node (ADR 198).
 */
public final class EtcdVolumes {

  /** How a member ends whose volume is empty and would not survive a reboot. */
  private static final int EXIT_VOLATILE_AND_EMPTY = 4;

  /** The same, but the volume has the member's data. */
  private static final int EXIT_VOLATILE_WITH_DATA = 5;

  private static final int EXIT_NOT_WRITABLE = 6;
  private static final Pattern FOLDER = Pattern.compile("/([0-9a-f-]{36})/etcd$");

  private final Reconciliation reconciliation;
  private final Owned owned;
  private final Manifests manifests;

  public EtcdVolumes(Reconciliation reconciliation) {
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
      owned
          .named(Pod.class, pod)
          .filter(member -> !Pods.isReady(member))
          .ifPresent(this::repairFolder);
    }
    int placed = owned.of(PersistentVolume.class, PodRole.ETCD).size();
    return placed >= manifests.etcdPods().size()
        ? Optional.empty()
        : Optional.of(
            Finding.not(
                Reason.TooFewNodes,
                "etcd needs %d ready nodes that are not spot nodes and match chunkservers.nodeSelector and the placements of etcd and chunkservers, but found %d — add nodes or tolerations, or recreate the cluster with etcd.members 1"
                    .formatted(manifests.etcdPods().size(), placed)));
  }

  /**
   * Kubernetes recreates a deleted folder for root, and only the start of the node's disk agent
   * gives the folder to etcd's user.
   */
  private void repairFolder(Pod member) {
    Pods.lastEnd(member)
        .filter(end -> end.getExitCode() == EXIT_NOT_WRITABLE)
        .map(ContainerStateTerminated::getStartedAt)
        .map(Instant::parse)
        .ifPresent(attempt ->
            owned.of(Pod.class, PodRole.DISK_AGENT).stream()
                .filter(agent ->
                    Objects.equals(agent.getSpec().getNodeName(), member.getSpec().getNodeName()))
                .filter(agent -> !agent.isMarkedForDeletion() && hasRunSinceBefore(agent, attempt))
                .forEach(owned::delete));
  }

  private static boolean hasRunSinceBefore(Pod pod, Instant moment) {
    return pod.getStatus().getContainerStatuses().stream()
        .map(container -> container.getState().getRunning())
        .anyMatch(
            running -> running != null && Instant.parse(running.getStartedAt()).isBefore(moment));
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
        ? "the volume has data, so do not reboot its node; %s, and move the member (docs/operate/etcd.md)"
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
    if (volumeOf(pod).filter(volume -> !isInWantedFolder(volume.getSpec())).isPresent()) {
      drop(pod);
    }
  }

  /** The member's folder stays on its node. */
  private void drop(String pod) {
    volumeOf(pod).ifPresent(owned::delete);
    owned.named(PersistentVolumeClaim.class, Manifests.volumeName(pod)).ifPresent(owned::delete);
    owned.named(Pod.class, pod).ifPresent(owned::delete);
  }

  /**
   * Deletes the members' claims and volumes, except those that may hold another cluster's metadata.
   *
   * @param hasServed whether this cluster has ever kept its metadata in them
   */
  public void deleteOwn(boolean hasServed) {
    for (PersistentVolumeClaim claim : owned.of(PersistentVolumeClaim.class, PodRole.ETCD)) {
      // A local volume has the name of its claim.
      if (owned
          .named(PersistentVolume.class, Owned.name(claim))
          .flatMap(this::hasOwnId)
          .orElse(hasServed || ClaimOrigins.beganEmpty(claim))) {
        owned.delete(claim);
      }
    }
    owned.of(PersistentVolume.class, PodRole.ETCD).stream()
        .filter(volume -> hasOwnId(volume).orElse(hasServed))
        .forEach(owned::delete);
  }

  /** Empty unless the volume is a member's folder. */
  private Optional<Boolean> hasOwnId(PersistentVolume volume) {
    return clusterIdOf(volume).map(reconciliation.id().toString()::equals);
  }

  /** The id in the path of a member's folder. Empty for other volumes. */
  public static Optional<String> clusterIdOf(PersistentVolume volume) {
    return Optional.ofNullable(volume.getSpec().getHostPath())
        .flatMap(folder -> FOLDER.matcher(folder.getPath()).results().findFirst())
        .map(match -> match.group(1));
  }

  private Optional<PersistentVolume> volumeOf(String pod) {
    return owned.named(PersistentVolume.class, Manifests.volumeName(pod));
  }

  /**
   * Drops the volume of one member that a drain has evicted or whose Node is gone, so that {@link
   * #place} chooses another node.
   *
   * @param dataIsGivenUp a recovery from the disks replaces all members, so no majority is needed
   */
  public void leaveDepartedNodes(AbsenceTimers timers, boolean dataIsGivenUp) {
    Set<String> missing = new TreeSet<>();
    Set<String> departed = new TreeSet<>();
    int ready = 0;
    for (String member : manifests.etcdPods()) {
      Optional<Pod> pod = owned.named(Pod.class, member);
      Optional<PersistentVolume> volume = volumeOf(member);
      if (pod.filter(Pods::isReady).isPresent()) {
        ready++;
      } else if (volume.isPresent()) {
        List<Node> homes =
            Pages.all(
                reconciliation
                    .client()
                    .nodes()
                    .withLabel(Manifests.HOSTNAME, hostname(volume.get())));
        if (homes.isEmpty()) {
          missing.add(member);
        } else if (homes.stream().allMatch(Nodes::isBeingDrained)
            && pod.filter(found -> found.getSpec().getNodeName() == null).isPresent()
            && nodeForEtcd().filter(target -> keepsSpread(homes.getFirst(), target)).isPresent()) {
          departed.add(member);
        }
      }
    }
    departed.addAll(timers.gone(missing, reconciliation.context().clock().instant()));
    if (dataIsGivenUp
        || (reconciliation.spec().replacesNodes() && ready > manifests.etcdPods().size() / 2)) {
      departed.stream().findFirst().filter(_ -> nodeForEtcd().isPresent()).ifPresent(this::drop);
    }
  }

  private static String hostname(PersistentVolume volume) {
    return volume
        .getSpec()
        .getNodeAffinity()
        .getRequired()
        .getNodeSelectorTerms()
        .getFirst()
        .getMatchExpressions()
        .getFirst()
        .getValues()
        .getFirst();
  }

  List<Node> eligibleNodes() {
    return reconciliation.storageNodes().stream()
        .filter(node ->
            reconciliation.takesPods(node, PodRole.ETCD)
                && reconciliation.takesPods(node, PodRole.CHUNKSERVER)
                && !Nodes.isBeingDrained(node)
                && reconciliation.unwantedSpotLabel(node).isEmpty())
        .toList();
  }

  /** Older clusters have {@code local} volumes, whose paths may mean a folder of the kubelet's. */
  private boolean isInWantedFolder(PersistentVolumeSpec volume) {
    return volume.getHostPath() != null
        && volume.getHostPath().getPath().equals(manifests.etcdFolder());
  }

  /** A drain may be a reboot, for which two members must not end up in one zone. */
  private boolean keepsSpread(Node from, Node to) {
    return domain(from).equals(domain(to)) || !usedDomains().contains(domain(to));
  }

  private String domain(Node node) {
    ZonesSpec zones = reconciliation.spec().zones();
    return Owned.label(
        node, zones == null ? reconciliation.spec().failureDomainLabel() : zones.label());
  }

  private Set<String> takenHosts() {
    return owned.of(PersistentVolume.class, PodRole.ETCD).stream()
        .map(EtcdVolumes::hostname)
        .collect(Collectors.toSet());
  }

  /** The failure domains of the members that stay. */
  private List<String> usedDomains() {
    Set<String> taken = takenHosts();
    return reconciliation.storageNodes().stream()
        .filter(node -> taken.contains(Nodes.hostname(node)) && !Nodes.isBeingDrained(node))
        .map(this::domain)
        .toList();
  }

  /** One without a member; of a failure domain without one, if there is such. */
  private Optional<Node> nodeForEtcd() {
    Set<String> taken = takenHosts();
    List<String> used = usedDomains();
    Set<String> withDisks = Pods.nodesOf(owned.of(Pod.class, PodRole.CHUNKSERVER));
    return eligibleNodes().stream()
        .filter(node -> !taken.contains(Nodes.hostname(node)))
        .min(
            Comparator.comparingInt((Node node) -> Collections.frequency(used, domain(node)))
                .thenComparing(node -> !withDisks.contains(Owned.name(node)))
                .thenComparing(Owned::name));
  }
}

package io.kurve.diagnosis.why;

import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.Pool;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What is wrong with one cluster: causes first, then their effects as the MDS reports them. */
final class ClusterCauses {
  /** Conditions with these reasons are harmless, or only repeat what is found here directly. */
  private static final Set<String> NOT_REPEATED =
      Set.of(
          "AsWanted",
          "Stalled",
          "Degraded",
          "PodNotReady",
          "DiskFailed",
          "MdsUnreachable",
          "EtcdStarting",
          "EtcdDegraded",
          "ClusterNotReady",
          "VolumeHostsStarting",
          "MetaserversStarting",
          "Rolling",
          "NotSelected",
          "OldKernel",
          "ImageTooOld");

  private static final Set<String> CONDITIONS_OF_CLAIMS =
      Set.of("Ready", "MetastoreReady", "PodsReady");
  private static final Set<String> CLIENT_ROLES = Set.of("volume-host", "keeper", "csi-node");
  private static final Set<String> METADATA_ROLES = Set.of("etcd", "mds");

  private final Inventory inventory;
  private final Resource cluster;
  private final Scope scope;
  private final DiskCauses disks;
  private final NodeCauses nodes;
  private final List<Reason> reported;
  private final List<Reason> problems = new ArrayList<>();

  /** Pods whose trouble a problem already describes. */
  private final Set<String> explainedPods = new HashSet<>();

  ClusterCauses(Inventory inventory, Resource cluster, Scope scope) {
    this.inventory = inventory;
    this.cluster = cluster;
    this.scope = scope;
    this.disks = new DiskCauses(inventory, cluster);
    this.nodes = new NodeCauses(inventory, cluster);
    this.reported =
        new ArrayList<>(
            inventory
                .answersOf(cluster)
                .filter(answers -> answers.unreachable().isEmpty())
                .map(MdsAnswers::reasons)
                .orElse(List.of()));
    WorkloadCauses workloads = new WorkloadCauses(inventory, cluster);
    workloads.find(scope).forEach(problems::add);
    conditions(workloads.areListed());
    metadata();
    downNodes();
    if (scope instanceof Scope.Everything) {
      nodes.blockedDrains().forEach(problems::add);
    }
    disks.disks().forEach(this::disk);
    pods();
    reported.stream().filter(this::isInScope).map(this::withKeySecrets).forEach(problems::add);
    inventory
        .operatorStoppedAt()
        .ifPresent(time ->
            problems.add(
                new Reason(
                    "STATUS_STALE",
                    "kurvecluster/" + cluster.name(),
                    "no operator has been at work since %s, so the status of Kurve's resources is as old as that, and no pod fails over"
                        .formatted(time),
                    "wait if the operator is starting; otherwise see `kubectl --namespace %s logs deployment/kurve-operator`"
                        .formatted(inventory.kurveNamespace()))));
  }

  List<Reason> problems() {
    return problems;
  }

  private void conditions(boolean knowsWorkloads) {
    cluster
        .list("/status/conditions")
        .filter(condition -> isNews(condition, knowsWorkloads))
        .filter(condition ->
            scope instanceof Scope.Everything
                || CONDITIONS_OF_CLAIMS.contains(condition.text("/type")))
        .forEach(condition -> problems.add(problemOf(condition)));
  }

  /** The reason Degraded names no cause, so the condition's type gives the code and the remedy. */
  private Reason problemOf(Resource condition) {
    String object = "kurvecluster/" + cluster.name();
    String message = condition.text("/message");
    return switch (condition.text("/type") + " " + condition.text("/reason")) {
      case "NodeUpgradesSafe Degraded" ->
          Cause.quoting(
                  message,
                  "hold the cloud's automatic node upgrades back and replace one node at a time, or move the data to chunkservers.volumeClaims (docs/operate/replace-node.md)")
              .as("NODE_UPGRADES_UNSAFE", object);
      case "MeshMatches Degraded" ->
          Cause.quoting(
                  message,
                  "check that Istio 1.24 or newer injects into Kurve's namespace, then delete the pod")
              .as("SIDECAR_MISSING", object);
      default -> Cause.ofCondition(cluster, condition);
    };
  }

  private static boolean isNews(Resource condition, boolean knowsWorkloads) {
    return switch (condition.text("/type")) {
      case "PodsReady" -> !knowsWorkloads && condition.text("/status").equals("False");
      // It only repeats other conditions, and what the MDS reports.
      case "Healthy" -> false;
      // Their reason is Degraded, but the MDS knows nothing of the cause.
      case "NodeUpgradesSafe", "MeshMatches" -> condition.text("/status").equals("False");
      default -> !NOT_REPEATED.contains(condition.text("/reason"));
    };
  }

  /** The MDS knows only the key's path in its pod. */
  private Reason withKeySecrets(Reason reason) {
    return reason.code().equals("KEY_UNAVAILABLE")
        ? new Cause(
                reason.text(),
                reason.cure()
                    + "; key files, unlike keys in Vault, come from the Secrets in spec.masterKeys: see the condition MasterKeysReady in `kubectl describe kurvecluster/%s`, and docs/troubleshoot/security.md"
                        .formatted(cluster.name()))
            .as(reason.code(), reason.object())
        : reason;
  }

  private void metadata() {
    new MetadataCauses(inventory, cluster)
        .find()
        .ifPresent(problem -> {
          problems.add(problem);
          inventory
              .podsOf(cluster)
              .filter(pod -> METADATA_ROLES.contains(pod.role()))
              .forEach(pod -> explainedPods.add(pod.name()));
        });
  }

  private void downNodes() {
    Set<String> candidates =
        Stream.of(
                disks.disks().filter(this::isInScope).map(disks::nodeOf),
                inventory.all("Node").map(Resource::name).filter(scope::hasClient),
                inventory
                    .podsOf(cluster)
                    .filter(pod -> METADATA_ROLES.contains(pod.role()))
                    .map(Resource::node))
            .flatMap(names -> names)
            .collect(Collectors.toCollection(TreeSet::new));
    for (String node : candidates) {
      boolean hasVolumes =
          reported.stream().anyMatch(reason -> isSilentHost(reason, node) && scope.hasClient(node))
              || (scope instanceof Scope.Claim && scope.hasClient(node));
      nodes.find(node, hasVolumes).ifPresent(problems::add);
      if (inventory.isDown(node)) {
        reported.removeIf(reason -> isSilentHost(reason, node));
      }
    }
  }

  private static boolean isSilentHost(Reason reason, String node) {
    return reason.code().equals("HOST_SILENT") && reason.object().equals(node);
  }

  private void disk(Resource disk) {
    List<Reason> own = reported.stream().filter(one -> DiskCauses.isAbout(one, disk)).toList();
    reported.removeAll(own);
    List<Reason> found = isInScope(disk) ? disks.find(disk, own) : List.of();
    problems.addAll(found);
    if (!found.isEmpty() || !isInScope(disk) || inventory.isDown(disks.nodeOf(disk))) {
      disks.podOf(disk).ifPresent(pod -> explainedPods.add(pod.name()));
    }
  }

  private void pods() {
    PodCauses causes = new PodCauses(inventory, cluster);
    inventory
        .podsOf(cluster)
        .filter(pod -> !pod.isReady() && !explainedPods.contains(pod.name()))
        .filter(pod -> !inventory.isDown(pod.node()))
        .filter(pod -> !CLIENT_ROLES.contains(pod.role()) || scope.hasClient(pod.node()))
        .forEach(pod -> problems.add(causes.of(pod).as("POD_NOT_READY", pod.name())));
  }

  private boolean isInScope(Resource disk) {
    return scope.hasPool(DiskCauses.poolOf(disk));
  }

  private boolean isInScope(Reason reason) {
    if (reason.code().matches("FILE_SYSTEM_.*|OBJECT_STORE_.*|MOUNT_UNRESPONSIVE")) {
      return scope.hasFileSystem(reason.object());
    }
    if (reason
        .code()
        .matches(
            "CAPACITY_.*|POOL_OVERCOMMITTED|POOL_NEEDS_DISKS|SNAPSHOT_RESERVE_SHORT|WRITES_WAIT_FOR_SPACE")) {
      // An older MDS has one pool, and does not name it.
      return scope.hasPool(
          reason.object().equals("pool")
              ? Pool.DEFAULT
              : reason.object().replaceFirst("^pool ", ""));
    }
    return !reason.code().matches("HOST_SILENT|CACHE_DISK_FULL")
        || scope.hasClient(reason.object());
  }
}

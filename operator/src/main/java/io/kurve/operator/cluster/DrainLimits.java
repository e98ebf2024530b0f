package io.kurve.operator.cluster;

import io.fabric8.kubernetes.api.model.Node;
import io.kurve.core.metadata.ClusterInspection.DiskInfo;
import io.kurve.core.metadata.RebuildLimits;
import io.kurve.core.unit.ByteSize;
import io.kurve.operator.api.ClusterConditions;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.api.Reason;
import io.kurve.operator.engine.Answer;
import io.kurve.operator.kubernetes.CloudProvider;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.NameLists;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.reconcile.AbsenceTimers;
import io.kurve.operator.reconcile.DiskOwnership;
import io.kurve.operator.reconcile.DiskSites;
import io.kurve.operator.reconcile.Reconciliation;
import io.kurve.operator.reconcile.Report;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Warns when a cloud's node upgrade could outrun the rebuild. The drain of each node waits until
 * the data of the node before it is rebuilt, but the clouds end a drain after a fixed time.
 */
final class DrainLimits {
  private static final int MAX_NAMED_NODES = 3;

  /** A node whose own disks hold data, which is lost when the node is replaced. */
  record LoadedNode(String name, CloudProvider cloud, long usedBytes) {}

  private record Limit(String service, Duration drain) {
    long rebuildableBytes(long bytesPerSecond) {
      return drain.minus(AbsenceTimers.GRACE).toSeconds() * bytesPerSecond;
    }
  }

  private DrainLimits() {}

  private static Optional<Limit> limitOf(CloudProvider cloud) {
    return switch (cloud) {
      case AWS -> Optional.of(new Limit("EKS", Duration.ofMinutes(15)));
      case AZURE -> Optional.of(new Limit("AKS", Duration.ofMinutes(30)));
      case GOOGLE -> Optional.of(new Limit("GKE", Duration.ofMinutes(60)));
      case DIGITAL_OCEAN, HETZNER -> Optional.empty();
    };
  }

  /** The condition appears once a node in such a cloud has a disk of its own. */
  static void check(
      Reconciliation reconciliation,
      List<Node> allNodes,
      List<KurveDisk> own,
      List<DiskInfo> registered,
      Report report) {
    Map<String, Long> usedBytes = new HashMap<>();
    for (KurveDisk disk : own) {
      DiskOwnership.ownClaim(reconciliation, disk)
          .filter(_ -> !DiskSites.isOnClaim(disk))
          .flatMap(claim -> DiskOwnership.registration(registered, claim::covers))
          .ifPresent(info -> usedBytes.merge(disk.getSpec().node(), info.usedBytes(), Long::sum));
    }
    List<LoadedNode> nodes = new ArrayList<>();
    for (Node node : allNodes) {
      String name = Owned.name(node);
      CloudProvider.of(node)
          .filter(cloud -> limitOf(cloud).isPresent() && usedBytes.containsKey(name))
          .ifPresent(
              cloud -> nodes.add(new LoadedNode(name, cloud, usedBytes.getOrDefault(name, 0L))));
    }
    if (nodes.isEmpty() && !report.had(ClusterConditions.NODE_UPGRADES_SAFE)) {
      return;
    }
    Answer<RebuildLimits> limits = Answer.of(reconciliation.engine().maintenance().rebuildLimits());
    (limits.isUnsupported() ? Optional.of(RebuildLimits.NONE) : limits.value())
        .ifPresent(known -> report.find(ClusterConditions.NODE_UPGRADES_SAFE, of(nodes, known)));
  }

  /** Assumes the worst: busy clients, and a single disk that receives all of a node's data. */
  static Finding of(List<LoadedNode> nodes, RebuildLimits limits) {
    long rate =
        limits.bytesPerSecond() == 0
            ? RebuildLimits.BYTES_PER_SECOND_UNDER_LOAD
            : Math.min(limits.bytesPerSecond(), RebuildLimits.BYTES_PER_SECOND_UNDER_LOAD);
    List<LoadedNode> overloaded =
        nodes.stream()
            .filter(node ->
                limitOf(node.cloud())
                    .filter(limit -> node.usedBytes() > limit.rebuildableBytes(rate))
                    .isPresent())
            .toList();
    if (overloaded.isEmpty()) {
      return Finding.good("no node's own disks hold more than one drain can rebuild");
    }
    Limit limit = limitOf(overloaded.getFirst().cloud()).orElseThrow();
    List<String> names = overloaded.stream().map(LoadedNode::name).toList();
    // A released reason, because the operators of earlier releases can read no other (ADR 113).
    return Finding.not(
        Reason.Degraded,
        ("the local disks of %s hold more than the %s per node that a busy cluster rebuilds in the %d minutes that %s gives a drain,"
                + " so an automatic node upgrade can fail or destroy data — hold such upgrades back and replace one node at a time,"
                + " or move the data to chunkservers.volumeClaims; see docs/operate/replace-node.md")
            .formatted(
                NameLists.of(names, MAX_NAMED_NODES),
                new ByteSize(limit.rebuildableBytes(rate)),
                limit.drain().toMinutes(),
                limit.service()));
  }
}

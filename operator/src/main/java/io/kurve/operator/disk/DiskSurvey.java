package io.kurve.operator.disk;

import io.fabric8.kubernetes.api.model.Node;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.ClusterInspection.DiskInfo;
import io.kurve.core.metadata.DiskAgent;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskFiles;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.engine.Answer;
import io.kurve.operator.kubernetes.Nodes;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.pool.PoolSetup;
import io.kurve.operator.reconcile.DiskOwnership;
import io.kurve.operator.reconcile.Reconciliation;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * What one reconciliation knows about a cluster's nodes and their disks.
 *
 * @param found by site, of those whose agent has answered; {@link #ask} fills it
 * @param registered empty while no MDS answers: then only the stores in {@code recovering} are
 *     taken
 */
record DiskSurvey(
    Reconciliation reconciliation,
    Map<String, DiskAgent> agents,
    Map<String, Node> nodes,
    Map<String, List<FoundDisk>> found,
    DiskInventory inventory,
    DiskVolumes volumes,
    PoolSetup pools,
    Optional<List<DiskInfo>> registered,
    Set<StoreId> recovering) {
  void ask() {
    Map<String, CompletionStage<List<FoundDisk>>> answers = new TreeMap<>();
    agents.forEach((node, agent) -> answers.put(node, agent.disks()));
    answers.forEach((node, answer) ->
        Answer.of(answer).value().ifPresent(disks -> found.put(node, relevant(node, disks))));
  }

  /** All agents plan a file, also those of nodes that are to get none. */
  private List<FoundDisk> relevant(String node, List<FoundDisk> disks) {
    return disks.stream()
        .filter(disk ->
            !DiskFiles.isPlanned(disk) || choose(node, disk) instanceof Selection.Choice.Selected)
        .toList();
  }

  Selection.Choice choose(String node, FoundDisk disk) {
    return DiskFiles.isFile(disk)
        ? folder().choose(onNode(node, disk))
        : Selection.choose(reconciliation.spec(), onNode(node, disk));
  }

  FolderStorage folder() {
    return new FolderStorage(reconciliation.spec(), reconciliation.id(), inventory.objects());
  }

  /**
   * Nodes that could have a disk and have not said which: one of them may be a second way to a
   * disk.
   */
  List<String> silentNodes() {
    return nodes.values().stream()
        .filter(node -> reconciliation.takesPods(node, PodRole.CHUNKSERVER))
        .map(Owned::name)
        .filter(node -> !found.containsKey(node))
        .toList();
  }

  Selection.OnNode onNode(String node, FoundDisk disk) {
    return new Selection.OnNode(
        disk, nodes.containsKey(node) ? nodes.get(node).getMetadata().getLabels() : Map.of());
  }

  Optional<String> zoneLabel(String pool) {
    return reconciliation
        .spec()
        .zoneLabel(pool)
        .filter(_ -> pools.formatAllows() || !recovering.isEmpty());
  }

  /** Empty if the pool needs no zone, or the node has none. */
  Optional<String> zone(KurveDisk disk, String domain, String pool) {
    Node own = nodes.get(disk.getSpec().node());
    // A claim outlives the node where it was first attached, but stays in its failure domain.
    Stream<Node> places =
        own != null
            ? Stream.of(own)
            : nodes.values().stream()
                .filter(node ->
                    Owned.label(node, reconciliation.spec().failureDomainLabel()).equals(domain));
    return zoneLabel(pool)
        .flatMap(label ->
            places
                .map(node -> Owned.label(node, label))
                .filter(value -> !value.isEmpty())
                .findFirst());
  }

  /**
   * Whether other data may appear under the disk's identity before an agent sees the disk go. Many
   * identities name only a slot or a claim, and a confirmation is for the data that was there.
   */
  boolean mayBeSwapped(KurveDisk disk) {
    String volumeClaim = disk.getSpec().volumeClaim();
    if (volumeClaim != null) {
      return DiskOwnership.isOfOwnVolume(reconciliation, disk) && volumes.isDeleted(volumeClaim);
    }
    Node node = nodes.get(disk.getSpec().node());
    // Another machine may take the name of a deleted Node.
    return !inventory.answered(disk)
        && (node == null
            ? reconciliation.node(disk.getSpec().node()).isEmpty()
            : !Nodes.isReady(node));
  }

  Optional<DiskInfo> registration(Predicate<StoreId> store) {
    return DiskOwnership.registration(registered.orElse(List.of()), store);
  }
}

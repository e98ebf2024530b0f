package io.kurve.operator.preflight;

import com.fasterxml.jackson.databind.node.TextNode;
import io.kurve.core.metadata.NodeFacts;
import io.kurve.core.metadata.NodeFacts.Folder;
import io.kurve.operator.kubernetes.CloudProvider;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Chooses a KurveCluster for the nodes: on empty disks if enough nodes have one, otherwise on
 * claims in a cloud, otherwise in a folder. Nodes that could not be checked still count, because
 * the replicas should not depend on a passing fault.
 */
final class Proposal {
  private static final int REDUNDANT_REPLICAS = 3;
  private static final long MAX_FOLDER_GIB = 100;

  // These three follow the KurveCluster's schema.
  private static final int MAX_SELECTORS = 1000;
  private static final long MIN_FOLDER_GIB = 2;
  private static final int FREE_PERCENT = 20;

  private final List<String> clusters;
  private final List<NodeResult> nodes;
  private final List<NodeResult.Checked> checked;
  private final List<EmptyDisk> disks;
  private final Set<String> nodesWithDisks;

  Proposal(Survey survey) {
    clusters = survey.clusters();
    nodes = survey.nodes().stream().filter(result -> result.node().isForStorage()).toList();
    checked = NodeResult.checked(nodes);
    disks = EmptyDisk.of(NodeResult.checked(survey.nodes()));
    nodesWithDisks =
        disks.stream()
            .filter(disk -> disk.doubt().isEmpty())
            .map(EmptyDisk::node)
            .collect(Collectors.toSet());
  }

  private int replicas() {
    return nodes.size() >= REDUNDANT_REPLICAS ? REDUNDANT_REPLICAS : 1;
  }

  private boolean maySuffice(long nodesWithStorage) {
    return nodesWithStorage + nodes.size() - checked.size() >= replicas();
  }

  /** Empty unless all storage nodes are in the same cloud. */
  private Optional<CloudProvider> cloud() {
    List<Optional<CloudProvider>> clouds =
        nodes.stream().map(one -> one.node().hosting().cloud()).distinct().toList();
    return clouds.size() == 1 ? clouds.getFirst() : Optional.empty();
  }

  private Optional<String> cloudClass() {
    return cloud().flatMap(_ -> nodes.getFirst().node().hosting().diskClass());
  }

  /** A folder is no way out, because a node upgrade would destroy it. */
  private boolean lacksClass() {
    return needsClaims() && cloudClass().isEmpty();
  }

  private boolean needsClaims() {
    return lacksDisks() && cloud().isPresent();
  }

  private boolean needsFolder() {
    return lacksDisks() && !needsClaims();
  }

  private boolean lacksDisks() {
    return nodesWithDisks.isEmpty() || !maySuffice(nodesWithDisks.size());
  }

  private long nodesWithStorage() {
    boolean onClaims = needsClaims();
    return checked.stream()
        .filter(one ->
            onClaims
                || nodesWithDisks.contains(one.node().name())
                || objection(one.facts().stateFolder()).isEmpty())
        .count();
  }

  private static long spareGib(Folder folder) {
    return (folder.freeBytes() - folder.totalBytes() * FREE_PERCENT / 100) >> 30;
  }

  private static Optional<String> objection(Folder folder) {
    if (!folder.writable()) {
      return Optional.of("it is not writable");
    }
    if (folder.objection().isEmpty() && spareGib(folder) < MIN_FOLDER_GIB) {
      return Optional.of(
          "a file of %d GiB would leave less than %d%% free"
              .formatted(MIN_FOLDER_GIB, FREE_PERCENT));
    }
    return folder.objection();
  }

  List<Problem> problemsOf(NodeResult result) {
    if (result.node().hosting().spot()) {
      return List.of(
          Problem.Code.SPOT_NODE.problem(
              "a spot node can use volumes, but stores no data",
              "keep three other nodes for storage"));
    }
    if (!(result instanceof NodeResult.Checked(NodeSummary node, NodeFacts facts))
        || !node.isForStorage()
        || !needsFolder()) {
      return List.of();
    }
    return objection(facts.stateFolder()).stream()
        .map(why ->
            Problem.Code.FOLDER_UNSUITABLE.problem(
                facts.stateFolder().path() + " can't hold a disk file: " + why,
                "add an empty disk, or choose a folder with enough space on ext4 or XFS"))
        .toList();
  }

  /** Those of the cluster as a whole. */
  List<Problem> problems() {
    List<Problem> problems = new ArrayList<>();
    if (!clusters.isEmpty()) {
      problems.add(
          Problem.Code.CLUSTER_EXISTS.problem(
              "KurveCluster "
                  + String.join(", ", clusters)
                  + " exists, so any proposal is for a further cluster",
              "to add disks instead, copy their selectors into the existing cluster"));
    } else if (lacksClass()) {
      problems.add(
          Problem.Code.NO_DISK_CLASS.problem(
              "too few nodes have an empty disk, and no StorageClass of the cloud's block volumes has an installed driver",
              "install the CSI driver "
                  + cloud().orElseThrow().usualDriver()
                  + " with a StorageClass, or add disks; then run the check again"));
    } else if (!maySuffice(nodesWithStorage())) {
      problems.add(
          Problem.Code.NO_STORAGE.problem(
              "too few untainted nodes have an empty local disk or a suitable folder: "
                  + nodesWithStorage()
                  + " of "
                  + replicas(),
              "add disks or free some space; docs/start/choose-disks.md has other layouts"));
    }
    if (replicas() == 1 && nodesWithStorage() > 0) {
      problems.add(
          Problem.Code.NO_REDUNDANCY.problem(
              "with fewer than three storage nodes, the proposal keeps one replica: a lost disk means lost data",
              "for data that matters, add nodes before you create the cluster"));
    }
    return problems;
  }

  Optional<String> manifest() {
    if (lacksClass() || nodesWithStorage() == 0 || !maySuffice(nodesWithStorage())) {
      return Optional.empty();
    }
    List<String> lines = new ArrayList<>();
    if (checked.size() < nodes.size()) {
      lines.add("# INCOMPLETE: some nodes could not be checked.");
    }
    lines.addAll(
        List.of(
            "apiVersion: kurve.io/v1alpha1",
            "kind: KurveCluster",
            "metadata:",
            "  name: " + unusedName(),
            "spec:",
            "  tls: {mode: Required}"));
    if (replicas() == 1) {
      lines.addAll(
          List.of(
              "  # NO REDUNDANCY. You can raise these numbers when you have three nodes.",
              "  mds: {replicas: 1}",
              "  pool: {replicas: 1}"));
    }
    if (needsClaims()) {
      lines.add(
          "  etcd: {members: %d, storageClassName: %s}"
              .formatted(replicas(), new TextNode(cloudClass().orElseThrow())));
    } else if (replicas() == 1) {
      lines.add("  etcd: {members: 1}");
    }
    if (needsFolder()) {
      lines.addAll(folderLines());
    }
    if (needsClaims()) {
      lines.addAll(claimLines());
    } else if (!disks.isEmpty()) {
      lines.addAll(deviceLines());
    }
    return Optional.of(String.join("\n", lines) + "\n");
  }

  /** Applying the proposal must never change a cluster that exists. */
  private String unusedName() {
    String name = "kurve";
    for (int number = 2; clusters.contains(name); number++) {
      name = "kurve-" + number;
    }
    return name;
  }

  /**
   * Leaves space over, because the size can be raised later but not lowered. All replicas must fit
   * even if the nodes share one file system, as kind's do.
   */
  private List<String> folderLines() {
    Folder smallest =
        checked.stream()
            .map(one -> one.facts().stateFolder())
            .filter(folder -> objection(folder).isEmpty())
            .min(Comparator.comparingLong(Proposal::spareGib))
            .orElseThrow();
    return List.of(
        "  fileSystems: {cacheSize: 1Gi}",
        "  # Too few nodes have an empty disk, so each gets a preallocated file. You can raise its size later.",
        "  storage:",
        "    folder:",
        "      path: " + new TextNode(smallest.path()),
        "      size: "
            + Math.clamp(spareGib(smallest) / (replicas() + 1L), MIN_FOLDER_GIB, MAX_FOLDER_GIB)
            + "Gi");
  }

  private List<String> claimLines() {
    List<String> lines = new ArrayList<>();
    Set<String> zones =
        nodes.stream().map(one -> one.node().hosting().zone()).collect(Collectors.toSet());
    if (zones.size() >= replicas() && !zones.contains("")) {
      lines.add("  failureDomainLabel: topology.kubernetes.io/zone");
    }
    lines.add(
        "  # A node upgrade destroys the boot disks, so the data goes to volumes of the cloud. Check the class and the size.");
    lines.add("  chunkservers:");
    lines.add(
        "    volumeClaims: {storageClassName: %s, count: %d, size: 100Gi}"
            .formatted(new TextNode(cloudClass().orElseThrow()), replicas()));
    return lines;
  }

  private List<String> deviceLines() {
    // A selector applies on every node, and virtual machines often have the same disk names.
    Map<String, List<EmptyDisk>> bySelector = new TreeMap<>();
    disks.forEach(
        disk -> bySelector.computeIfAbsent(disk.selector(), _ -> new ArrayList<>()).add(disk));
    String margin = nodesWithDisks.isEmpty() ? "  # " : "  ";
    List<String> lines = new ArrayList<>();
    lines.add(
        "  # Kurve FORMATS the empty disks with these names, on any node. Remove those that it must not use.");
    lines.add(margin + "chunkservers:");
    if (cloud().isPresent()) {
      lines.add(
          "    maxNodes: %d # nodes that an autoscaler adds store no data"
              .formatted(Math.max(replicas(), nodesWithDisks.size())));
    }
    lines.add(margin + "  devices:");
    int selected = 0;
    for (List<EmptyDisk> same : bySelector.values()) {
      String entry =
          "- "
              + same.getFirst().selector()
              + " # "
              + same.stream().map(EmptyDisk::description).collect(Collectors.joining("; "));
      if (same.getFirst().doubt().isPresent()) {
        lines.add("      # " + entry);
      } else if (++selected > MAX_SELECTORS) {
        lines.add("      # " + entry + ": the list is full, so use a pattern");
      } else {
        lines.add("      " + entry);
      }
    }
    return lines;
  }
}

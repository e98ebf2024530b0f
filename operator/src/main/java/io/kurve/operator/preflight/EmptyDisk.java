package io.kurve.operator.preflight;

import com.fasterxml.jackson.databind.node.TextNode;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskAgent.Kind;
import io.kurve.core.metadata.DiskAgent.Names;
import io.kurve.core.unit.ByteSize;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * An empty disk that a KurveCluster could select.
 *
 * @param doubt why the user must decide whether the disk is free
 */
record EmptyDisk(String node, FoundDisk disk, Optional<String> doubt) {

  /** Those of the storage nodes. */
  static List<EmptyDisk> of(List<NodeResult.Checked> nodes) {
    Map<String, Long> pathsByWwn =
        nodes.stream()
            .flatMap(node -> node.facts().disks().stream())
            .map(disk -> disk.names().wwn())
            .filter(wwn -> !wwn.isEmpty())
            .collect(Collectors.groupingBy(wwn -> wwn, Collectors.counting()));
    List<EmptyDisk> empty = new ArrayList<>();
    for (NodeResult.Checked checked : nodes) {
      for (FoundDisk disk : checked.facts().disks()) {
        if (checked.node().isForStorage() && disk.obstacle().isEmpty()) {
          empty.add(
              new EmptyDisk(
                  checked.node().name(),
                  disk,
                  doubtAbout(
                      disk.names().kind(), pathsByWwn.getOrDefault(disk.names().wwn(), 1L))));
        }
      }
    }
    Set<String> doubtful =
        empty.stream()
            .filter(one -> one.doubt().isPresent())
            .map(EmptyDisk::selector)
            .collect(Collectors.toSet());
    return empty.stream()
        .map(one ->
            one.doubt().isEmpty() && doubtful.contains(one.selector())
                ? new EmptyDisk(
                    one.node(),
                    one.disk(),
                    Optional.of("its name also selects another node's device"))
                : one)
        .toList();
  }

  private static Optional<String> doubtAbout(Kind kind, long paths) {
    return switch (kind) {
      case LOCAL ->
          paths > 1
              ? Optional.of("several devices have its WWN, so it may be shared")
              : Optional.empty();
      case REMOTE, UNKNOWN -> Optional.of("it may be another system's network volume");
      case DERIVED -> Optional.of("it is a partition or a mapped device");
    };
  }

  /** An exact name, as YAML. A pattern would also format disks that are added later. */
  String selector() {
    Names names = disk.names();
    if (names.sharesSerial()) {
      return "wwn: " + new TextNode(names.wwn());
    }
    return names.links().isEmpty()
        ? "byPath: " + new TextNode(names.pathLinks().getFirst())
        : "byId: " + new TextNode(names.links().getFirst());
  }

  String description() {
    return node
        + " "
        + disk.names().path()
        + ", "
        + new ByteSize(disk.sizeBytes())
        + doubt.map(why -> ": " + why).orElse("");
  }
}

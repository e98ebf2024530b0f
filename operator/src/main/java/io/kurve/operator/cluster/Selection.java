package io.kurve.operator.cluster;

import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskAgent.Names;
import io.kurve.operator.api.ClusterSpec;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Which disks a cluster asks for. */
final class Selection {

  private Selection() {}

  /** Why the cluster does not ask for the disk, and what to do; empty if it does. */
  static Optional<String> objection(ClusterSpec spec, FoundDisk disk) {
    if (spec.chunkservers().devices().stream().noneMatch(selector -> matches(selector, disk))) {
      return Optional.of(
          "no cluster selects this disk — add it to a KurveCluster's chunkservers.devices");
    }
    boolean ofClass =
        switch (spec.pool().deviceClass()) {
          case Any -> true;
          case Ssd -> !disk.rotational();
          case Hdd -> disk.rotational();
        };
    if (!ofClass) {
      return Optional.of(
          "the disk is %s, and the pool's deviceClass is %s — use another disk"
              .formatted(
                  disk.rotational() ? "rotational" : "not rotational", spec.pool().deviceClass()));
    }
    // A store of this cluster is nobody else's, wherever it is.
    return names(spec, disk) || disk.store().isPresent()
        ? Optional.empty()
        : whyOnlyByName(disk.names())
            .map(why ->
                "%s, so no filter or wildcard selects it — add %s to chunkservers.devices"
                    .formatted(why, exactSelector(disk.names())));
  }

  private static Optional<String> whyOnlyByName(Names names) {
    return switch (names.kind()) {
      case LOCAL -> Optional.empty();
      case REMOTE ->
          Optional.of("the disk is attached over a network and may be somebody's empty volume");
      case DERIVED ->
          Optional.of("the device is a partition, a logical volume or another mapping of disks");
      case UNKNOWN ->
          Optional.of(
              "the node's disk agent is of another release and does not say whether the disk is local");
    };
  }

  private static String exactSelector(Names names) {
    return "{byId: \"%s\"}".formatted(names.links().stream().findFirst().orElse(""));
  }

  /** By a name that no other disk can have. */
  static boolean names(ClusterSpec spec, FoundDisk disk) {
    return spec.chunkservers().devices().stream()
        .filter(selector ->
            selector.filter() == null
                && (selector.byId() == null || !selector.byId().contains("*")))
        .anyMatch(selector -> matches(selector, disk));
  }

  /** A loop device is somebody's file: it is a disk only for who names it. */
  static boolean sees(ClusterSpec spec, FoundDisk disk) {
    return !disk.names().loop()
        || spec.chunkservers().devices().stream().anyMatch(selector -> namesLink(selector, disk));
  }

  private static boolean matches(ClusterSpec.DeviceSelector selector, FoundDisk disk) {
    return disk.names().serial().equals(selector.serial())
        || disk.names().wwn().equals(selector.wwn())
        || namesLink(selector, disk)
        || (selector.filter() != null && !disk.names().loop() && passes(selector.filter(), disk));
  }

  private static boolean namesLink(ClusterSpec.DeviceSelector selector, FoundDisk disk) {
    String pattern = selector.byId();
    return pattern != null && disk.names().links().stream().anyMatch(link -> fits(pattern, link));
  }

  private static boolean passes(ClusterSpec.Filter filter, FoundDisk disk) {
    return (filter.model() == null || fits(filter.model(), disk.model()))
        && (filter.minSize() == null || disk.sizeBytes() >= Quantities.bytes(filter.minSize()))
        && (filter.maxSize() == null || disk.sizeBytes() <= Quantities.bytes(filter.maxSize()));
  }

  private static boolean fits(String pattern, String text) {
    return text.matches(
        Stream.of(pattern.split("\\*", -1)).map(Pattern::quote).collect(Collectors.joining(".*")));
  }
}

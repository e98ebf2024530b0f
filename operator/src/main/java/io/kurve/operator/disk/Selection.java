package io.kurve.operator.disk;

import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskAgent.Kind;
import io.kurve.core.metadata.DiskAgent.Names;
import io.kurve.core.metadata.DiskFiles;
import io.kurve.core.metadata.Pool;
import io.kurve.operator.api.ClusterSpec;
import io.kurve.operator.api.PoolSpec;
import io.kurve.operator.kubernetes.Quantities;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Which disks a cluster asks for, and for which pool. */
final class Selection {
  private Selection() {}

  /** What the spec says about a disk. */
  sealed interface Choice {
    /**
     * @param byName whether the pool names the disk by a name that no other disk can have
     */
    record Selected(String pool, boolean byName) implements Choice {}

    /**
     * @param why the cause and the remedy
     */
    record NotSelected(String why) implements Choice {}
  }

  /** A disk on a node with these labels. */
  record OnNode(FoundDisk disk, Map<String, String> labels) {}

  /**
   * An exact name wins over a pattern, and then an entry of {@code pools} over the pool default. A
   * tie selects nothing, because a disk's pool can't be corrected later.
   */
  static Choice choose(ClusterSpec spec, OnNode found) {
    FoundDisk disk = found.disk();
    List<PoolSpec> matching =
        spec.allPools().stream()
            .filter(pool ->
                pool.devices().stream().anyMatch(selector -> matches(pool, selector, found)))
            .toList();
    if (matching.isEmpty()) {
      return new Choice.NotSelected(
          "no cluster selects this disk — add it to a KurveCluster's chunkservers.devices, or to the devices of one of its pools");
    }
    List<PoolSpec> named = matching.stream().filter(pool -> names(pool, disk)).toList();
    List<PoolSpec> asking = named.isEmpty() ? matching : named;
    List<PoolSpec> able = asking.stream().filter(pool -> objection(pool, disk).isEmpty()).toList();
    if (able.isEmpty()) {
      return new Choice.NotSelected(objection(asking.getLast(), disk).orElseThrow());
    }
    List<String> best =
        able.stream()
            .map(PoolSpec::name)
            .filter(name -> !named.isEmpty() || able.size() == 1 || !name.equals(Pool.DEFAULT))
            .toList();
    return best.size() == 1
        ? new Choice.Selected(best.getFirst(), !named.isEmpty())
        : new Choice.NotSelected(
            "the pools %s all select this disk — narrow their devices, or name the disk exactly in only one of them"
                .formatted(String.join(" and ", best)));
  }

  /** Why a pool does not take a disk that one of its selectors matches, and what to do. */
  private static Optional<String> objection(PoolSpec pool, FoundDisk disk) {
    boolean ofClass =
        switch (pool.deviceClass()) {
          case Any -> true;
          case Ssd -> !disk.rotational();
          case Hdd -> disk.rotational();
        };
    if (!ofClass) {
      return Optional.of(
          "the disk is %s, and the deviceClass of pool %s is %s — use another disk"
              .formatted(
                  disk.rotational() ? "rotational" : "not rotational",
                  pool.name(),
                  pool.deviceClass()));
    }
    // A store of this cluster is nobody else's, wherever it is.
    return names(pool, disk) || disk.store().isPresent()
        ? Optional.empty()
        : whyOnlyByName(disk.names())
            .map(why ->
                "%s, so only a name of its own selects it — add %s to %s"
                    .formatted(why, exactSelector(disk.names()), devicesField(pool)));
  }

  private static String devicesField(PoolSpec pool) {
    return pool.name().equals(Pool.DEFAULT)
        ? "chunkservers.devices"
        : "the devices of pool " + pool.name();
  }

  private static Optional<String> whyOnlyByName(Names names) {
    return switch (names.kind()) {
      case LOCAL ->
          names.links().isEmpty()
              ? Optional.of("the disk has no name in /dev/disk/by-id")
              : Optional.empty();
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
    if (names.sharesSerial()) {
      return "{wwn: \"%s\"}".formatted(names.wwn());
    }
    return Stream.concat(
            names.links().stream().map("{byId: \"%s\"}"::formatted),
            names.pathLinks().stream().map("{byPath: \"%s\"}"::formatted))
        .findFirst()
        .orElse("a link to it");
  }

  /** The selectors that match none of these disks, as they would be typed, and where they are. */
  static List<String> unmatched(
      ClusterSpec spec, List<OnNode> disks, Function<Object, String> json) {
    List<String> all = new ArrayList<>();
    for (PoolSpec pool : spec.allPools()) {
      List<String> unmatched =
          pool.devices().stream()
              .filter(selector -> disks.stream().noneMatch(disk -> matches(pool, selector, disk)))
              .map(json)
              .toList();
      if (!unmatched.isEmpty()) {
        all.add(String.join(", ", unmatched) + " in " + devicesField(pool));
      }
    }
    return all;
  }

  /** By a name that no other disk can have. */
  private static boolean names(PoolSpec pool, FoundDisk disk) {
    return pool.devices().stream()
        .filter(selector ->
            selector.filter() == null
                && (selector.byId() == null || !selector.byId().contains("*")))
        .filter(selector -> selector.serial() == null || !disk.names().sharesSerial())
        .anyMatch(selector -> matches(selector, disk));
  }

  /**
   * A loop device is somebody's file, and a partition somebody's part of a disk: each is a disk
   * only for who asks for its link.
   */
  static boolean sees(ClusterSpec spec, FoundDisk disk) {
    return isWholeDisk(disk)
        || spec.allPools().stream()
            .flatMap(pool -> pool.devices().stream())
            .anyMatch(selector -> namesLink(selector, disk));
  }

  private static boolean isWholeDisk(FoundDisk disk) {
    return !disk.names().loop() && disk.names().kind() != Kind.DERIVED;
  }

  private static boolean matches(PoolSpec pool, ClusterSpec.DeviceSelector selector, OnNode found) {
    return !DiskFiles.isFile(found.disk())
        && (pool.nodeSelector() == null
            || found.labels().entrySet().containsAll(pool.nodeSelector().entrySet()))
        && matches(selector, found.disk());
  }

  private static boolean matches(ClusterSpec.DeviceSelector selector, FoundDisk disk) {
    return disk.names().serial().equals(selector.serial())
        || disk.names().wwn().equals(selector.wwn())
        || namesLink(selector, disk)
        || (selector.filter() != null && isWholeDisk(disk) && passes(selector.filter(), disk));
  }

  private static boolean namesLink(ClusterSpec.DeviceSelector selector, FoundDisk disk) {
    String pattern = selector.byId();
    return disk.names().pathLinks().stream().anyMatch(link -> link.equals(selector.byPath()))
        || (pattern != null && disk.names().links().stream().anyMatch(link -> fits(pattern, link)));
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

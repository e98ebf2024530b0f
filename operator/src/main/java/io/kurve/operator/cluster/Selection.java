package io.kurve.operator.cluster;

import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.operator.api.ClusterSpec;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Which disks a cluster asks for. */
final class Selection {

  private Selection() {}

  static boolean wants(ClusterSpec spec, FoundDisk disk) {
    boolean ofClass =
        switch (spec.pool().deviceClass()) {
          case Any -> true;
          case Ssd -> !disk.rotational();
          case Hdd -> disk.rotational();
        };
    return ofClass
        && spec.chunkservers().devices().stream().anyMatch(selector -> matches(selector, disk));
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

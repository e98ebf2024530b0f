package io.kurve.operator.disk;

import io.kurve.core.metadata.DiskAgent.Names;
import io.kurve.core.metadata.DiskFiles;
import java.util.List;
import java.util.stream.Stream;

/**
 * The link by which a chunkserver reaches its disk: a name in /dev/disk/by-id, by-path/NAME, or the
 * absolute path of a file.
 */
final class DiskLinks {

  private static final String BY_PATH = "by-path/";

  /** Links that are not made from the serial. */
  private static final List<String> BY_WWN =
      List.of("nvme-eui.", "nvme-uuid.", "nvme-nvme.", "wwn-");

  private DiskLinks() {}

  /** The link that is least likely to lead to another device one day. The disk must have one. */
  static String best(Names names) {
    List<String> preferred = names.sharesSerial() ? BY_WWN : List.of("dm-uuid-");
    return Stream.concat(
            names.links().stream().filter(link -> preferred.stream().anyMatch(link::startsWith)),
            all(names))
        .findFirst()
        .orElseThrow();
  }

  static boolean leadsTo(String link, Names names) {
    return all(names).anyMatch(link::equals);
  }

  /** Such a link names a slot, and another disk may be in that slot after a reboot. */
  static boolean isByPath(String link) {
    return link.startsWith(BY_PATH);
  }

  static boolean isFile(String link) {
    return link.startsWith("/");
  }

  /** What the chunkserver's volume names: the device, or the folder of a file. */
  static String path(String link) {
    if (isFile(link)) {
      return link.substring(0, link.lastIndexOf('/'));
    }
    return (isByPath(link) ? "/dev/disk/" : "/dev/disk/by-id/") + link;
  }

  private static Stream<String> all(Names names) {
    if (DiskFiles.isFile(names.identity())) {
      return Stream.of(names.path());
    }
    return Stream.concat(
        names.links().stream(), names.pathLinks().stream().map(link -> BY_PATH + link));
  }
}

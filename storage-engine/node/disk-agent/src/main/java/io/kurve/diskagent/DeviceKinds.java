package io.kurve.diskagent;

import io.kurve.core.metadata.DiskAgent.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Tells a local disk from a remote or derived device, by its folder in sysfs. */
final class DeviceKinds {

  private static final Pattern STACKED = Pattern.compile("(dm-|md)\\d+");

  /** iSCSI, Fibre Channel, NVMe over fabrics, USB over IP, and a SCSI target in software. */
  private static final Pattern REMOTE_BUS =
      Pattern.compile("/(session\\d+|rport-[^/]+|nvme-fabrics|vhci_hcd[^/]*|tcm_loop[^/]*)/");

  /** What a SCSI host adapter has if its disks are on a storage network. */
  private static final List<String> REMOTE_HOSTS = List.of("fc_host", "iscsi_host", "srp_host");

  private DeviceKinds() {}

  static Kind of(Path folder) throws IOException {
    String name = folder.getFileName().toString();
    if (STACKED.matcher(name).matches() || Files.exists(folder.resolve("partition"))) {
      return Kind.DERIVED;
    }
    return name.startsWith("loop") || isLocal(folder.toRealPath()) ? Kind.LOCAL : Kind.REMOTE;
  }

  private static boolean isLocal(Path folder) throws IOException {
    if (REMOTE_BUS.matcher(folder.toString()).find() || hasRemoteHost(folder)) {
      return false;
    }
    List<String> transports = nvmeTransports(folder);
    // No hardware is behind a virtual device: some driver fetches its blocks from elsewhere.
    return transports.isEmpty()
        ? !folder.toString().contains("/devices/virtual/")
        : transports.stream().allMatch("pcie"::equals);
  }

  private static boolean hasRemoteHost(Path folder) {
    for (Path above = folder.getParent(); above != null; above = above.getParent()) {
      if (REMOTE_HOSTS.stream().map(above::resolve).anyMatch(Files::exists)) {
        return true;
      }
    }
    return false;
  }

  /**
   * With native multipath, a namespace's device is its subsystem, which links to the controllers.
   */
  private static List<String> nvmeTransports(Path folder) throws IOException {
    if (!folder.getFileName().toString().startsWith("nvme")) {
      return List.of();
    }
    Path device = folder.resolve("device");
    return Stream.concat(Stream.of(device), Sysfs.list(device).stream())
        .map(controller -> Sysfs.text(controller.resolve("transport")))
        .filter(transport -> !transport.isEmpty())
        .toList();
  }
}

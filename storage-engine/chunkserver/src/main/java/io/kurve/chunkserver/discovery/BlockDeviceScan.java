package io.kurve.chunkserver.discovery;

import static io.kurve.chunkserver.discovery.Sysfs.first;
import static io.kurve.chunkserver.discovery.Sysfs.list;
import static io.kurve.chunkserver.discovery.Sysfs.raw;
import static io.kurve.chunkserver.discovery.Sysfs.text;

import io.kurve.core.metadata.DiskAgent.Names;
import io.kurve.core.metadata.DiskAgent.Obstacle;
import io.kurve.core.metadata.DiskAgent.ObstacleKind;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What the kernel says of a machine's whole disks. No device is opened.
 *
 * @param sysfs with a folder for each: /sys/block
 * @param devices with their nodes, and disk/by-id: /dev
 * @param mountInfo of the machine itself, not of a container
 */
record BlockDeviceScan(Path sysfs, Path devices, Path mountInfo) {

  /** Made of memory or of other devices, or attached over a network: nobody's local disk. */
  private static final Pattern NO_DISK =
      Pattern.compile(
          "(ram|zram|dm-|md|sr|fd|nbd|rbd|drbd|ublk|zd|bcache)[a-z]?\\d+|nvme\\d+c\\d+n\\d+");

  /** Behind a loop device: a volume of ours, or the kubelet's lock on somebody's device. */
  private static final Pattern ATTACHED =
      Pattern.compile("/attachment-\\d+|/volumeDevices/|^/dev/");

  private static final String OF_CSI = "/kubernetes.io/csi/";
  private static final int SECTOR_BYTES = 512;

  /**
   * @param obstacle that is seen without reading the disk
   */
  record Device(
      Names names, long sizeBytes, String model, boolean rotational, Optional<Obstacle> obstacle) {}

  /** Those that have an identity and that no driver of volumes has attached, by path. */
  List<Device> scan() throws IOException {
    Map<String, List<String>> links = links();
    // Names in it are any bytes.
    List<String[]> mounts =
        Stream.of(Files.readString(mountInfo, StandardCharsets.ISO_8859_1).split("\n", -1))
            .filter(line -> !line.isEmpty())
            .map(line -> line.split(" "))
            .toList();
    List<Device> found = new ArrayList<>();
    for (Path folder : list(sysfs)) {
      String name = folder.getFileName().toString();
      long sizeBytes = Long.parseLong("0" + text(folder.resolve("size"))) * SECTOR_BYTES;
      if (sizeBytes == 0 || isNoDisk(folder, mounts)) {
        continue;
      }
      Names names =
          new Names(
              devices.resolve(name).toString(),
              serial(folder),
              first(folder, "wwid", "device/wwid"),
              links.getOrDefault(name, List.of()),
              name.startsWith("loop"),
              DeviceKinds.of(folder));
      if (!names.identity().isEmpty()) {
        found.add(
            new Device(
                names,
                sizeBytes,
                first(folder, "device/model"),
                first(folder, "queue/rotational").equals("1"),
                obstacle(folder, names, mounts)));
      }
    }
    return found;
  }

  private boolean isNoDisk(Path folder, List<String[]> mounts) {
    String name = folder.getFileName().toString();
    String number = text(folder.resolve("dev"));
    return NO_DISK.matcher(name).matches()
        || ATTACHED.matcher(text(folder.resolve("loop/backing_file"))).find()
        // Its file system, or its node: that is how a raw volume is published.
        || mounts.stream()
            .anyMatch(mount ->
                mount[4].contains(OF_CSI)
                    && (mount[2].equals(number) || mount[3].equals("/" + name)));
  }

  private static Optional<Obstacle> obstacle(Path folder, Names names, List<String[]> mounts)
      throws IOException {
    String name = folder.getFileName().toString();
    List<Path> parts = new ArrayList<>(List.of(folder));
    list(folder).stream()
        .filter(p -> p.getFileName().toString().startsWith(name))
        .forEach(parts::add);
    for (Path part : parts) {
      String number = text(part.resolve("dev"));
      String node = "/dev/" + part.getFileName();
      for (String[] mount : mounts) {
        // By name for file systems that number themselves (btrfs).
        if (mount[2].equals(number) || List.of(mount).contains(node)) {
          return obstacle(ObstacleKind.MOUNTED, node + " is mounted at " + mount[4]);
        }
      }
      List<Path> holders = list(part.resolve("holders"));
      if (!holders.isEmpty()) {
        return obstacle(
            ObstacleKind.MOUNTED, node + " is part of /dev/" + holders.getFirst().getFileName());
      }
    }
    if (text(folder.resolve("ro")).equals("1")) {
      return obstacle(ObstacleKind.READ_ONLY, "the disk is read-only");
    }
    return names.links().isEmpty()
        ? obstacle(ObstacleKind.NO_STABLE_NAME, "the disk has no name in /dev/disk/by-id")
        : Optional.empty();
  }

  private static Optional<Obstacle> obstacle(ObstacleKind kind, String text) {
    return Optional.of(new Obstacle(kind, text));
  }

  /** By the kernel's name of what they lead to. */
  private Map<String, List<String>> links() throws IOException {
    Map<String, List<String>> links = new TreeMap<>();
    for (Path link : list(devices.resolve("disk/by-id"))) {
      // One that is named after what the disk holds goes with that.
      if (Files.isSymbolicLink(link) && !link.getFileName().toString().startsWith("lvm-pv-uuid-")) {
        links
            .computeIfAbsent(
                Files.readSymbolicLink(link).getFileName().toString(), _ -> new ArrayList<>())
            .add(link.getFileName().toString());
      }
    }
    return links;
  }

  private static String serial(Path folder) {
    String plain = first(folder, "serial", "device/serial");
    // SCSI and SATA: a page of vital product data, whose head has four bytes.
    String page = raw(folder.resolve("device/vpd_pg80"));
    return !plain.isEmpty() || page.length() <= 4 ? plain : page.substring(4).trim();
  }
}

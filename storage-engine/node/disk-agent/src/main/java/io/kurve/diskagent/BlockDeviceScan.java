package io.kurve.diskagent;

import static io.kurve.diskagent.Sysfs.first;
import static io.kurve.diskagent.Sysfs.list;
import static io.kurve.diskagent.Sysfs.raw;
import static io.kurve.diskagent.Sysfs.text;

import io.kurve.core.metadata.DiskAgent.Kind;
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
 * What the kernel says of a machine's disks, and of the devices that are made of them. No device is
 * opened.
 *
 * @param sysfs with a folder for each: /sys/block
 * @param devices with their nodes, and the links under disk: /dev
 * @param mountInfo of the machine itself, not of a container
 */
record BlockDeviceScan(Path sysfs, Path devices, Path mountInfo, SerialNumbers serials)
    implements LocalDisks.Scan {

  /** Made of memory, removable, or a volume of another storage system. */
  private static final Pattern NO_DISK =
      Pattern.compile(
          "(ram|zram|sr|fd|nbd|rbd|drbd|ublk|zd|bcache)[a-z]?\\d+|mmcblk\\d+boot\\d+|nvme\\d+c\\d+n\\d+");

  /** Behind a loop device: a volume of ours, or the kubelet's lock on somebody's device. */
  private static final Pattern ATTACHED =
      Pattern.compile("/attachment-\\d+|/volumeDevices/|^/dev/");

  private static final String OF_CSI = "/kubernetes.io/csi/";
  private static final int SECTOR_BYTES = 512;

  BlockDeviceScan(Path sysfs, Path devices, Path mountInfo) {
    this(sysfs, devices, mountInfo, new SerialNumbers());
  }

  /**
   * @param obstacle that is seen without reading the disk
   * @param whole of a partition, the path of its disk
   */
  record Device(
      Names names,
      long sizeBytes,
      String model,
      boolean rotational,
      Optional<Obstacle> obstacle,
      Optional<String> whole) {

    /** Whether one of the two is a partition of the other. */
    boolean overlaps(Device other) {
      return whole.equals(Optional.of(other.names.path()))
          || other.whole.equals(Optional.of(names.path()));
    }
  }

  /** Those that no driver of volumes has attached, by path; each disk before its partitions. */
  @Override
  public List<Device> scan() throws IOException {
    Map<String, List<String>> byId = links("by-id");
    Map<String, List<String>> byPath = links("by-path");
    // Names in it are any bytes.
    List<String[]> mounts =
        Stream.of(Files.readString(mountInfo, StandardCharsets.ISO_8859_1).split("\n", -1))
            .filter(line -> !line.isEmpty())
            .map(line -> line.split(" "))
            .toList();
    List<Device> found = new ArrayList<>();
    for (Path disk : list(sysfs)) {
      if (isNoDisk(disk, mounts)) {
        continue;
      }
      for (Path folder : withPartitions(disk)) {
        String name = folder.getFileName().toString();
        long sizeBytes = Long.parseLong("0" + text(folder.resolve("size"))) * SECTOR_BYTES;
        if (sizeBytes == 0 || isNoDisk(folder, mounts)) {
          continue;
        }
        SerialNumbers.Serial asked = serials.of(folder);
        Names names =
            new Names(
                path(folder),
                asked.text().isEmpty() ? cachedSerial(folder) : asked.text(),
                first(folder, "wwid", "device/wwid"),
                byId.getOrDefault(name, List.of()),
                name.startsWith("loop"),
                DeviceKinds.of(folder),
                byPath.getOrDefault(name, List.of()),
                false);
        // Only a real disk is worth a word when it can't be named.
        if (names.hasLink() || !(names.loop() || names.kind() == Kind.DERIVED)) {
          found.add(
              new Device(
                  names,
                  sizeBytes,
                  first(disk, "device/model"),
                  first(disk, "queue/rotational").equals("1"),
                  obstacle(folder, names, mounts)
                      .or(() ->
                          asked.hangs()
                              ? obstacle(
                                  ObstacleKind.UNREADABLE,
                                  "the disk does not respond to the request for its serial number")
                              : Optional.empty()),
                  folder.equals(disk) ? Optional.empty() : Optional.of(path(disk))));
        }
      }
    }
    return found.stream().map(device -> toldApart(device, found)).toList();
  }

  private String path(Path folder) {
    return devices.resolve(folder.getFileName().toString()).toString();
  }

  /**
   * The namespaces of an NVMe controller all have its serial. Paths to one disk share the WWN too.
   */
  private static Device toldApart(Device device, List<Device> all) {
    Names own = device.names();
    boolean sharesSerial =
        !own.serial().isEmpty()
            && !own.wwn().isEmpty()
            && all.stream()
                .map(Device::names)
                .anyMatch(
                    other -> other.serial().equals(own.serial()) && !other.wwn().equals(own.wwn()));
    return new Device(
        new Names(
            own.path(),
            own.serial(),
            own.wwn(),
            own.links(),
            own.loop(),
            own.kind(),
            own.pathLinks(),
            sharesSerial),
        device.sizeBytes(),
        device.model(),
        device.rotational(),
        device.obstacle(),
        device.whole());
  }

  private static List<Path> withPartitions(Path folder) throws IOException {
    String name = folder.getFileName().toString();
    return Stream.concat(
            Stream.of(folder),
            list(folder).stream().filter(part -> part.getFileName().toString().startsWith(name)))
        .toList();
  }

  private static boolean isNoDisk(Path folder, List<String[]> mounts) throws IOException {
    // A group that the node's LVM has found inside somebody's volume is part of that volume.
    for (Path below : list(folder.resolve("slaves"))) {
      if (isNoDisk(below, mounts)) {
        return true;
      }
    }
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
    for (Path part : withPartitions(folder)) {
      String number = text(part.resolve("dev"));
      String node = "/dev/" + part.getFileName();
      String mapped = "/dev/mapper/" + text(part.resolve("dm/name"));
      for (String[] mount : mounts) {
        // By name for file systems that number themselves (btrfs).
        if (mount[2].equals(number)
            || List.of(mount).contains(node)
            || List.of(mount).contains(mapped)) {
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
    return names.hasLink()
        ? Optional.empty()
        : obstacle(
            ObstacleKind.NO_STABLE_NAME,
            "the disk has no name in /dev/disk/by-id or /dev/disk/by-path");
  }

  private static Optional<Obstacle> obstacle(ObstacleKind kind, String text) {
    return Optional.of(new Obstacle(kind, text));
  }

  /** By the kernel's name of what they lead to. */
  private Map<String, List<String>> links(String folder) throws IOException {
    Map<String, List<String>> links = new TreeMap<>();
    for (Path link : list(devices.resolve("disk").resolve(folder))) {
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

  private static String cachedSerial(Path folder) {
    String plain = text(folder.resolve("device/serial"));
    // SCSI and SATA: a page of vital product data, whose head has four bytes.
    String page = raw(folder.resolve("device/vpd_pg80"));
    return !plain.isEmpty() || page.length() <= 4 ? plain : page.substring(4).trim();
  }
}

package io.kurve.diskagent;

import io.kurve.core.disk.Disk;
import io.kurve.core.disk.FileDisk;
import io.kurve.core.disk.Preallocation;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.DiskAgent.Names;
import io.kurve.core.metadata.DiskAgent.Obstacle;
import io.kurve.core.metadata.DiskAgent.ObstacleKind;
import io.kurve.core.metadata.DiskFiles;
import io.kurve.core.unit.ByteSize;
import io.kurve.diskagent.BlockDeviceScan.Device;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * One cluster's disk files on this node (ADR 145).
 *
 * <pre>
 *   planned ──order to format──> "partial", allocated ──rename──> file ──order to wipe──> deleted
 * </pre>
 *
 * What the files lack of the wanted size is listed as one planned file. The agent never creates it
 * on its own, because an empty folder may be a disk that is not mounted.
 */
final class DiskFolder {
  private static final String PARTIAL = "partial";
  private static final Pattern CLUSTER_FOLDER = Pattern.compile("[0-9a-f-]{36}");
  private static final long MEBIBYTE = 1 << 20;

  /** Looks up the file system under a folder. */
  interface FileSystemLookup {
    FolderFileSystem of(Path folder) throws IOException;
  }

  private final Path folder;
  private final ClusterId cluster;
  private final long wantedBytes;
  private final int freePercent;
  private final FileSystemLookup fileSystems;

  /** Set before the first file is created, so a probe never removes a file in the making. */
  private boolean probed;

  DiskFolder(
      Path folder,
      ClusterId cluster,
      ByteSize size,
      int freePercent,
      FileSystemLookup fileSystems) {
    this.folder = folder;
    this.cluster = cluster;
    this.wantedBytes = size.bytes() / MEBIBYTE * MEBIBYTE;
    this.freePercent = freePercent;
    this.fileSystems = fileSystems;
  }

  /** A folder that fails is listed as a refused file, so that the node's disks stay visible. */
  synchronized List<Device> list() {
    List<Device> files = new ArrayList<>();
    try (Stream<Path> entries = Files.list(folder)) {
      for (Path file : entries.sorted().toList()) {
        if (DiskFiles.isFileOf(cluster, String.valueOf(file.getFileName()))
            && Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
          files.add(device(file, Files.size(file), DiskFiles.MODEL, Optional.empty()));
        }
      }
      if (!probed) {
        Files.deleteIfExists(folder.resolve(PARTIAL));
      }
      long lackingBytes = wantedBytes - files.stream().mapToLong(Device::sizeBytes).sum();
      if (lackingBytes > 0) {
        files.add(planned(lackingBytes, objection(lackingBytes)));
      }
    } catch (IOException | KurveException e) {
      files.add(
          planned(
              0, Optional.of(e + " — check that the folder is writable and supports direct I/O")));
    }
    return files;
  }

  /**
   * The disk files of all clusters, in {@code PATH/CLUSTER_ID/disks}. The container mounts only its
   * own cluster's folder.
   */
  List<Device> filesOfAllClusters(NodeRoot root) throws IOException {
    Path parent = folder.resolve("../..").normalize();
    List<Device> files = new ArrayList<>();
    for (Path child : Sysfs.list(root.onNode(root.realPath(parent.toString())))) {
      String name = String.valueOf(child.getFileName());
      if (!CLUSTER_FOLDER.matcher(name).matches()) {
        continue;
      }
      for (Path file : Sysfs.list(root.onNode(root.realPath(parent + "/" + name + "/disks")))) {
        if (DiskFiles.isFile(String.valueOf(file.getFileName()))
            && Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
          files.add(device(file, Files.size(file), DiskFiles.MODEL, Optional.empty()));
        }
      }
    }
    return files;
  }

  private Optional<String> objection(long bytes) throws IOException {
    FolderFileSystem fileSystem = fileSystems.of(folder);
    Optional<String> objection =
        fileSystem
            .unsuitable()
            .or(() -> tooSmall(bytes))
            .or(() -> fileSystem.tooFull(bytes, freePercent));
    if (objection.isEmpty() && !probed) {
      probe();
      probed = true;
    }
    return objection;
  }

  private Optional<String> tooSmall(long bytes) {
    long leastBytes = LocalDisks.SMALLEST.bytes();
    return bytes >= leastBytes
        ? Optional.empty()
        : Optional.of(
            "a file needs at least %s — raise storage.folder.size to %dMi or more"
                .formatted(LocalDisks.SMALLEST, (wantedBytes - bytes + leastBytes) / MEBIBYTE));
  }

  /** Writes one block in the way that a chunkserver writes its log. */
  private void probe() throws IOException {
    Path file = folder.resolve(PARTIAL);
    try {
      new Preallocation().createFile(file, new ByteSize(Disk.ALIGNMENT));
      try (Disk disk = FileDisk.open(file)) {
        disk.writeDurably(0, Disk.allocateAligned(Disk.ALIGNMENT));
      }
    } finally {
      Files.deleteIfExists(file);
    }
  }

  private Device planned(long bytes, Optional<String> objection) {
    int number = 1;
    while (Files.exists(numbered(number), LinkOption.NOFOLLOW_LINKS)) {
      number++;
    }
    return device(
        numbered(number),
        bytes,
        DiskFiles.PLANNED_MODEL,
        objection.map(why ->
            new Obstacle(ObstacleKind.UNREADABLE, "no file is created in " + folder + ": " + why)));
  }

  private Path numbered(int number) {
    return folder.resolve(DiskFiles.prefix(cluster) + number);
  }

  private static Device device(Path file, long bytes, String model, Optional<Obstacle> obstacle) {
    Names names =
        new Names(file.toString(), String.valueOf(file.getFileName()), "", List.of(), false);
    return new Device(names, bytes, model, false, obstacle, Optional.empty());
  }

  /** Creates a planned file for the folder's owner. It never replaces a file. */
  void create(Path file, long bytes) throws IOException {
    Path partial = folder.resolve(PARTIAL);
    try {
      new Preallocation().createFile(partial, new ByteSize(bytes));
      if (fileSystems.of(folder).tooFull(0, freePercent).isPresent()) {
        throw new KurveException(
            ErrorCode.REFUSED,
            file + " is not created: its file system has filled up meanwhile",
            "lower storage.folder.size, or free some space");
      }
      Files.setOwner(partial, Files.getOwner(folder));
      sync(partial);
      publish(partial, file);
      sync(folder);
    } finally {
      Files.deleteIfExists(partial);
    }
  }

  /** Not during a listing, which would miss the file and plan a second one. */
  private synchronized void publish(Path partial, Path file) throws IOException {
    Files.move(partial, file);
  }

  synchronized void delete(Path file) throws IOException {
    Files.delete(file);
    sync(folder);
  }

  /** Whether the identity names a file of this cluster that is not in the folder. */
  boolean lacks(String identity) {
    return DiskFiles.isFileOf(cluster, identity) && Files.notExists(folder.resolve(identity));
  }

  private static void sync(Path path) throws IOException {
    try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }
}

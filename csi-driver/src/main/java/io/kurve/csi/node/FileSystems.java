package io.kurve.csi.node;

import io.grpc.Status;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.Volume;
import io.kurve.csi.call.CsiException;
import io.kurve.csi.call.Use;
import io.kurve.csi.tool.Mkfs;
import io.kurve.csi.tool.MountOptions;
import io.kurve.csi.tool.Programs;
import io.kurve.linux.loop.HeldDevice;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes, checks, mounts and grows the file system of a volume. It is made once (rule 32):
 *
 * <pre>
 *   on record      on the device                         what is done
 *   none           never written, and zeros are read     record (type, UUID), mkfs, record "whole"
 *   none           ext4 or xfs                           record it as whole
 *   begun          anything; it was never mounted        mkfs again, record "whole"
 *   whole          a file system of that type            nothing
 *   all else                                             FAILED_PRECONDITION
 * </pre>
 */
record FileSystems(Programs programs, Mounts mounts) {

  private static final Logger LOG = LoggerFactory.getLogger(FileSystems.class);

  private static final int EDGE_BYTES = 1 << 20;

  /** Larger ones would not die young in so small a heap. */
  private static final int PIECE_BYTES = 64 << 10;

  /**
   * The lowest exit code of e2fsck that is a failure. Codes 1 and 2 mean that it repaired
   * something.
   */
  private static final int LEAST_FAILURE = 4;

  /** Tells the MDS, under the attachment through which the device is used. */
  interface Journal {
    void record(Volume.Formatted fileSystem, boolean whole);
  }

  record Wish(Use use, String mkfsOptions) {}

  /** Returns the type of the file system that is on the device now. */
  String ensure(HeldDevice device, Provisioned volume, Wish wish, Journal journal)
      throws IOException, InterruptedException {
    String name = volume.volume().name();
    Optional<Volume.Formatted> recorded = volume.volume().formatted();
    if (recorded.isPresent() && volume.fileSystemBegun()) {
      requireWanted(name, recorded.get(), wish);
      return make(device, volume.volume(), recorded.get(), wish, journal);
    }
    Map<String, String> tags = probe(device);
    Optional<Volume.Formatted> found =
        Optional.ofNullable(tags.get("TYPE"))
            .map(type -> new Volume.Formatted(type, tags.getOrDefault("UUID", "none")));
    if (recorded.isPresent()) {
      String type = recorded.get().fileSystem();
      requireWanted(name, recorded.get(), wish);
      // With fewer features, which mkfsOptions may ask for, blkid calls ext4 by an older name.
      if (found
          .filter(there -> there.fileSystem().replaceFirst("^ext[23]$", Use.EXT4).equals(type))
          .isEmpty()) {
        throw refused(
            "volume %s was formatted with %s (UUID %s), but %s is found on it; a volume is never formatted twice"
                .formatted(
                    name,
                    type,
                    recorded.get().uuid(),
                    found.map(Volume.Formatted::fileSystem).orElse("no file system")),
            "check that the cluster is healthy, then repair the file system through a"
                + " PersistentVolume in Block mode");
      }
      requireSectorsFit(volume.volume(), tags);
      return type;
    }
    if (found
        .filter(there -> List.of(Use.EXT4, Use.XFS).contains(there.fileSystem()))
        .isPresent()) {
      requireWanted(name, found.get(), wish);
      requireSectorsFit(volume.volume(), tags);
      journal.record(found.get(), true);
      return found.get().fileSystem();
    }
    if (volume.volume().mappedBytes() > 0 || !readsZeros(device)) {
      throw refused(
          "volume "
              + name
              + " has been written to but holds neither ext4 nor xfs, so the driver will not format"
              + " it",
          "use it in Block mode, or use a new volume");
    }
    Volume.Formatted fresh =
        new Volume.Formatted(wish.use().newFileSystem(), UUID.randomUUID().toString());
    return make(device, volume.volume(), fresh, wish, journal);
  }

  private static void requireWanted(String volume, Volume.Formatted has, Wish wish) {
    String wanted = wish.use().fileSystem();
    if (!wanted.isEmpty() && !wanted.equals(has.fileSystem())) {
      throw refused(
          "volume %s has %s, not %s".formatted(volume, has.fileSystem(), wanted),
          "set fsType " + has.fileSystem() + " in its PersistentVolume");
    }
  }

  /** A clone for several nodes can have larger sectors than its source (ADR 102). */
  private static void requireSectorsFit(Volume volume, Map<String, String> tags) {
    String smallestWrite = tags.get("BLOCK_SIZE");
    if (smallestWrite != null && Integer.parseInt(smallestWrite) < volume.logicalBlockBytes()) {
      throw refused(
          "volume %s has sectors of %d bytes, but its file system needs sectors of at most %s"
              .formatted(volume.name(), volume.logicalBlockBytes(), smallestWrite),
          "restore or clone its source again, into a ReadWriteOnce claim");
    }
  }

  private String make(
      HeldDevice device, Volume volume, Volume.Formatted fileSystem, Wish wish, Journal journal)
      throws IOException, InterruptedException {
    Mkfs mkfs = new Mkfs(fileSystem.fileSystem(), wish.mkfsOptions());
    // What is on record stays, so a type that can't be made must not get there.
    mkfs.dryRun(programs, device.path(), volume.sizeBytes());
    // Also when it is on record: the MDS refuses if it has become whole since it was read.
    journal.record(fileSystem, false);
    programs.run(mkfs.command(fileSystem.uuid(), device.path())).orThrow();
    programs.run("sync", "-d", device.path().toString()).orThrow();
    journal.record(fileSystem, true);
    LOG.info(
        "volume {} is formatted with {}, UUID {}",
        volume.name(),
        fileSystem.fileSystem(),
        fileSystem.uuid());
    return fileSystem.fileSystem();
  }

  /** Empty also when it can't be read: nothing is formatted on this answer alone. */
  private Map<String, String> probe(HeldDevice device) throws IOException, InterruptedException {
    Map<String, String> tags = new TreeMap<>();
    programs
        .run(
            "blkid",
            "-p",
            "-o",
            "export",
            "-s",
            "TYPE",
            "-s",
            "UUID",
            "-s",
            "BLOCK_SIZE",
            device.path().toString())
        .output()
        .lines()
        .map(line -> line.split("=", 2))
        .filter(parts -> parts.length == 2)
        .forEach(parts -> tags.put(parts[0], parts[1]));
    return tags;
  }

  private static boolean readsZeros(HeldDevice device) throws IOException {
    try (FileChannel channel = FileChannel.open(device.path())) {
      ByteBuffer piece = ByteBuffer.allocate(PIECE_BYTES);
      ByteBuffer zeros = ByteBuffer.allocate(PIECE_BYTES);
      for (long edge : List.of(0L, channel.size() - EDGE_BYTES)) {
        for (long at = edge; at < edge + EDGE_BYTES; at += piece.limit()) {
          piece.clear().limit((int) Math.min(PIECE_BYTES, edge + EDGE_BYTES - at));
          if (channel.read(piece, at) < 0) {
            throw new EOFException(device.path() + " is shorter than its reported size");
          }
          if (!piece.flip().equals(zeros.limit(piece.limit()))) {
            return false;
          }
        }
      }
      return true;
    }
  }

  /**
   * On a writable device: checked before, and as large as the device afterwards.
   *
   * @param failed whether its last mount had failed: it may not have been able to record that
   */
  void mount(HeldDevice device, String type, List<String> asked, boolean failed, Path at)
      throws IOException, InterruptedException {
    MountOptions options = MountOptions.of(type, asked, false);
    // xfs checks itself as it mounts.
    if (type.equals(Use.EXT4)) {
      check(device, failed ? "-fp" : "-p");
    }
    mounts.mount(device, type, options, at);
    if (!options.readOnly() && !growMounted(device, type, at)) {
      mounts.unmount(at);
      check(device, "-fp");
      programs.run("resize2fs", device.path().toString()).orThrow();
      mounts.mount(device, type, options, at);
    }
  }

  private void check(HeldDevice device, String how) throws IOException, InterruptedException {
    Programs.Result result = programs.run("e2fsck", how, device.path().toString());
    if (result.exit() >= LEAST_FAILURE) {
      throw refused(
          "the file system on " + device.path() + " was not mounted: " + result,
          "run e2fsck on it, through a PersistentVolume in Block mode: see \"Repair a file system\" in docs/use/use-volumes.md");
    }
  }

  /**
   * Without effect when it is as large as its device.
   *
   * @return false when this kernel does not let this process grow ext4 while it is mounted
   */
  boolean growMounted(HeldDevice device, String type, Path at)
      throws IOException, InterruptedException {
    Programs.Result result =
        type.equals(Use.XFS)
            ? programs.run("xfs_growfs", "-d", at.toString())
            : programs.run("resize2fs", device.path().toString());
    if (result.exit() != 0 && result.output().contains("Permission denied to resize")) {
      return false;
    }
    result.orThrow();
    return true;
  }

  private static CsiException refused(String text, String cure) {
    return new CsiException(Status.Code.FAILED_PRECONDITION, text, cure);
  }
}

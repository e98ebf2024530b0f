package io.kurve.csi.node;

import io.grpc.Status;
import io.kurve.blockdev.loop.HeldDevice;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.Volume;
import io.kurve.csi.call.CsiException;
import io.kurve.csi.call.Use;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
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

  /** Of e2fsck: 1 and 2 say that it has mended something. */
  private static final int LEAST_FAILURE = 4;

  /** Tells the MDS, under the attachment through which the device is used. */
  interface Journal {
    void record(Volume.Formatted fileSystem, boolean whole);
  }

  /**
   * @param wanted empty: whichever it has, else ext4
   */
  record Wish(String wanted, String mkfsOptions, boolean readOnly) {}

  /** Returns the type of the file system that is on the device now. */
  String ensure(HeldDevice device, Provisioned volume, Wish wish, Journal journal)
      throws IOException, InterruptedException {
    String name = volume.volume().name();
    Optional<Volume.Formatted> recorded = volume.volume().formatted();
    if (recorded.isPresent() && volume.fileSystemBegun()) {
      requireWanted(name, recorded.get(), wish);
      return make(device, name, recorded.get(), wish, journal);
    }
    Optional<Volume.Formatted> found = probe(device);
    if (recorded.isPresent()) {
      String type = recorded.get().fileSystem();
      requireWanted(name, recorded.get(), wish);
      if (found.filter(there -> there.fileSystem().equals(type)).isEmpty()) {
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
      return type;
    }
    if (found
        .filter(there -> List.of(Use.EXT4, Use.XFS).contains(there.fileSystem()))
        .isPresent()) {
      requireWanted(name, found.get(), wish);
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
        new Volume.Formatted(
            wish.wanted().isEmpty() ? Use.EXT4 : wish.wanted(), UUID.randomUUID().toString());
    return make(device, name, fresh, wish, journal);
  }

  private static void requireWanted(String volume, Volume.Formatted has, Wish wish) {
    if (!wish.wanted().isEmpty() && !wish.wanted().equals(has.fileSystem())) {
      throw refused(
          "volume %s has %s, not %s".formatted(volume, has.fileSystem(), wish.wanted()),
          "set fsType " + has.fileSystem() + " in its PersistentVolume");
    }
  }

  private String make(
      HeldDevice device, String volume, Volume.Formatted fileSystem, Wish wish, Journal journal)
      throws IOException, InterruptedException {
    if (wish.readOnly()) {
      throw refused(
          "volume " + volume + " is requested read-only but has no file system yet",
          "populate it through a writable PersistentVolume first");
    }
    // Also when it is on record: the MDS refuses if it has become whole since it was read.
    journal.record(fileSystem, false);
    List<String> command = new ArrayList<>();
    // Nothing is discarded or zeroed: what was never written reads as zeros.
    command.addAll(
        fileSystem.fileSystem().equals(Use.XFS)
            ? List.of(
                "mkfs.xfs", "-q", "-f", "-K", "-s", "size=4096", "-m", "uuid=" + fileSystem.uuid())
            : List.of(
                "mkfs.ext4",
                "-q",
                "-F",
                "-b",
                "4096",
                "-m",
                "0",
                "-U",
                fileSystem.uuid(),
                "-E",
                "nodiscard,lazy_itable_init=1,lazy_journal_init=1"));
    if (!wish.mkfsOptions().isEmpty()) {
      command.addAll(List.of(wish.mkfsOptions().split("\\s+")));
    }
    command.add(device.path().toString());
    programs.run(command).orThrow();
    programs.run("sync", "-d", device.path().toString()).orThrow();
    journal.record(fileSystem, true);
    LOG.info(
        "volume {} is formatted with {}, UUID {}",
        volume,
        fileSystem.fileSystem(),
        fileSystem.uuid());
    return fileSystem.fileSystem();
  }

  /** Empty also when it can't be read: nothing is formatted on this answer alone. */
  private Optional<Volume.Formatted> probe(HeldDevice device)
      throws IOException, InterruptedException {
    Map<String, String> tags = new TreeMap<>();
    programs
        .run("blkid", "-p", "-o", "export", "-s", "TYPE", "-s", "UUID", device.path().toString())
        .output()
        .lines()
        .map(line -> line.split("=", 2))
        .filter(parts -> parts.length == 2)
        .forEach(parts -> tags.put(parts[0], parts[1]));
    return Optional.ofNullable(tags.get("TYPE"))
        .map(type -> new Volume.Formatted(type, tags.getOrDefault("UUID", "none")));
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

  /** Checked before, and as large as its device afterwards, unless it is read only. */
  void mount(HeldDevice device, String type, List<String> asked, boolean readOnly, Path at)
      throws IOException, InterruptedException {
    List<String> options = new ArrayList<>(asked);
    options.add(readOnly || asked.contains("ro") ? "ro" : "rw");
    if (type.equals(Use.XFS)) {
      // A pod may still hold the dead mount of the attachment before. xfs checks itself as it
      // mounts.
      options.add("nouuid");
    } else if (!readOnly) {
      check(device, "-p");
    }
    try {
      mounts.mount(device, type, options, at);
    } catch (CsiException e) {
      throw readOnly
          ? refused(
              String.valueOf(e.getMessage()),
              "if its last writer died, its journal must be replayed: mount it writable once")
          : e;
    }
    if (!options.contains("ro") && !growMounted(device, type, at)) {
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
          "run e2fsck on it, through a PersistentVolume in Block mode");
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

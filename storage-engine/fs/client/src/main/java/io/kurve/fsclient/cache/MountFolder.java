package io.kurve.fsclient.cache;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.fsclient.MountSettings;
import io.kurve.fsprotocol.v1.Extent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A mount's place in the disk cache.
 *
 * <pre>
 * mounts/MOUNT/log.0, log.1          the write log
 * mounts/MOUNT/leases                empty; present once the kernel may have cached names
 * mounts/MOUNT/write/N               a pending slice
 * lost/MOUNT-inode-I/N, extents.txt  slices that could not be committed, and where they belong
 * lost/MOUNT-inode-I/wrapped-key     if the file system is encrypted
 * lost/MOUNT/                        the folder of a mount whose keys this host no longer gets
 * </pre>
 */
public record MountFolder(Path cache, String mountId) {
  static final String EXTENTS = "extents.txt";
  static final String SLICES = "write";

  private static final Logger LOG = LoggerFactory.getLogger(MountFolder.class);

  public MountFolder {
    if (!mountId.matches("\\w[\\w.-]{0,127}")) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "the mount id '" + mountId + "' cannot name a folder",
          "use up to 128 letters, digits, dots and dashes");
    }
  }

  public static Path mounts(Path cache) {
    return cache.resolve("mounts");
  }

  public static Path lost(Path cache) {
    return cache.resolve("lost");
  }

  public Path path() {
    return mounts(cache).resolve(mountId);
  }

  public Path leaseMarker() {
    return path().resolve("leases");
  }

  public Path slices() {
    return path().resolve(SLICES);
  }

  public Path slice(long number) {
    return slices().resolve(Long.toString(number));
  }

  /** Moves a slice to {@code lost/}, which needs next to no free space. */
  public void keepAsLost(LoggedSlice slice, MountSettings settings, String why) throws IOException {
    if (!Files.exists(slice(slice.number()))) {
      return;
    }
    Path target = Folders.create(lost(cache).resolve(lostName(slice)));
    // A predecessor has moved the slice, and ended before it could log that.
    if (Files.exists(target.resolve(Long.toString(slice.number())))) {
      return;
    }
    if (settings.wrappedKey().isPresent()) {
      new LostKey(mountId, settings.wrappedKey().get()).writeTo(target);
    }
    String lines = extents(slice, settings.fileSystem(), why);
    Files.writeString(
        target.resolve(EXTENTS), lines, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    // The write log, which also has the extents, is deleted next.
    Folders.sync(target.resolve(EXTENTS));
    Files.move(
        slice(slice.number()),
        target.resolve(Long.toString(slice.number())),
        StandardCopyOption.ATOMIC_MOVE);
    Folders.sync(target);
    LOG.error(
        "{} bytes written to inode {} of {} were not committed: {}. They are kept in {}",
        slice.length(),
        slice.origin().getInode(),
        settings.fileSystem(),
        why,
        target);
  }

  /** For an encrypted mount whose log this host cannot read, and will never get the key for. */
  public void keepAllAsLost(String fileSystem, String why) throws IOException {
    Path target = Folders.create(lost(cache)).resolve(mountId);
    Files.writeString(path().resolve(EXTENTS), reason(fileSystem, why));
    Files.move(path(), target, StandardCopyOption.ATOMIC_MOVE);
    Folders.sync(lost(cache));
    LOG.error(
        "Writes to {} were not committed: {}. They are kept in {}, which `kurve fs salvage` decrypts",
        fileSystem,
        why,
        target);
  }

  public boolean hasSlices() throws IOException {
    return Files.exists(slices()) && !Folders.list(slices()).isEmpty();
  }

  String lostName(LoggedSlice slice) {
    return mountId + "-inode-" + slice.origin().getInode();
  }

  /** The slice's lines in {@link #EXTENTS}. */
  static String extents(LoggedSlice slice, String fileSystem, String why) {
    StringBuilder lines = new StringBuilder(reason(fileSystem, why));
    for (Extent extent : slice.extents()) {
      lines.append(slice.number()).append(' ').append(extent.getSliceOffset()).append(' ');
      lines
          .append(extent.getLength())
          .append(' ')
          .append(slice.isAppend() ? "end" : Long.toString(extent.getFileOffset()))
          .append('\n');
    }
    return lines.toString();
  }

  private static String reason(String fileSystem, String why) {
    return "# " + fileSystem + ": " + why + "\n";
  }
}

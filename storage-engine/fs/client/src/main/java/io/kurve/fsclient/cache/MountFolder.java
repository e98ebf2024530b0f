package io.kurve.fsclient.cache;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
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
 * mounts/MOUNT/write/N               a pending slice
 * lost/MOUNT-inode-I/N, extents.txt  slices that could not be committed, and where they belong
 * </pre>
 */
public record MountFolder(Path cache, String mountId) {
  static final String EXTENTS = "extents.txt";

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

  public Path slices() {
    return path().resolve("write");
  }

  public Path slice(long number) {
    return slices().resolve(Long.toString(number));
  }

  /** Moves a slice to {@code lost/}, which needs next to no free space. */
  public void keepAsLost(LoggedSlice slice, String fileSystem, String why) throws IOException {
    if (!Files.exists(slice(slice.number()))) {
      return;
    }
    long inode = slice.origin().getInode();
    Path target = Folders.create(lost(cache).resolve(mountId + "-inode-" + inode));
    // A predecessor has moved the slice, and ended before it could log that.
    if (Files.exists(target.resolve(Long.toString(slice.number())))) {
      return;
    }
    StringBuilder lines = new StringBuilder("# " + fileSystem + ": " + why + "\n");
    for (Extent extent : slice.extents()) {
      lines.append(slice.number()).append(' ').append(extent.getSliceOffset()).append(' ');
      lines
          .append(extent.getLength())
          .append(' ')
          .append(slice.isAppend() ? "end" : Long.toString(extent.getFileOffset()))
          .append('\n');
    }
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
        inode,
        fileSystem,
        why,
        target);
  }
}

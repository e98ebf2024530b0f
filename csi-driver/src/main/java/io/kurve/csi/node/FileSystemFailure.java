package io.kurve.csi.node;

import io.kurve.csi.call.Use;
import io.kurve.linux.posix.MountTable.Mount;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Optional;

/**
 * Whether a mounted file system has failed, by what the kernel has in memory: a volume that stalls
 * holds nothing up.
 */
final class FileSystemFailure {

  private static final Path EXT4_STATE = Path.of("/sys/fs/ext4");

  private FileSystemFailure() {}

  /**
   * What has happened, such as "ext4 has become read-only".
   *
   * @param staged the staging mount: a pod's may be read-only by request
   */
  static Optional<String> of(Mount staged) throws IOException {
    try {
      return switch (staged.type()) {
        case Use.EXT4 -> ofExt4(staged);
        case Use.XFS -> ofXfs(staged);
        default -> Optional.empty();
      };
    } catch (NoSuchFileException unmountedMeanwhile) {
      return Optional.empty();
    }
  }

  private static Optional<String> ofExt4(Mount staged) throws IOException {
    List<String> state = staged.fileSystemOptions();
    if (state.contains("shutdown")) {
      return Optional.of("ext4 has shut down");
    }
    // Its count of errors may be old, and no check can reset it on a read-only device.
    if (staged.readOnly()) {
      return Optional.empty();
    }
    // Linux 6.15 and later say emergency_ro.
    if (state.contains("ro") || state.contains("emergency_ro")) {
      return Optional.of("ext4 has become read-only");
    }
    Path own = EXT4_STATE.resolve(Path.of(staged.source()).getFileName());
    return Files.readString(own.resolve("errors_count")).strip().equals("0")
        ? Optional.empty()
        : Optional.of("ext4 has found errors");
  }

  /** The mount table does not show a shutdown, but every stat fails. */
  private static Optional<String> ofXfs(Mount staged) throws IOException {
    try {
      Files.readAttributes(Path.of(staged.point()), BasicFileAttributes.class);
      return Optional.empty();
    } catch (NoSuchFileException e) {
      throw e;
    } catch (FileSystemException e) {
      return Optional.of("xfs has shut down (" + e.getReason() + ")");
    }
  }
}

package io.kurve.metastore.embedded;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Copies a store's files, also while another process works on them.
 *
 * <p>A log only grows, so what was copied of it is a beginning of it, and at worst ends in a torn
 * frame, as after a crash. Logs are deleted only after another snapshot has taken its place; a copy
 * that falls into that moment is made again.
 */
final class StoreCopy {
  private static final int TRIES = 10;

  private StoreCopy() {}

  /**
   * @param to an empty folder
   * @throws KurveException NOT_FOUND when there is no store
   */
  static void make(Path from, Path to) throws IOException {
    for (int tries = 1; tries <= TRIES; tries++) {
      if (isWhole(from, to)) {
        return;
      }
      for (Path file : StoreFiles.files(to)) {
        Files.delete(file);
      }
    }
    throw new KurveException(
        ErrorCode.UNAVAILABLE, from + " changes faster than it can be copied", "try again");
  }

  private static boolean isWhole(Path from, Path to) throws IOException {
    Optional<Object> before = snapshot(from);
    List<Path> files = Files.isDirectory(from) ? StoreFiles.files(from) : List.of();
    if (files.isEmpty()) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          from + " has no metadata store",
          "pass the MDS's directory as --data-dir");
    }
    try {
      for (Path file : files) {
        Path _ = Files.copy(file, to.resolve(file.getFileName()));
      }
    } catch (NoSuchFileException replaced) {
      return false;
    }
    return before.equals(snapshot(from));
  }

  /** Another one for each snapshot: none is written in the place of another. */
  private static Optional<Object> snapshot(Path directory) throws IOException {
    Path file = directory.resolve(StoreFiles.SNAPSHOT);
    try {
      return Optional.of(Files.getAttribute(file, "unix:ino"));
    } catch (NoSuchFileException none) {
      return Optional.empty();
    }
  }
}

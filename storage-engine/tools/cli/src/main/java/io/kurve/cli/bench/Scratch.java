package io.kurve.cli.bench;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import org.jspecify.annotations.Nullable;

/** A benchmark's temporary directory. */
final class Scratch {
  private Scratch() {}

  /** Creates the directory in {@code folder}; the clean-up removes it with all its contents. */
  static Path create(Path folder, CleanUp cleanUp) throws IOException {
    Path scratch = Files.createTempDirectory(folder, "kurve-bench-");
    cleanUp.add("removing " + scratch, () -> remove(scratch));
    return scratch;
  }

  private static void remove(Path scratch) throws IOException {
    Files.walkFileTree(
        scratch,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            Files.delete(file);
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult postVisitDirectory(Path directory, @Nullable IOException failure)
              throws IOException {
            if (failure != null) {
              throw failure;
            }
            Files.delete(directory);
            return FileVisitResult.CONTINUE;
          }
        });
  }
}

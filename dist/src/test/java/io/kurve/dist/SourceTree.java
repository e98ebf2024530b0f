package io.kurve.dist;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** Finds the modules of the checkout in which the tests run. */
public final class SourceTree {
  private static final Pattern MODULE = Pattern.compile("<module>([^<]+)</module>");

  private SourceTree() {}

  static List<Path> modules() {
    Path root = Path.of("..").toAbsolutePath().normalize();
    try {
      return MODULE
          .matcher(Files.readString(root.resolve("pom.xml")))
          .results()
          .map(found -> root.resolve(found.group(1)))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the module that has the package {@code io.kurve.NAME}. */
  public static Path moduleOf(String name) {
    return modules().stream()
        .filter(module -> Files.isDirectory(module.resolve("src/main/java/io/kurve", name)))
        .findFirst()
        .orElseThrow(() -> new AssertionError("no module has the package io.kurve." + name));
  }

  /** The inverse of {@link #moduleOf}. */
  static String packageOf(Path module) throws IOException {
    try (var packages = Files.list(module.resolve("src/main/java/io/kurve"))) {
      return packages.findFirst().orElseThrow().getFileName().toString();
    }
  }
}

package io.kurve.dist.process;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * Seeded paths of a few names. Most lead through existing folders and links, and many repeat a
 * recent path, because a cache is stale only where both hosts have just been.
 *
 * <p>No path leaves its root: a link points only downwards, and ".." only follows a name.
 */
final class RandomPaths {
  private static final List<String> NAMES = List.of("a", "b", "c", "d");
  private static final int MAX_DEPTH = 3;
  private static final int MAX_RECENT = 8;

  private final Random random;
  private final Path root;
  private final List<String> recent = new ArrayList<>();

  /**
   * @param root of the local copy of the tree
   */
  RandomPaths(Random random, Path root) {
    this.random = random;
    this.root = root;
  }

  String fromRoot() {
    if (!recent.isEmpty() && random.nextInt(3) == 0) {
      return recent.get(random.nextInt(recent.size()));
    }
    String path = below(root);
    recent.add(path);
    if (recent.size() > MAX_RECENT) {
      recent.removeFirst();
    }
    return switch (random.nextInt(30)) {
      case 0 -> path + "/";
      case 1 -> path + "/../" + name();
      default -> path;
    };
  }

  String below(Path folder) {
    Path path = Path.of(name());
    while (path.getNameCount() < MAX_DEPTH
        && random.nextInt(100) < (Files.isDirectory(folder.resolve(path)) ? 70 : 3)) {
      path = path.resolve(name());
    }
    return path.toString();
  }

  String linkTarget() {
    return random.nextInt(4) == 0 ? name() + "/" + name() : name();
  }

  private String name() {
    return NAMES.get(random.nextInt(NAMES.size()));
  }
}

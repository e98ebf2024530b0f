package io.kurve.diskagent;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A node's folders, as a container reaches them through the node's first process. */
record NodeRoot(Path proc) {
  private static final int MAX_LINKS = 40;

  /**
   * Follows links as the node would. The kernel would resolve an absolute one in this container.
   */
  Path realPath(String path) throws IOException {
    List<Path> remaining = names(Path.of(path));
    Path real = Path.of("/");
    int links = 0;
    while (!remaining.isEmpty()) {
      Path next = real.resolve(remaining.removeFirst()).normalize();
      if (!Files.isSymbolicLink(onNode(next))) {
        real = next;
      } else if (++links > MAX_LINKS) {
        throw new IOException(path + " leads through too many links");
      } else {
        remaining.addAll(0, names(real.resolve(Files.readSymbolicLink(onNode(next)))));
        real = Path.of("/");
      }
    }
    return real;
  }

  private static List<Path> names(Path path) {
    List<Path> names = new ArrayList<>();
    path.forEach(names::add);
    return names;
  }

  /** The dot keeps the node's root from looking like a link. */
  Path onNode(Path absolute) {
    return proc.resolve("1/root/." + absolute);
  }
}

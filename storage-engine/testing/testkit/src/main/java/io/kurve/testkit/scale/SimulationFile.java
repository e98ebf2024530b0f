package io.kurve.testkit.scale;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Set;
import java.util.TreeSet;

/**
 * The files through which the programs of a simulated cluster talk (ADR 228). Each file is a set of
 * lines, and has one writer.
 */
public enum SimulationFile {
  /** From the scenario: the names of the nodes and KurveDisks that are down. */
  DOWN("down"),
  /** From the nodes: {@code POD-UID STORE DISK NODE ADDRESS} for each running chunkserver. */
  CHUNKSERVERS("chunkservers"),
  /** From the nodes: the names of those whose volume host runs. */
  VOLUME_HOSTS("volume-hosts"),
  /** From the disks: the UIDs of the chunkserver pods that have caught up. */
  CAUGHT_UP("caught-up");

  private final String fileName;

  SimulationFile(String fileName) {
    this.fileName = fileName;
  }

  /** Empty until the first write. */
  public Set<String> read(Path folder) {
    Path file = folder.resolve(fileName);
    try {
      return Files.exists(file) ? Set.copyOf(Files.readAllLines(file)) : Set.of();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Replaces the file atomically, if the lines have changed. */
  public void write(Path folder, Set<String> lines) {
    if (read(folder).equals(lines)) {
      return;
    }
    try {
      Path next = Files.write(folder.resolve(fileName + ".new"), new TreeSet<>(lines));
      Path _ = Files.move(next, folder.resolve(fileName), StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

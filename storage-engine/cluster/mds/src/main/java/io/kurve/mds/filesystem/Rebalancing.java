package io.kurve.mds.filesystem;

import io.kurve.core.metadata.SharedFileSystem.Report;
import io.kurve.core.time.EventLoop;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Evens out the numbers of file systems, which a metaserver's restart leaves uneven. A move is a
 * failover, so mounts wait for a few seconds. One file system moves at a time.
 */
final class Rebalancing {
  /** How long the same metaservers must have been available, so a rolling restart ends first. */
  private static final Duration STEADY = Duration.ofMinutes(1);

  private final Assignments assignments;
  private final EventLoop loop;
  private Set<String> available = Set.of();
  private long steadySinceNanos;
  private Optional<Long> lastMoved = Optional.empty();

  Rebalancing(Assignments assignments, EventLoop loop) {
    this.assignments = assignments;
    this.loop = loop;
  }

  /**
   * Returns the file system to take from its metaserver now.
   *
   * @param load the number of file systems of each available metaserver
   */
  Optional<FileSystemRecord> next(Collection<FileSystemRecord> all, Map<String, Integer> load) {
    if (!available.equals(load.keySet())) {
      available = Set.copyOf(load.keySet());
      steadySinceNanos = loop.nanoTime();
      lastMoved = Optional.empty();
    }
    if (loop.nanoTime() - steadySinceNanos < STEADY.toNanos()
        || all.stream().anyMatch(this::isInTransit)) {
      return Optional.empty();
    }
    // The fewest mounts notice the move.
    Optional<FileSystemRecord> chosen =
        all.stream()
            .filter(one -> one.phase() instanceof Phase.Ready)
            .filter(one -> hasBetterPlace(one, load) && isHealthy(one))
            .min(
                Comparator.comparingInt(
                    one -> assignments.report(one).orElseThrow().sessions().size()));
    lastMoved = chosen.map(FileSystemRecord::id);
    return chosen;
  }

  /** A metaserver that cannot serve what it was given gets nothing more. */
  private boolean isInTransit(FileSystemRecord fileSystem) {
    return fileSystem.needsMetaserver()
        && (assignments.holder(fileSystem).isEmpty()
            || (lastMoved.equals(Optional.of(fileSystem.id())) && !isHealthy(fileSystem)));
  }

  private boolean isHealthy(FileSystemRecord fileSystem) {
    return assignments
        .report(fileSystem)
        .filter(Report::serving)
        .filter(report -> report.problem().isEmpty())
        .isPresent();
  }

  private boolean hasBetterPlace(FileSystemRecord fileSystem, Map<String, Integer> load) {
    int here = assignments.holder(fileSystem).map(one -> load.get(one.host())).orElse(0);
    return load.entrySet().stream()
        .anyMatch(other ->
            other.getValue() + 1 < here
                && assignments.metaservers().supports(other.getKey(), fileSystem.format()));
  }
}

package io.kurve.mds.filesystem;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.SharedFileSystem.Report;
import io.kurve.core.metadata.SharedFileSystem.Session;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Refuses one request while its file system is mounted, and keeps new mounts out until {@link
 * #end}.
 */
final class MountCheck {
  private final Assignments assignments;
  private final String otherwise;

  /** Each metaserver's count when this request first saw it. */
  private final Map<String, Long> heartbeatsBefore = new TreeMap<>();

  private final Set<Long> paused = new TreeSet<>();

  /**
   * @param otherwise ends the remedy when no metaserver can tell
   */
  MountCheck(Assignments assignments, String otherwise) {
    this.assignments = assignments;
    this.otherwise = otherwise;
  }

  /**
   * Trusts only a report that was made after the request arrived: that of the second heartbeat
   * since. An older one could miss a new mount, or show one that has just ended.
   */
  void refuseMounted(FileSystemRecord record) {
    Optional<Report> latest = assignments.report(record).filter(Report::serving);
    // A request that will be refused must not hold up mounts, or a salvage between its sessions.
    if (latest.filter(one -> liveHosts(one).isEmpty()).isPresent() && paused.add(record.id())) {
      assignments.mountPauses().begin(record.id());
    }
    boolean fresh =
        assignments
            .heard(record)
            .filter(known -> {
              String name = known.last().metaserver().name();
              heartbeatsBefore.putIfAbsent(name, known.count());
              return known.count() >= heartbeatsBefore.getOrDefault(name, 0L) + 2;
            })
            .isPresent();
    Report report = latest.filter(_ -> fresh).orElseThrow(() -> mayBeMounted(record));
    List<String> hosts = liveHosts(report);
    if (!hosts.isEmpty()) {
      throw new KurveException(
          ErrorCode.IN_USE,
          "file system " + record.name() + " is mounted on " + String.join(", ", hosts),
          "unmount it first; if the host is dead, run `kurve fs evict %s --host %s`"
              .formatted(record.name(), hosts.getFirst()));
    }
    long pause = assignments.mountPauses().number(record.id());
    if (report.mountPause().orElse(pause) != pause) {
      throw mayBeMounted(record);
    }
  }

  private static List<String> liveHosts(Report report) {
    return report.sessions().stream()
        .filter(Session::isLive)
        .map(Session::host)
        .distinct()
        .toList();
  }

  /** When the request has been committed or has failed. */
  void end() {
    paused.forEach(assignments.mountPauses()::end);
  }

  /** Mounts wait out every other failure, such as a missing key, and continue afterwards. */
  boolean isDamaged(FileSystemRecord record) {
    return assignments.report(record).filter(Report::damaged).isPresent();
  }

  /** UNAVAILABLE, which is retried, only while a report can be expected soon. */
  private KurveException mayBeMounted(FileSystemRecord record) {
    boolean broken =
        assignments
            .report(record)
            .filter(one -> !one.serving())
            .flatMap(Report::problem)
            .isPresent();
    boolean abandoned =
        assignments.isUnserved(record) && assignments.metaservers().available().isEmpty();
    return new KurveException(
        broken || abandoned ? ErrorCode.IN_USE : ErrorCode.UNAVAILABLE,
        "file system " + record.name() + " may be mounted: no metaserver serves it and can tell",
        Creations.CHECK_METASERVERS + "; " + otherwise);
  }
}

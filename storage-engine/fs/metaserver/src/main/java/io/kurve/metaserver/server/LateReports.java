package io.kurve.metaserver.server;

import io.kurve.core.metadata.MetaserverRegistry.AssignmentId;
import io.kurve.core.metadata.SharedFileSystem.Report;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Stands in for the reports that miss a heartbeat. A short delay is no problem: the MDS would take
 * the file system for broken, and refuse to delete it instead of waiting for the next report.
 */
final class LateReports {
  private static final Duration TOLERATED = Duration.ofSeconds(10);

  private final Map<AssignmentId, Long> lateSinceNanos = new HashMap<>();

  Map<AssignmentId, Report> settle(
      Map<AssignmentId, CompletableFuture<Report>> asked, long nowNanos) {
    lateSinceNanos.keySet().retainAll(asked.keySet());
    Map<AssignmentId, Report> reports = new HashMap<>();
    asked.forEach((id, report) -> {
      if (report.isDone()) {
        lateSinceNanos.remove(id);
        reports.put(id, report.join());
      } else {
        reports.put(id, late(nowNanos - lateSinceNanos.computeIfAbsent(id, _ -> nowNanos)));
      }
    });
    return reports;
  }

  private static Report late(long nanos) {
    return Report.notServing(
        nanos < TOLERATED.toNanos()
            ? Optional.empty()
            : Optional.of("its metadata volume answers slowly or not at all"));
  }
}

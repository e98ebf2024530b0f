package io.kurve.metaserver.server;

import io.kurve.core.metadata.MetaserverRegistry.AssignmentId;
import io.kurve.core.metadata.SharedFileSystem.Report;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;

/**
 * Stands in for the reports that miss a heartbeat. A short delay is no problem: the MDS would take
 * the file system for broken, and refuse to delete it instead of waiting for the next report.
 */
final class LateReports {
  private static final Duration TOLERATED = Duration.ofSeconds(10);

  /** A stalled file system must not delay a heartbeat until the MDS takes all others away. */
  private static final Duration MAX_WAIT = Duration.ofSeconds(1);

  private final LongSupplier nanoTime;
  private final BiConsumer<CompletionStage<?>, Duration> awaitEnd;
  private final Map<AssignmentId, Long> lateSinceNanos = new HashMap<>();

  LateReports(LongSupplier nanoTime, BiConsumer<CompletionStage<?>, Duration> awaitEnd) {
    this.nanoTime = nanoTime;
    this.awaitEnd = awaitEnd;
  }

  /** Waits for the reports, and replaces those that are late. */
  Map<AssignmentId, Report> settle(Map<AssignmentId, CompletableFuture<Report>> asked) {
    // A report can stall for days, and each heartbeat's allOf would stay attached to it.
    long endNanos = nanoTime.getAsLong() + MAX_WAIT.toNanos();
    for (CompletableFuture<Report> report : asked.values()) {
      awaitEnd.accept(report, Duration.ofNanos(Math.max(0, endNanos - nanoTime.getAsLong())));
    }
    long nowNanos = nanoTime.getAsLong();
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

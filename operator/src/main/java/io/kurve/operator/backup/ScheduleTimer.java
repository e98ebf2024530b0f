package io.kurve.operator.backup;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.batch.v1.CronJob;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.kurve.operator.api.KurveSchedule;
import io.kurve.operator.cluster.ClusterAccess;
import io.kurve.operator.kubernetes.JobManifests.Command;
import io.kurve.operator.kubernetes.Owned;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A schedule's CronJob. Kubernetes evaluates the cron expression; the creation of each Job starts a
 * run, and the Job itself copies the metadata.
 */
final class ScheduleTimer {
  private static final String TASK = "kurve.io/task";
  private static final String COPY = "copy-metadata";
  private static final String START = "start-run";

  private final KurveSchedule schedule;
  private final ClusterAccess cluster;
  private final Jobs jobs;

  ScheduleTimer(KurveSchedule schedule, ClusterAccess cluster, Jobs jobs) {
    this.schedule = schedule;
    this.cluster = cluster;
    this.jobs = jobs;
  }

  void apply(Optional<Command> export) {
    ObjectNode timer =
        cluster
            .jobs()
            .timer(
                "schedule-" + Owned.name(schedule),
                schedule.getSpec(),
                export,
                Map.of(
                    Ownership.SCHEDULE_UID,
                    schedule.getMetadata().getUid(),
                    TASK,
                    export.isPresent() ? COPY : START));
    cluster.owned().apply(CronJob.class, Ownership.give(timer, schedule));
  }

  Optional<Instant> newestRun() {
    return started(List.of(COPY, START)).map(Jobs::created).max(Comparator.naturalOrder());
  }

  void showMetadataCopies(ScheduleReport report) {
    List<Job> ended =
        started(List.of(COPY))
            .filter(Jobs::hasEnded)
            .sorted(Comparator.comparing(Jobs::created))
            .toList();
    ended.stream()
        .filter(Jobs::hasSucceeded)
        .forEach(job -> report.lastMetadataCopy = job.getStatus().getCompletionTime());
    if (schedule.getSpec().backups() == null) {
      report.metadataProblem = null;
    } else if (!ended.isEmpty()) {
      report.metadataProblem =
          Jobs.hasSucceeded(ended.getLast()) ? null : jobs.failure(ended.getLast());
    }
  }

  private Stream<Job> started(List<String> tasks) {
    return Ownership.jobsOf(schedule, cluster)
        .filter(job -> tasks.contains(Owned.label(job, TASK)));
  }
}

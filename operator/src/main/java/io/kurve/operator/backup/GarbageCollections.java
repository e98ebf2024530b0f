package io.kurve.operator.backup;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.kurve.operator.api.KurveSchedule;
import io.kurve.operator.api.Reason;
import io.kurve.operator.cluster.ClusterAccess;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.reconcile.OperatorContext;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The daily Job that collects the garbage of a whole object store, which the prune of one claim
 * leaves behind (ADR 226). The schedules of a store share the Job. Kubernetes deletes the Job a day
 * after its end, and the next pass creates it again if backups go on.
 */
record GarbageCollections(OperatorContext context, Jobs jobs) {
  private static final Duration INTERVAL = Duration.ofDays(1);

  /** A collection that hangs, as on a dead share, must end so that the next one can start. */
  private static final Duration MAX_DURATION = Duration.ofHours(12);

  /**
   * @param commands for the store that the schedule writes to
   */
  void reconcile(KurveSchedule schedule, ClusterAccess cluster, Commands commands) {
    KurveSchedule.Backups backups = schedule.getSpec().backups();
    // With an older image, each prune collects the whole store.
    if (backups == null || !isCollecting(schedule) || !cluster.supportsBatches()) {
      return;
    }
    String store = backups.objectStore();
    String name = "collect-" + Owned.digest(schedule.getSpec().cluster() + "/" + store);
    Optional<Job> job = cluster.owned().named(Job.class, name);
    if (job.isEmpty()) {
      ObjectNode manifest = cluster.jobs().job(commands.collectGarbage());
      manifest.withObject("/metadata").put("name", name);
      manifest
          .withObject("/spec")
          .put("activeDeadlineSeconds", MAX_DURATION.toSeconds())
          .put("ttlSecondsAfterFinished", INTERVAL.toSeconds());
      cluster.owned().apply(Job.class, Ownership.setOwner(manifest, schedule));
    } else if (Jobs.hasEnded(job.get()) && !Jobs.hasSucceeded(job.get())) {
      context
          .statuses()
          .tellOnce(
              schedule,
              Reason.RetentionFailed,
              "the garbage of object store %s was not collected: %s; to retry before tomorrow, delete Job %s"
                  .formatted(store, jobs.failure(job.get()), name),
              Owned.digest(job.get().getMetadata().getUid() + schedule.getMetadata().getUid()));
    }
  }

  /**
   * Only a site that has lately backed up a claim deletes anything. A standby site may have a copy
   * of the first site's schedule, or its own from before a failover. Users also suspend a schedule
   * to protect a restore that cannot write leases.
   */
  private boolean isCollecting(KurveSchedule schedule) {
    Instant dayAgo = context.clock().instant().minus(INTERVAL);
    return !schedule.getSpec().suspend()
        && Jobs.created(schedule).isBefore(dayAgo)
        && Stream.ofNullable(schedule.getStatus())
            .flatMap(status -> status.claims().stream())
            .flatMap(claim -> claim.timeOfLastBackup().stream())
            .anyMatch(dayAgo::isBefore);
  }
}

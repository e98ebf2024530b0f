package io.kurve.operator.backup;

import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.BackupDates;
import io.kurve.operator.api.KurveSchedule;
import io.kurve.operator.api.Reason;
import io.kurve.operator.cluster.ClusterAccess;
import io.kurve.operator.cluster.Clusters;
import io.kurve.operator.kubernetes.OptionalKinds;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodLogs;
import io.kurve.operator.reconcile.OperatorContext;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One pass over all KurveSchedules. A pass waits for nothing, and keeps its state in the status.
 *
 * <pre>
 *   CronJob ─> a new Job starts a run ─> snapshots ─> backup Jobs ─> retention of snapshots
 * </pre>
 */
public final class Schedules {
  private static final Logger LOG = LoggerFactory.getLogger(Schedules.class);

  private final OperatorContext context;
  private final Clusters clusters;
  private final Jobs jobs;
  private final SelectionChecks selections;
  private final GarbageCollections collections;

  public Schedules(OperatorContext context, Clusters clusters, PodLogs logs) {
    this.context = context;
    this.clusters = clusters;
    this.jobs = new Jobs(context.client(), logs);
    this.selections = new SelectionChecks(context);
    this.collections = new GarbageCollections(context, jobs);
  }

  /** Does nothing while the definition is missing. */
  public void reconcile() {
    for (KurveSchedule schedule :
        OptionalKinds.list(context.client().resources(KurveSchedule.class)).orElse(List.of())) {
      try {
        if (!schedule.isMarkedForDeletion()) {
          reconcile(schedule);
        }
      } catch (KubernetesClientException e) {
        LOG.warn("the pass over schedule {} failed and will be retried", Owned.name(schedule), e);
      }
    }
  }

  private void reconcile(KurveSchedule schedule) {
    ScheduleReport report = new ScheduleReport(context, schedule);
    String name = schedule.getSpec().cluster();
    try (ClusterAccess cluster = clusters.access(name).orElse(null)) {
      if (cluster == null || cluster.isBeingDeleted()) {
        report.obstruct(
            Reason.NoSuchCluster,
            "KurveCluster "
                + name
                + " does not exist or is being deleted — see `kubectl get kurveclusters`");
      } else {
        reconcile(schedule, cluster, report);
      }
    }
    report.write();
  }

  private void reconcile(KurveSchedule schedule, ClusterAccess cluster, ScheduleReport report) {
    KurveSchedule.Backups wanted = schedule.getSpec().backups();
    int keep = wanted == null ? 0 : wanted.keep();
    Optional<Commands> commands =
        Optional.ofNullable(wanted).flatMap(backups -> commands(backups, cluster, report));
    ScheduleTimer timer = new ScheduleTimer(schedule, cluster, jobs);
    ScheduledSnapshots snapshots =
        new ScheduledSnapshots(context.client(), schedule, cluster, report);
    ScheduledBackups backups = new ScheduledBackups(schedule, cluster, report, jobs);

    unlessRefused(
        report,
        () -> timer.apply(commands.map(usable -> usable.exportMetadata(cluster.id(), keep))));
    timer.showMetadataCopies(report);
    commands.ifPresent(
        usable -> unlessRefused(report, () -> collections.reconcile(schedule, cluster, usable)));
    backups.recordOutcomes();
    Optional<Instant> run = timer.newestRun().filter(report.lastRun.orElse(Instant.MIN)::isBefore);
    if (run.isPresent() && !snapshots.isRunSyncing()) {
      ClaimSelection.startRun(
          context.client(), schedule.getSpec(), cluster.id(), commands.isPresent(), report);
      report.lastRun = run;
    }
    report
        .lastRun
        .filter(last -> BackupDates.isInFuture(last, context.clock().instant()))
        .ifPresent(last ->
            report.obstruct(
                Reason.BackupFailed,
                "the last run is dated %s, which is in the future, and no run starts before then — correct the clocks, then delete the schedule and create it again"
                    .formatted(last)));
    report.selectionProblem = selections.problemOf(schedule.getSpec(), report.lastRun);
    snapshots.takeDue();
    if (wanted == null) {
      report.claims.stream()
          .filter(ClaimProgress::awaitsBackup)
          .forEach(claim -> claim.finishWithSnapshot(report.now()));
    }
    // For the backups that an earlier pass has chosen and stored.
    commands.ifPresent(
        usable -> unlessRefused(report, () -> backups.createJobs(context.client(), usable, keep)));
    commands.ifPresent(_ -> backups.chooseNext());
    List<ClaimProgress> changed = report.claims.stream().filter(report::hasNews).toList();
    report.write();
    backups.deleteSpentJobs();
    changed.forEach(snapshots::expire);
  }

  /** Without a usable bucket, the schedule still takes snapshots. */
  private static Optional<Commands> commands(
      KurveSchedule.Backups wanted, ClusterAccess cluster, ScheduleReport report) {
    try {
      return Optional.of(
          Commands.of(
              cluster, cluster.backupStore(wanted.objectStore()), wanted.encryptionKeySecret()));
    } catch (KurveException e) {
      report.obstruct(Reason.ObjectStoreUnusable, e.oneLine());
      return Optional.empty();
    }
  }

  private static void unlessRefused(ScheduleReport report, Runnable request) {
    try {
      request.run();
    } catch (KubernetesClientException e) {
      report.obstruct(
          Reason.Refused,
          "Kubernetes refused a request: "
              + Refusals.textOf(e)
              + " — fix the schedule, or roles.backup of the cluster");
    }
  }
}

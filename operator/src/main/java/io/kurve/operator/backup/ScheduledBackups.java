package io.kurve.operator.backup;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.core.metadata.BackupLabelKeys;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.operator.api.KurveSchedule;
import io.kurve.operator.api.KurveSchedule.ClaimState;
import io.kurve.operator.api.Reason;
import io.kurve.operator.cluster.ClusterAccess;
import io.kurve.operator.kubernetes.JobManifests;
import io.kurve.operator.kubernetes.Owned;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Runs a Job for each backup of a schedule. A Job is created only after the status names its
 * snapshot, and deleted only after the status has its outcome, so the operator can die at any step.
 */
final class ScheduledBackups {
  private static final int MOST_AT_ONCE = 4;
  private static final String PREFIX = "backup-";

  private final KurveSchedule schedule;
  private final ClusterAccess cluster;
  private final ScheduleReport report;
  private final Jobs jobs;

  ScheduledBackups(
      KurveSchedule schedule, ClusterAccess cluster, ScheduleReport report, Jobs jobs) {
    this.schedule = schedule;
    this.cluster = cluster;
    this.report = report;
    this.jobs = jobs;
  }

  void recordOutcomes() {
    for (ClaimProgress claim : running()) {
      String snapshot = claim.runningBackup().orElseThrow();
      Optional<Job> job = jobOf(claim);
      if (job.isEmpty() && report.objectOf(claim).isEmpty()) {
        fail(claim, "backup " + snapshot + " was not started, because the claim is deleted");
      }
      claim.transfer = job.filter(found -> !Jobs.hasEnded(found)).flatMap(jobs::progress);
      job.filter(Jobs::hasEnded).ifPresent(ended -> recordOutcome(claim, snapshot, ended));
    }
  }

  private void recordOutcome(ClaimProgress claim, String snapshot, Job job) {
    jobs.logRetry(job);
    jobs.warnings(job).forEach(warning -> report.note(claim, Reason.BackupWarning, warning));
    boolean usable = Jobs.hasSucceeded(job) || jobs.hasReachedLastCommand(job);
    boolean checked = Jobs.hasCheck(job) && (usable || jobs.hasReachedCheck(job));
    if (checked) {
      claim.recordVerification(report.now(), usable);
    }
    if (!usable) {
      fail(
          claim,
          "backup %s failed%s: %s"
              .formatted(snapshot, checked ? " its verification" : "", jobs.failure(job)));
      return;
    }
    claim.backupSucceeded(report.now());
    report.note(
        claim,
        Reason.BackedUp,
        "backup " + snapshot + " is complete" + (checked ? " and verified" : ""));
    if (!Jobs.hasSucceeded(job)) {
      String message = "old backups were not deleted: " + jobs.failure(job);
      claim.recordFailure(report.now(), message);
      report.note(claim, Reason.RetentionFailed, message);
    }
  }

  private void fail(ClaimProgress claim, String message) {
    claim.backupFailed(report.now(), message);
    report.note(claim, Reason.BackupFailed, message);
  }

  /** The claim with the oldest backup goes first, so that none is left out run after run. */
  void chooseNext() {
    report.claims.stream()
        .filter(claim -> claim.is(ClaimState.BackupDue) && claim.runningBackup().isEmpty())
        .sorted(Comparator.comparing(ClaimProgress::lastBackupTime))
        .limit(Math.max(0, MOST_AT_ONCE - running().size()))
        .toList()
        .forEach(ClaimProgress::startBackup);
  }

  void createJobs(KubernetesClient client, Commands commands, int keep) {
    String name = Owned.name(schedule);
    for (ClaimProgress claim : running()) {
      if (jobOf(claim).isPresent()) {
        continue;
      }
      String snapshot = claim.runningBackup().orElseThrow();
      report
          .objectOf(claim)
          .ifPresent(object -> {
            JobManifests.Command create = commands.create(kindOf(claim), snapshot, name, object);
            if (claim.group.isPresent()) {
              create =
                  create.with(
                      Commands.label(
                          BackupLabelKeys.GROUP_SIZE, String.valueOf(claim.group.get().size())));
            }
            Optional<String> sharing =
                claim
                    .handle
                    .filter(FileSystemHandle.class::isInstance)
                    .flatMap(handle -> SharedClaims.label(client, handle, object));
            if (sharing.isPresent()) {
              create = create.with(Commands.label(BackupLabelKeys.SHARED_WITH, sharing.get()));
            }
            ObjectNode job =
                cluster
                    .jobs()
                    .sequence(
                        claim.needsFullBackup() ? create.with("--full") : create,
                        verification(claim, commands),
                        commands.prune(
                            kindOf(claim), snapshot, name, object, claim.backupsToKeep(keep)));
            job.withObject("/metadata").put("name", jobName(claim));
            job.withObject("/metadata/annotations").put(BackupLabelKeys.CLAIM, claim.title());
            cluster.owned().apply(Job.class, Ownership.give(job, schedule));
          });
    }
  }

  private Optional<JobManifests.Command> verification(ClaimProgress claim, Commands commands) {
    return Optional.ofNullable(schedule.getSpec().backups())
        .filter(wanted -> claim.isVerificationDue(wanted, Instant.parse(report.now())))
        .flatMap(_ -> claim.runningBackup())
        .map(snapshot -> commands.verify(kindOf(claim), snapshot));
  }

  private static BackupKind kindOf(ClaimProgress claim) {
    return BackupKind.of(claim.handle.orElseThrow());
  }

  void deleteSpentJobs() {
    List<String> wanted = running().stream().map(this::jobName).toList();
    Ownership.jobsOf(schedule, cluster)
        .filter(job -> job.getMetadata().getAnnotations().containsKey(BackupLabelKeys.CLAIM))
        .filter(job -> !wanted.contains(Owned.name(job)))
        .toList()
        .forEach(cluster.owned()::delete);
  }

  private List<ClaimProgress> running() {
    return report.claims.stream().filter(claim -> claim.runningBackup().isPresent()).toList();
  }

  private Optional<Job> jobOf(ClaimProgress claim) {
    return cluster.owned().named(Job.class, jobName(claim));
  }

  private String jobName(ClaimProgress claim) {
    return PREFIX
        + Owned.digest(
            schedule.getMetadata().getUid() + claim.title() + claim.runningBackup().orElseThrow());
  }
}

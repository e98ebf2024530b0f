package io.kurve.operator.backup;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.core.metadata.BackupLabelKeys;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.operator.api.KurveSchedule;
import io.kurve.operator.api.KurveSchedule.ClaimState;
import io.kurve.operator.api.Reason;
import io.kurve.operator.cluster.ClusterAccess;
import io.kurve.operator.kubernetes.JobManifests;
import io.kurve.operator.kubernetes.JobManifests.Command;
import io.kurve.operator.kubernetes.JobManifests.Task;
import io.kurve.operator.kubernetes.Owned;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * Runs the Jobs of a schedule's backups. A Job is created only after the status names its
 * snapshots, and deleted only after the status has its outcomes, so the operator can die at any
 * step.
 *
 * <p>An incremental backup is first tried in a {@link Batch}. Every other backup, and every backup
 * that its batch has given up, gets a Job of its own (ADR 225).
 */
final class ScheduledBackups {
  private static final int MOST_AT_ONCE = 4;

  /** With two, a batch that waits for a stalled claim does not hold up the next run. */
  private static final int MAX_BATCHES = 2;

  /** How long after a run's start its batch waits for the snapshots that are still syncing. */
  private static final Duration MAX_WAIT_FOR_SNAPSHOTS = Duration.ofSeconds(30);

  private static final String PREFIX = "backup-";

  private final KurveSchedule schedule;
  private final ClusterAccess cluster;
  private final ScheduleReport report;
  private final Jobs jobs;
  private final List<BatchJob> batches;

  ScheduledBackups(
      KurveSchedule schedule, ClusterAccess cluster, ScheduleReport report, Jobs jobs) {
    this.schedule = schedule;
    this.cluster = cluster;
    this.report = report;
    this.jobs = jobs;
    this.batches =
        BatchJob.among(Ownership.jobsOf(schedule, cluster), jobs, now(), cluster.owned()::delete);
  }

  void recordOutcomes() {
    for (ClaimProgress claim : running()) {
      String snapshot = claim.runningBackup().orElseThrow();
      Optional<Job> job = jobOf(claim);
      Optional<BatchJob> batch = batchOf(claim);
      Batch.TaskState state =
          batch.map(found -> found.stateOf(jobName(claim))).orElse(Batch.TaskState.GIVEN_UP);
      if (state == Batch.TaskState.DONE) {
        warn(claim, batch.orElseThrow().result(jobName(claim)).orElseThrow().warnings());
        succeed(claim, snapshot, false);
      } else if (batch.isEmpty() && job.isEmpty() && report.objectOf(claim).isEmpty()) {
        fail(claim, "backup " + snapshot + " was not started, because the claim is deleted");
      }
      claim.transfer = job.filter(found -> !Jobs.hasEnded(found)).flatMap(jobs::progress);
      job.filter(Jobs::hasEnded).ifPresent(ended -> recordOutcome(claim, snapshot, ended));
    }
  }

  private void recordOutcome(ClaimProgress claim, String snapshot, Job job) {
    jobs.logRetry(job);
    warn(claim, jobs.warnings(job));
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
    succeed(claim, snapshot, checked);
    if (!Jobs.hasSucceeded(job)) {
      String message = "old backups were not deleted: " + jobs.failure(job);
      claim.recordFailure(report.now(), message);
      report.note(claim, Reason.RetentionFailed, message);
    }
  }

  private void warn(ClaimProgress claim, List<String> warnings) {
    warnings.forEach(warning -> report.note(claim, Reason.BackupWarning, warning));
  }

  private void succeed(ClaimProgress claim, String snapshot, boolean isVerified) {
    claim.backupSucceeded(report.now());
    report.note(
        claim,
        Reason.BackedUp,
        "backup " + snapshot + " is complete" + (isVerified ? " and verified" : ""));
  }

  private void fail(ClaimProgress claim, String message) {
    claim.backupFailed(report.now(), message);
    report.note(claim, Reason.BackupFailed, message);
  }

  void chooseNext() {
    choose(claim -> !fitsBatch(claim), MOST_AT_ONCE);
    if (!awaitsSnapshots()) {
      choose(this::fitsBatch, MAX_BATCHES * Batch.MAX_TASKS);
    }
  }

  private void choose(Predicate<ClaimProgress> kind, int maxRunning) {
    oldestFirst(report.claims)
        .filter(claim -> claim.is(ClaimState.BackupDue) && claim.runningBackup().isEmpty())
        .filter(kind)
        .limit(Math.max(0, maxRunning - running().stream().filter(kind).count()))
        .toList()
        .forEach(ClaimProgress::startBackup);
  }

  /** The claim with the oldest backup goes first, so that none is left out run after run. */
  private static Stream<ClaimProgress> oldestFirst(List<ClaimProgress> claims) {
    return claims.stream().sorted(Comparator.comparing(ClaimProgress::lastBackupTime));
  }

  private boolean awaitsSnapshots() {
    return report.claims.stream().anyMatch(claim -> claim.is(ClaimState.SnapshotDue))
        && report
            .lastRun
            .filter(run -> now().isBefore(run.plus(MAX_WAIT_FOR_SNAPSHOTS)))
            .isPresent();
  }

  /** The heap that a file system's backup needs grows with its files, whatever has changed. */
  private boolean fitsBatch(ClaimProgress claim) {
    return cluster.supportsBatches()
        && !kindOf(claim).isShared()
        && claim.status().timeOfLastBackup().isPresent()
        && !claim.needsFullBackup()
        && !isVerificationDue(claim);
  }

  void createJobs(KubernetesClient client, Commands commands, int keep) {
    List<Task> small = new ArrayList<>();
    long freeSlots =
        MOST_AT_ONCE - running().stream().filter(claim -> jobOf(claim).isPresent()).count();
    for (ClaimProgress claim : oldestFirst(running()).toList()) {
      Optional<BatchJob> batch = batchOf(claim);
      boolean isSmall = batch.isEmpty() && fitsBatch(claim);
      if (jobOf(claim).isPresent()
          || batch
              .filter(one -> one.stateOf(jobName(claim)) != Batch.TaskState.GIVEN_UP)
              .isPresent()
          || (!isSmall && freeSlots <= 0)) {
        continue;
      }
      PersistentVolumeClaim object = report.objectOf(claim).orElse(null);
      if (object == null) {
        if (batch.isPresent()) {
          apply(repetition(claim, batch.get(), commands));
          freeSlots--;
        }
        continue;
      }
      Command create = create(client, commands, claim, object);
      List<String> prune =
          commands.prune(
              kindOf(claim),
              claim.runningBackup().orElseThrow(),
              Owned.name(schedule),
              object,
              claim.backupsToKeep(keep));
      if (isSmall) {
        small.add(
            new Task(jobName(claim), List.of(create.with(Commands.SMALL), Commands.narrow(prune))));
      } else {
        apply(ownJob(claim, create, verification(claim, commands), prune));
        freeSlots--;
      }
    }
    small.stream()
        .gather(Gatherers.windowFixed(Batch.MAX_TASKS))
        .limit(Math.max(0, MAX_BATCHES - batches.stream().filter(this::isBusy).count()))
        .forEach(tasks -> apply(BatchJob.manifest(cluster, "backups-", tasks)));
  }

  private Command create(
      KubernetesClient client,
      Commands commands,
      ClaimProgress claim,
      PersistentVolumeClaim object) {
    Command create =
        commands.create(
            kindOf(claim), claim.runningBackup().orElseThrow(), Owned.name(schedule), object);
    if (claim.group.isPresent()) {
      create =
          create.with(
              Commands.label(BackupLabelKeys.GROUP_SIZE, String.valueOf(claim.group.get().size())));
    }
    Optional<String> sharing =
        claim
            .handle
            .filter(FileSystemHandle.class::isInstance)
            .flatMap(handle -> SharedClaims.label(client, handle, object));
    if (sharing.isPresent()) {
      create = create.with(Commands.label(BackupLabelKeys.SHARED_WITH, sharing.get()));
    }
    return claim.needsFullBackup() ? create.with("--full") : create;
  }

  private ObjectNode ownJob(
      ClaimProgress claim, Command create, Optional<Command> check, List<String> prune) {
    ObjectNode job;
    if (cluster.supportsBatches()) {
      List<Command> steps = new ArrayList<>(List.of(create));
      check.ifPresent(steps::add);
      steps.add(Commands.narrow(prune));
      job = cluster.jobs().task(Commands.batch(kindOf(claim)), new Task(jobName(claim), steps));
      if (check.isPresent()) {
        job.withObject("/metadata/annotations").put(JobManifests.HAS_CHECK, "true");
      }
    } else {
      job = cluster.jobs().sequence(create, check, prune);
    }
    return named(job, claim);
  }

  /** This may be the last backup of a deleted claim, whose labels only the batch still has. */
  private ObjectNode repetition(ClaimProgress claim, BatchJob batch, Commands commands) {
    List<List<String>> tried = batch.commandsOf(jobName(claim));
    Task task =
        new Task(
            jobName(claim),
            List.of(commands.unlimited(tried.getFirst()), new Command(tried.getLast())));
    return named(cluster.jobs().task(Commands.batch(kindOf(claim)), task), claim);
  }

  private ObjectNode named(ObjectNode job, ClaimProgress claim) {
    job.withObject("/metadata").put("name", jobName(claim));
    job.withObject("/metadata/annotations").put(BackupLabelKeys.CLAIM, claim.title());
    return job;
  }

  private void apply(ObjectNode job) {
    cluster.owned().apply(Job.class, Ownership.give(job, schedule));
  }

  private boolean isVerificationDue(ClaimProgress claim) {
    KurveSchedule.Backups wanted = schedule.getSpec().backups();
    return wanted != null && claim.isVerificationDue(wanted, now());
  }

  private Optional<Command> verification(ClaimProgress claim, Commands commands) {
    return claim
        .runningBackup()
        .filter(_ -> isVerificationDue(claim))
        .map(snapshot -> commands.verify(kindOf(claim), snapshot));
  }

  private Instant now() {
    return Instant.parse(report.now());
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
    batches.stream().filter(batch -> !isNeeded(batch)).forEach(Batch::delete);
  }

  private boolean isNeeded(Batch batch) {
    return running().stream().anyMatch(claim -> batchOf(claim).equals(Optional.of(batch)));
  }

  private boolean isBusy(Batch batch) {
    return isNeeded(batch) && !batch.isOver();
  }

  /** The batch that has the claim's running backup, unless the claim's own Job has taken over. */
  private Optional<BatchJob> batchOf(ClaimProgress claim) {
    String task = jobName(claim);
    return batches.stream()
        .filter(batch -> batch.tasks().contains(task) && jobOf(claim).isEmpty())
        .findFirst();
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

package io.kurve.operator.backup;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.kurve.core.metadata.StorageHandle;
import io.kurve.core.unit.TimeSpan;
import io.kurve.operator.api.KurveSchedule;
import io.kurve.operator.api.KurveSchedule.ClaimState;
import io.kurve.operator.api.KurveSchedule.ClaimStatus;
import io.kurve.operator.api.KurveSchedule.Failure;
import io.kurve.operator.api.KurveSchedule.Success;
import io.kurve.operator.api.KurveSchedule.Verification;
import io.kurve.operator.kubernetes.Owned;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One claim's entry in a schedule's status, while a pass changes it.
 *
 * <pre>
 *   a run starts ─> SnapshotDue ─> BackupDue ─> BackingUp ─> Succeeded
 *                        └───────> Failed <─────────┘
 * </pre>
 *
 * The state is that of the newest run. A backup of an earlier run goes on meanwhile, and its end
 * leaves the state alone.
 */
final class ClaimProgress {
  final String namespace;
  final String name;
  final Optional<StorageHandle> handle;

  private ClaimState state;
  private @Nullable String problem;
  private @Nullable String lastSnapshot;
  private @Nullable String runningBackup;
  private @Nullable Success lastSuccess;
  private @Nullable Failure lastFailure;
  private @Nullable Verification lastVerification;
  private int refusedRuns;

  /** Present while the snapshot waits for the volume's node. */
  Optional<Instant> syncStarted;

  /**
   * The claim group of the newest run. A grouping run starts only after the last backup has ended.
   */
  Optional<KurveSchedule.ClaimGroup> group;

  /** The progress of the running backup, as this reconciliation has read it. */
  Optional<String> transfer = Optional.empty();

  ClaimProgress(ClaimStatus status) {
    namespace = status.namespace();
    group = Optional.ofNullable(status.group());
    name = status.name();
    handle = Optional.ofNullable(status.handle()).flatMap(StorageHandle::parse);
    state = status.state();
    problem = status.problem();
    lastSnapshot = status.lastSnapshot();
    runningBackup = status.runningBackup();
    lastSuccess = status.lastSuccess();
    lastFailure = status.lastFailure();
    lastVerification = status.lastVerification();
    refusedRuns = Objects.requireNonNullElse(status.refusedRuns(), 0);
    syncStarted = Optional.ofNullable(status.syncStarted()).map(Instant::parse);
  }

  static ClaimProgress due(PersistentVolumeClaim claim, StorageHandle handle) {
    return first(claim, handle.toString(), ClaimState.SnapshotDue, null);
  }

  static ClaimProgress notBackedUp(PersistentVolumeClaim claim, String cause) {
    return first(claim, null, ClaimState.NotBackedUp, cause);
  }

  private static ClaimProgress first(
      PersistentVolumeClaim claim,
      @Nullable String handle,
      ClaimState state,
      @Nullable String problem) {
    return new ClaimProgress(
        new ClaimStatus(
            claim.getMetadata().getNamespace(),
            Owned.name(claim),
            handle,
            state,
            problem,
            null,
            null,
            null,
            null,
            null,
            null,
            null,
            null,
            null));
  }

  ClaimStatus status() {
    return new ClaimStatus(
        namespace,
        name,
        handle.map(StorageHandle::toString).orElse(null),
        state,
        problem,
        lastSnapshot,
        runningBackup,
        lastSuccess,
        lastFailure,
        lastVerification,
        transfer.orElse(null),
        refusedRuns == 0 ? null : Integer.valueOf(refusedRuns),
        syncStarted.map(Instant::toString).orElse(null),
        group.orElse(null));
  }

  String title() {
    return namespace + "/" + name;
  }

  boolean isSameAs(ClaimProgress other) {
    return title().equals(other.title()) && handle.equals(other.handle);
  }

  boolean is(ClaimState wanted) {
    return state == wanted;
  }

  boolean isUnfinished() {
    return is(ClaimState.SnapshotDue) || awaitsBackup();
  }

  boolean awaitsBackup() {
    return is(ClaimState.BackupDue) || is(ClaimState.BackingUp);
  }

  Optional<String> problem() {
    return Optional.ofNullable(problem);
  }

  Optional<String> runningBackup() {
    return Optional.ofNullable(runningBackup);
  }

  /** Sorts a claim without any backup first. */
  Instant lastBackupTime() {
    return status().timeOfLastBackup().orElse(Instant.MIN);
  }

  /**
   * The snapshots that retention must keep: the base of the next incremental backup, and those
   * whose backup is running or due. Empty until the first outcome, because the base may then be a
   * snapshot of an earlier schedule with the same name.
   */
  Optional<Set<String>> neededSnapshots() {
    if (lastSuccess == null && lastFailure == null) {
      return Optional.empty();
    }
    return Optional.of(
        Stream.of(
                Optional.ofNullable(lastSuccess).map(Success::snapshot),
                runningBackup(),
                Optional.ofNullable(lastSnapshot))
            .flatMap(Optional::stream)
            .collect(Collectors.toSet()));
  }

  void startRun() {
    state = ClaimState.SnapshotDue;
    syncStarted = Optional.empty();
  }

  void snapshotTaken(String snapshot) {
    lastSnapshot = snapshot;
    refusedRuns = 0;
    state = ClaimState.BackupDue;
  }

  /** Ends the run of a schedule without backups. */
  void finishWithSnapshot(String time) {
    runningBackup = null;
    state = ClaimState.Succeeded;
    succeed(new Success(time, Objects.requireNonNull(lastSnapshot), true));
  }

  /**
   * A run that was refused for space counts like a snapshot, or else the old snapshots would keep
   * the pool full for ever (ADR 157). Other failures expire nothing, and the newest snapshot always
   * stays.
   */
  int snapshotsToKeep(int wanted) {
    return Math.max(1, wanted - refusedRuns);
  }

  /** The newest complete group must stay while the present one may still fail (rule R2). */
  int backupsToKeep(int wanted) {
    return group
        .map(known -> known.followsCompleteGroup() ? Math.max(2, wanted) : Integer.MAX_VALUE)
        .orElse(wanted);
  }

  boolean isBackedUp() {
    return is(ClaimState.Succeeded) && status().timeOfLastBackup().isPresent();
  }

  boolean hasFailedSince(Instant time) {
    return lastFailure != null && Instant.parse(lastFailure.time()).isAfter(time);
  }

  boolean lacksSpace() {
    return is(ClaimState.Failed) && refusedRuns > 0;
  }

  void failRun(String time, String message, boolean forSpace) {
    refusedRuns = forSpace ? refusedRuns + 1 : 0;
    state = ClaimState.Failed;
    recordFailure(time, message);
  }

  void startBackup() {
    runningBackup = lastSnapshot;
    state = ClaimState.BackingUp;
  }

  void backupSucceeded(String time) {
    String snapshot = Objects.requireNonNull(runningBackup);
    endBackup(ClaimState.Succeeded);
    succeed(new Success(time, snapshot, false));
  }

  void backupFailed(String time, String message) {
    endBackup(ClaimState.Failed);
    recordFailure(time, message);
  }

  void recordVerification(String time, boolean passed) {
    lastVerification = new Verification(time, Objects.requireNonNull(runningBackup), passed);
  }

  /** An incremental backup would share the objects that failed, unless a full one has followed. */
  boolean needsFullBackup() {
    return lastVerification != null
        && !lastVerification.passed()
        && !lastBackupTime().isAfter(Instant.parse(lastVerification.time()));
  }

  boolean isVerificationDue(KurveSchedule.Backups wanted, Instant now) {
    Duration interval =
        Optional.ofNullable(wanted.verifyInterval()).map(TimeSpan::parse).orElse(Duration.ZERO);
    return wanted.verify()
        && (lastVerification == null
            || !lastVerification.passed()
            || !now.isBefore(Instant.parse(lastVerification.time()).plus(interval)));
  }

  void recordFailure(String time, String message) {
    problem = message;
    lastFailure = new Failure(time, message);
  }

  private void endBackup(ClaimState outcome) {
    runningBackup = null;
    if (is(ClaimState.BackingUp)) {
      state = outcome;
    }
  }

  private void succeed(Success success) {
    lastSuccess = success;
    if (!is(ClaimState.Failed)) {
      problem = null;
    }
  }
}

package io.kurve.operator.backup;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.BackupLabelKeys;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.SnapshotHandle;
import io.kurve.core.metadata.VolumeSync;
import io.kurve.operator.api.KurveSchedule;
import io.kurve.operator.api.KurveSchedule.ClaimState;
import io.kurve.operator.api.Reason;
import io.kurve.operator.backup.ClaimSnapshots.Entry;
import io.kurve.operator.cluster.ClusterAccess;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.VolumeSnapshots;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** Takes and expires a schedule's snapshots, which are named {@code SCHEDULE-DATE-TIME} in UTC. */
final class ScheduledSnapshots {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd-HHmmss").withZone(ZoneOffset.UTC);

  /** The space of an expired snapshot comes back in the background, so a refused run asks again. */
  private static final Duration MAX_WAIT_FOR_SPACE = Duration.ofMinutes(10);

  /** Each attempt syncs the volume, and may pause its writes. */
  private static final Duration RETRY_PAUSE = Duration.ofSeconds(30);

  /**
   * The MDS forgets a sync after a minute, so one pass must be able to take all these snapshots.
   */
  private static final int MAX_SYNCS = 32;

  private final KurveSchedule schedule;
  private final ClusterAccess cluster;
  private final ScheduleReport report;
  private final VolumeSnapshots volumeSnapshots;

  ScheduledSnapshots(
      KubernetesClient client,
      KurveSchedule schedule,
      ClusterAccess cluster,
      ScheduleReport report) {
    this.schedule = schedule;
    this.cluster = cluster;
    this.report = report;
    this.volumeSnapshots = new VolumeSnapshots(client);
  }

  /** A new run waits meanwhile, or else frequent runs would never reach the last claims. */
  boolean isRunSyncing() {
    return report.claims.stream()
        .anyMatch(claim -> claim.is(ClaimState.SnapshotDue) && claim.syncStarted.isPresent());
  }

  /** While the cluster can take no snapshots at all, they stay due. */
  void takeDue() {
    List<ClaimProgress> due = report.claims.stream().filter(this::isDue).toList();
    if (due.isEmpty() || !canTakeSnapshots()) {
      due.forEach(claim -> claim.syncStarted = Optional.empty());
      return;
    }
    int syncs = 0;
    for (List<ClaimProgress> group : due.stream().map(this::groupOf).distinct().toList()) {
      ClaimProgress first = group.getFirst();
      if (syncs < MAX_SYNCS || first.syncStarted.isPresent()) {
        advance(group);
        syncs += first.syncStarted.isPresent() ? group.size() : 0;
      }
    }
  }

  private List<ClaimProgress> groupOf(ClaimProgress claim) {
    return claim.group.isEmpty()
        ? List.of(claim)
        : report.claims.stream()
            .filter(other -> other.group.isPresent() && other.namespace.equals(claim.namespace))
            .toList();
  }

  private boolean isDue(ClaimProgress claim) {
    return claim.is(ClaimState.SnapshotDue)
        || claim.syncStarted.isPresent()
        || (claim.lacksSpace()
            && !claim.hasFailedSince(now().minus(RETRY_PAUSE))
            && now().isBefore(report.lastRun.orElseThrow().plus(MAX_WAIT_FOR_SPACE)));
  }

  private Instant now() {
    return Instant.parse(report.now());
  }

  private boolean canTakeSnapshots() {
    try {
      int format = Stages.await(cluster.engine().formatUpgrade().format()).version();
      if (format < ClusterFormat.WITH_SNAPSHOTS) {
        report.obstruct(
            Reason.ClusterNotReady,
            "the cluster has format %d, which has no snapshots — set its spec.formatVersion to %d"
                .formatted(format, ClusterFormat.WITH_SNAPSHOTS));
      }
      return format >= ClusterFormat.WITH_SNAPSHOTS;
    } catch (KurveException e) {
      report.obstruct(Reason.ClusterNotReady, e.oneLine());
      return false;
    }
  }

  /** Takes the snapshots, or leaves them to a later pass while the sync runs. */
  private void advance(List<ClaimProgress> group) {
    String name = Owned.name(schedule) + "-" + TIME.format(report.lastRun.orElseThrow());
    SnapshotRequest request =
        new SnapshotRequest(
            cluster.engine(),
            group.stream().map(claim -> claim.handle.orElseThrow()).toList(),
            name);
    Instant started = group.getFirst().syncStarted.orElseGet(this::now);
    group.forEach(claim -> claim.syncStarted = Optional.empty());
    try {
      VolumeSync.Progress sync =
          schedule.getSpec().skipSync() ? VolumeSync.Progress.COMPLETE : request.sync();
      if (!sync.done() && now().isBefore(started.plus(VolumeSync.MAX_CALLER_WAIT))) {
        group.forEach(claim -> claim.syncStarted = Optional.of(started));
        return;
      }
      Iterator<Entry> taken = request.take().iterator();
      for (ClaimProgress claim : group) {
        Entry snapshot = taken.next();
        claim.snapshotTaken(snapshot.fullName());
        report.note(claim, Reason.SnapshotTaken, "snapshot " + name + " is taken");
        sync.warnings().forEach(warning -> report.note(claim, Reason.SnapshotNotSynced, warning));
        publish(claim, snapshot);
      }
    } catch (KurveException e) {
      group.forEach(claim -> fail(claim, name, e));
    }
  }

  private void fail(ClaimProgress claim, String name, KurveException cause) {
    String message = "snapshot " + name + " was not taken: " + cause.oneLine();
    if (claim.lacksSpace()) {
      // This run's refusal already has its event, and is counted.
      claim.recordFailure(report.now(), message);
      return;
    }
    claim.failRun(report.now(), message, cause.code() == ErrorCode.NO_SPACE);
    report.note(claim, Reason.SnapshotFailed, message);
  }

  /** A refusal, as by a quota, must not cost the backup. */
  private void publish(ClaimProgress claim, Entry snapshot) {
    try {
      report
          .objectOf(claim)
          .ifPresent(object ->
              volumeSnapshots.publish(
                  handle(snapshot),
                  snapshot.name(),
                  object,
                  Map.of(BackupLabelKeys.SCHEDULE, Owned.name(schedule))));
    } catch (KubernetesClientException e) {
      report.note(
          claim,
          Reason.SnapshotNotPublished,
          "snapshot " + snapshot.name() + " has no VolumeSnapshot: " + Refusals.textOf(e));
    }
  }

  void expire(ClaimProgress claim) {
    Optional<Set<String>> needed = claim.neededSnapshots();
    if (needed.isEmpty()) {
      return;
    }
    Pattern own = Pattern.compile(Pattern.quote(Owned.name(schedule)) + "-\\d{8}-\\d{6}");
    try {
      ClaimSnapshots snapshots = snapshotsOf(claim);
      List<Entry> surplus =
          snapshots.list().reversed().stream()
              .filter(snapshot -> own.matcher(snapshot.name()).matches())
              .skip(claim.snapshotsToKeep(schedule.getSpec().keepSnapshots()))
              // By the snapshot's own name, because the volume may have been renamed.
              .filter(snapshot ->
                  needed.get().stream().noneMatch(name -> name.endsWith("@" + snapshot.name())))
              .toList();
      for (Entry snapshot : surplus) {
        // Otherwise the CSI driver deletes the snapshot with its content, or a later run does.
        if (volumeSnapshots.withdraw(handle(snapshot))) {
          snapshots.delete(snapshot.id());
        }
      }
    } catch (KurveException e) {
      report.note(
          claim, Reason.RetentionFailed, "old snapshots stay until the next run: " + e.oneLine());
    }
  }

  private SnapshotHandle handle(Entry snapshot) {
    return SnapshotHandle.Kind.SNAPSHOT.of(cluster.id(), snapshot.id());
  }

  private ClaimSnapshots snapshotsOf(ClaimProgress claim) {
    return ClaimSnapshots.of(cluster.engine(), claim.handle.orElseThrow());
  }
}

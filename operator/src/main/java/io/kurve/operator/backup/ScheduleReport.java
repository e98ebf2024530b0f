package io.kurve.operator.backup;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.kurve.core.unit.Count;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveSchedule;
import io.kurve.operator.api.KurveSchedule.ClaimState;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.reconcile.OperatorContext;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A schedule's status while a pass changes it, and the events that go with the changes. */
final class ScheduleReport {
  private record Note(ClaimProgress claim, Reason reason, String message) {}

  private final OperatorContext context;
  private final KurveSchedule schedule;
  private final List<Note> notes = new ArrayList<>();
  private Optional<Finding> obstacle = Optional.empty();

  List<ClaimProgress> claims;
  Optional<Instant> lastRun;
  Optional<Finding> selectionProblem = Optional.empty();
  @Nullable String lastMetadataCopy;
  @Nullable String metadataProblem;

  ScheduleReport(OperatorContext context, KurveSchedule schedule) {
    this.context = context;
    this.schedule = schedule;
    KurveSchedule.Status before =
        Objects.requireNonNullElse(
            schedule.getStatus(), new KurveSchedule.Status(null, List.of(), null, null, List.of()));
    claims = before.claims().stream().map(ClaimProgress::new).toList();
    lastRun = Optional.ofNullable(before.lastRun()).map(Instant::parse);
    lastMetadataCopy = before.lastMetadataCopy();
    metadataProblem = before.metadataProblem();
  }

  String now() {
    return context.clock().instant().truncatedTo(ChronoUnit.SECONDS).toString();
  }

  /** Records what holds up the whole schedule. The first obstacle is shown. */
  void obstruct(Reason reason, String message) {
    obstacle = obstacle.or(() -> Optional.of(Finding.not(reason, message)));
  }

  /** Becomes an event of the claim when the status is written; a warning also of the schedule. */
  void note(ClaimProgress claim, Reason reason, String message) {
    notes.add(new Note(claim, reason, message));
  }

  boolean hasNews(ClaimProgress claim) {
    return notes.stream().anyMatch(note -> note.claim().isSameAs(claim));
  }

  Optional<PersistentVolumeClaim> objectOf(ClaimProgress claim) {
    return Optional.ofNullable(
        context
            .client()
            .persistentVolumeClaims()
            .inNamespace(claim.namespace)
            .withName(claim.name)
            .get());
  }

  void write() {
    context
        .statuses()
        .write(
            schedule,
            KurveSchedule.Status::conditions,
            Map.of(Condition.READY, readiness()),
            conditions ->
                new KurveSchedule.Status(
                    lastRun.map(Instant::toString).orElse(null),
                    claims.stream().map(ClaimProgress::status).toList(),
                    lastMetadataCopy,
                    metadataProblem,
                    conditions));
    while (!notes.isEmpty()) {
      tell(notes.removeFirst());
    }
  }

  private void tell(Note note) {
    if (note.reason().warns()) {
      context
          .statuses()
          .tell(schedule, note.reason(), "claim " + note.claim().title() + ": " + note.message());
    }
    // A namespace that is being deleted takes no events.
    objectOf(note.claim())
        .filter(claim -> !claim.isMarkedForDeletion())
        .ifPresent(claim ->
            context
                .statuses()
                .tell(
                    claim,
                    note.reason(),
                    "schedule " + Owned.name(schedule) + ": " + note.message()));
  }

  private Finding readiness() {
    Reason failed =
        schedule.getSpec().backups() == null ? Reason.SnapshotFailed : Reason.BackupFailed;
    return obstacle
        .or(() -> selectionProblem)
        .or(() ->
            problemOf(failed, claims.stream().filter(claim -> !claim.is(ClaimState.NotBackedUp))))
        .or(() ->
            Optional.ofNullable(metadataProblem)
                .map(cause ->
                    Finding.not(
                        Reason.MetadataCopyFailed, "the metadata was not copied: " + cause)))
        .or(() -> problemOf(Reason.NotBackedUp, claims.stream()))
        .orElseGet(() ->
            schedule.getSpec().suspend()
                ? Finding.not(Reason.Suspended, "the schedule is suspended")
                : Finding.good(progress() + transfers()));
  }

  private static Optional<Finding> problemOf(Reason reason, Stream<ClaimProgress> claims) {
    List<String> problems =
        claims
            .flatMap(claim ->
                claim.problem().map(text -> "claim " + claim.title() + ": " + text).stream())
            .toList();
    String others =
        problems.size() > 1 ? " (status.claims has " + (problems.size() - 1) + " more)" : "";
    return problems.stream().findFirst().map(first -> Finding.not(reason, first + others));
  }

  private String transfers() {
    return claims.stream()
        .flatMap(claim -> claim.transfer.map(done -> "; " + claim.title() + ": " + done).stream())
        .collect(Collectors.joining());
  }

  private String progress() {
    if (lastRun.isPresent() && claims.isEmpty()) {
      return "the selected claims wait for their first run";
    }
    return lastRun.isEmpty()
        ? "the schedule has not run yet"
        : Count.outOf(
            claims.stream().filter(claim -> !claim.isUnfinished()).count(),
            claims.size(),
            "claim",
            "is done",
            "are done");
  }
}

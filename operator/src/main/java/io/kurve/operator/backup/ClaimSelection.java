package io.kurve.operator.backup;

import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.StorageHandle;
import io.kurve.operator.api.KurveSchedule;
import io.kurve.operator.api.KurveSchedule.ClaimState;
import io.kurve.operator.api.Reason;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Starts a run: finds the claims that a schedule matches, and marks their snapshots as due. */
final class ClaimSelection {
  private ClaimSelection() {}

  /**
   * @param uploads whether due backups can start
   */
  static void startRun(
      KubernetesClient client,
      KurveSchedule.Spec spec,
      ClusterId cluster,
      boolean uploads,
      ScheduleReport report) {
    // A member that moved on to a newer snapshot would leave its group incomplete.
    Set<String> busy =
        namespacesOf(
            report,
            claim ->
                (spec.groupByNamespace() || claim.group.isPresent())
                    && (claim.runningBackup().isPresent() || (uploads && claim.awaitsBackup())));
    Set<String> complete = namespacesOf(report, ClaimProgress::isBackedUp);
    complete.removeAll(
        namespacesOf(report, claim -> claim.handle.isPresent() && !claim.isBackedUp()));
    SelectedClaims selected = SelectedClaims.read(client, spec);
    if (spec.groupByNamespace()) {
      busy.addAll(reportDeletions(client, selected, report));
    }
    List<ClaimProgress> next = new ArrayList<>();
    selected.claims().stream()
        .filter(one -> !busy.contains(one.namespace()))
        .forEach(
            one -> next.add(withHistory(describe(one.claim(), one.volume(), cluster), report)));
    next.stream()
        .filter(claim -> claim.handle.isPresent())
        .collect(Collectors.groupingBy(claim -> claim.namespace))
        .forEach((namespace, members) -> {
          Optional<KurveSchedule.ClaimGroup> group =
              Optional.of(
                      new KurveSchedule.ClaimGroup(members.size(), complete.contains(namespace)))
                  .filter(_ -> spec.groupByNamespace());
          members.forEach(claim -> claim.group = group);
        });
    report.claims.stream().filter(old -> busy.contains(old.namespace)).forEach(next::add);
    // A backup that is running may be the last one of a deleted claim.
    report.claims.stream()
        .filter(old -> old.runningBackup().isPresent() && next.stream().noneMatch(old::isSameAs))
        .toList()
        .forEach(next::add);
    report.claims = List.copyOf(next);
  }

  private static Set<String> namespacesOf(ScheduleReport report, Predicate<ClaimProgress> which) {
    return report.claims.stream()
        .filter(which)
        .map(claim -> claim.namespace)
        .collect(Collectors.toCollection(HashSet::new));
  }

  /** Returns the namespaces whose claims are being deleted. */
  private static Set<String> reportDeletions(
      KubernetesClient client, SelectedClaims selected, ScheduleReport report) {
    Map<String, List<ClaimProgress>> last =
        report.claims.stream()
            .filter(claim -> claim.handle.isPresent())
            .collect(Collectors.groupingBy(claim -> claim.namespace));
    Map<String, SelectedClaims.Deletion> deletions =
        selected.deletions(client, name -> last.getOrDefault(name, List.of()).size());
    String message =
        "no group starts while the namespace or all its remaining claims are being deleted — if this lasts, stop the pods that use those claims";
    deletions.forEach((namespace, deletion) -> {
      List<ClaimProgress> members = last.getOrDefault(namespace, List.of());
      members.stream().limit(1).forEach(claim -> report.note(claim, Reason.BackupWarning, message));
      // Pods can write to deleted claims for weeks, so the schedule must not look healthy.
      if (deletion == SelectedClaims.Deletion.OF_CLAIMS) {
        members.stream()
            .filter(selected::has)
            .forEach(claim -> claim.recordFailure(report.now(), message));
      }
    });
    return deletions.keySet();
  }

  private static ClaimProgress describe(
      PersistentVolumeClaim claim, PersistentVolume volume, ClusterId cluster) {
    return SelectedClaims.handleOf(volume)
        .flatMap(StorageHandle::parse)
        .filter(own -> own.cluster().equals(cluster))
        .map(own -> ClaimProgress.due(claim, own))
        .orElseGet(() ->
            ClaimProgress.notBackedUp(
                claim,
                "the volume is not one of this KurveCluster, and is not backed up — remove the claim's label"));
  }

  private static ClaimProgress withHistory(ClaimProgress found, ScheduleReport report) {
    if (found.is(ClaimState.NotBackedUp)) {
      report.note(found, Reason.NotBackedUp, found.problem().orElseThrow());
      return found;
    }
    Optional<ClaimProgress> known = report.claims.stream().filter(found::isSameAs).findFirst();
    known
        .filter(ClaimProgress::isUnfinished)
        .ifPresent(late -> {
          String message =
              "the previous run had not finished when the next one started — see the schedule's events and Jobs, or run it less often";
          late.recordFailure(report.now(), message);
          report.note(late, Reason.BackupFailed, message);
        });
    known.ifPresent(ClaimProgress::startRun);
    return known.orElse(found);
  }
}

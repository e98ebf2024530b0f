package io.kurve.operator.backup;

import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.NamespacePatterns;
import io.kurve.core.metadata.StorageHandle;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.operator.api.KurveSchedule;
import io.kurve.operator.api.KurveSchedule.ClaimState;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Bindings;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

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
    List<PersistentVolumeClaim> claims =
        matching(client, spec)
            .filter(claim -> !busy.contains(claim.getMetadata().getNamespace()))
            .toList();
    Set<String> named =
        claims.stream().map(claim -> claim.getSpec().getVolumeName()).collect(Collectors.toSet());
    Map<String, PersistentVolume> volumes =
        Pages.matching(client.persistentVolumes(), volume -> named.contains(Owned.name(volume)))
            .stream()
            .collect(Collectors.toMap(Owned::name, volume -> volume));
    List<ClaimProgress> next = new ArrayList<>();
    for (PersistentVolumeClaim claim : claims) {
      PersistentVolume volume = volumes.get(claim.getSpec().getVolumeName());
      if (volume != null && Bindings.isBound(claim, volume)) {
        next.add(withHistory(describe(claim, volume, cluster), report));
      }
    }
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

  /** Whether they are bound or not. */
  static Stream<PersistentVolumeClaim> matching(KubernetesClient client, KurveSchedule.Spec spec) {
    NamespacePatterns namespaces = new NamespacePatterns(spec.namespaces());
    return Pages.stream(client.persistentVolumeClaims().inAnyNamespace())
        .filter(claim -> namespaces.matches(claim.getMetadata().getNamespace()))
        .filter(claim ->
            claim
                .getMetadata()
                .getLabels()
                .entrySet()
                .containsAll(spec.claimSelector().entrySet()));
  }

  private static ClaimProgress describe(
      PersistentVolumeClaim claim, PersistentVolume volume, ClusterId cluster) {
    String handle =
        Optional.ofNullable(volume.getSpec().getCsi())
            .filter(csi -> VolumeHandle.CSI_DRIVER.equals(csi.getDriver()))
            .map(csi -> csi.getVolumeHandle())
            .orElse("");
    return StorageHandle.parse(handle)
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

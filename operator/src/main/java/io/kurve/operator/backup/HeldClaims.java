package io.kurve.operator.backup;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kurve.core.metadata.ClaimHolds;
import io.kurve.core.metadata.NamespacePatterns;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** Decides which claims the CSI driver must not give an empty volume (rule R4). */
final class HeldClaims {
  private HeldClaims() {}

  /**
   * @param restores the restores of namespaces that are in the operator's namespace
   */
  static ClaimHolds of(Collection<KurveRestore> restores, KubernetesSerialization json) {
    List<KurveRestore> holding =
        restores.stream()
            .filter(one -> !one.isMarkedForDeletion())
            .sorted(Comparator.comparing(Owned::name))
            .toList();
    return new ClaimHolds(
        holding.stream().flatMap(restore -> holdsOf(restore, json)).distinct().toList(),
        holding.stream()
            .flatMap(restore -> restore.getMetadata().getAnnotations().keySet().stream())
            .filter(key -> key.startsWith(ClaimHolds.SKIP_ANNOTATION))
            .map(key -> key.substring(ClaimHolds.SKIP_ANNOTATION.length()))
            .sorted()
            .toList());
  }

  /** No backup has an ephemeral claim, and each new pod would need another override. */
  static ClaimHolds exceptEphemeral(ClaimHolds holds, KubernetesClient client) {
    List<String> patterns =
        holds.holds().stream()
            .filter(hold -> hold.claim().equals(ClaimHolds.ANY_CLAIM))
            .map(ClaimHolds.Hold::namespaces)
            .distinct()
            .toList();
    NamespacePatterns held = new NamespacePatterns(patterns);
    Stream<PersistentVolumeClaim> claims =
        patterns.stream().allMatch(pattern -> pattern.matches("[-a-z0-9]+"))
            ? patterns.stream()
                .flatMap(name -> Pages.stream(client.persistentVolumeClaims().inNamespace(name)))
            : Pages.stream(client.persistentVolumeClaims().inAnyNamespace())
                .filter(claim -> held.matches(claim.getMetadata().getNamespace()));
    Stream<String> volumes =
        claims
            .filter(SelectedClaims::isEphemeral)
            .filter(claim -> "Pending".equals(claim.getStatus().getPhase()))
            .map(claim -> "pvc-" + claim.getMetadata().getUid());
    return new ClaimHolds(
        holds.holds(), Stream.concat(holds.released().stream(), volumes).sorted().toList());
  }

  private static Stream<ClaimHolds.Hold> holdsOf(
      KurveRestore restore, KubernetesSerialization json) {
    UserSteps steps = new UserSteps(restore);
    Stream<ClaimName> held =
        switch (RestoreMode.of(restore)) {
          case RestoreMode.Searching _ ->
              Restores.isActive(restore) || hasFailedSearch(restore)
                  ? validPatterns(restore).map(HeldClaims::anyClaimIn)
                  : Stream.empty();
          case RestoreMode.Following _ -> followedNamespaces(restore).map(HeldClaims::anyClaimIn);
          case RestoreMode.Restoring _, RestoreMode.Promoting _ ->
              RestorePlan.of(restore, json).claims().stream()
                  .filter(claim -> isHeld(claim, steps))
                  .map(PlannedClaim::name);
        };
    return held.map(steps::target)
        .map(claim ->
            new ClaimHolds.Hold(
                restore.getSpec().cluster(),
                restore.getMetadata().getNamespace(),
                Owned.name(restore),
                claim.namespace(),
                claim.name()));
  }

  /** Not for a restore that failed under an earlier release, whose namespaces may be in use. */
  private static boolean hasFailedSearch(KurveRestore restore) {
    return Stream.ofNullable(restore.getStatus())
        .flatMap(status -> Stream.ofNullable(status.conditions()))
        .flatMap(List::stream)
        .anyMatch(condition ->
            condition.type().equals(RestoreReport.CLAIMS_CREATED)
                && condition.reason() == Reason.RestoreWaits);
  }

  /**
   * Any new claim of the first site may be deployed here before its first backup. The pattern for
   * all namespaces would also hold this cluster's own applications, so it stands for the namespaces
   * that have backups.
   */
  private static Stream<String> followedNamespaces(KurveRestore standby) {
    return Stream.concat(
        validPatterns(standby).filter(pattern -> !pattern.equals("*")),
        RestorePlan.entriesOf(standby).stream().map(KurveRestore.ClaimEntry::namespace));
  }

  private static Stream<String> validPatterns(KurveRestore restore) {
    return Objects.requireNonNull(restore.getSpec().source().namespaces()).stream()
        .filter(pattern -> new NamespacePatterns(List.of(pattern)).problem("").isEmpty());
  }

  private static ClaimName anyClaimIn(String namespaces) {
    return new ClaimName(namespaces, ClaimHolds.ANY_CLAIM);
  }

  /** For a restore that has chosen its backups. */
  static boolean isHeld(PlannedClaim claim, UserSteps steps) {
    return !(claim.state() instanceof PlannedState.Bound)
        && !(claim.state() instanceof PlannedState.LeftOut left && left.isGuarded())
        && !steps.isGivenUp(claim.name());
  }
}

package io.kurve.operator.backup;

import io.fabric8.kubernetes.api.model.Namespace;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.core.metadata.NamespacePatterns;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.operator.api.KurveSchedule;
import io.kurve.operator.kubernetes.Bindings;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The bound claims that one run of a schedule backs up (ADR 222). */
record SelectedClaims(List<Bound> claims) {

  /** A claim and the PersistentVolume that is bound to it. */
  record Bound(PersistentVolumeClaim claim, PersistentVolume volume) {
    String namespace() {
      return claim.getMetadata().getNamespace();
    }

    String title() {
      return namespace() + "/" + Owned.name(claim);
    }
  }

  enum Deletion {
    OF_NAMESPACE,
    OF_CLAIMS
  }

  /** Only the owner's PersistentVolume is provisioned; users write the others themselves. */
  private static final Comparator<Bound> OWNER_FIRST =
      Comparator.comparing((Bound one) ->
              !one.volume()
                  .getMetadata()
                  .getAnnotations()
                  .containsKey("pv.kubernetes.io/provisioned-by"))
          .thenComparing(
              one -> one.claim().getSpec().getAccessModes().equals(List.of("ReadOnlyMany")))
          .thenComparing(one -> Jobs.created(one.claim()))
          .thenComparing(Bound::title);

  static SelectedClaims read(KubernetesClient client, KurveSchedule.Spec spec) {
    List<PersistentVolumeClaim> claims = matching(client, spec).toList();
    Set<String> named =
        claims.stream().map(claim -> claim.getSpec().getVolumeName()).collect(Collectors.toSet());
    Map<String, PersistentVolume> volumes =
        Pages.matching(client.persistentVolumes(), volume -> named.contains(Owned.name(volume)))
            .stream()
            .collect(Collectors.toMap(Owned::name, volume -> volume));
    return new SelectedClaims(
        oneForEachHandle(
            claims.stream()
                .flatMap(claim ->
                    Stream.ofNullable(volumes.get(claim.getSpec().getVolumeName()))
                        .filter(volume -> Bindings.isBound(claim, volume))
                        .map(volume -> new Bound(claim, volume)))
                .toList()));
  }

  /** The matching claims, bound or not. A pod starts only on an ephemeral claim that it owns. */
  static Stream<PersistentVolumeClaim> matching(KubernetesClient client, KurveSchedule.Spec spec) {
    NamespacePatterns namespaces = new NamespacePatterns(spec.namespaces());
    return Pages.stream(client.persistentVolumeClaims().inAnyNamespace())
        .filter(claim -> namespaces.matches(claim.getMetadata().getNamespace()))
        .filter(claim -> !isEphemeral(claim))
        .filter(claim ->
            claim
                .getMetadata()
                .getLabels()
                .entrySet()
                .containsAll(spec.claimSelector().entrySet()));
  }

  /**
   * Other claims can have a pod as their owner too, such as those of a StatefulSet that shrinks.
   */
  static boolean isEphemeral(PersistentVolumeClaim claim) {
    return claim.getMetadata().getOwnerReferences().stream()
        .anyMatch(owner ->
            owner.getApiVersion().equals("v1")
                && owner.getKind().equals("Pod")
                && Boolean.TRUE.equals(owner.getController())
                && Owned.name(claim).startsWith(owner.getName() + "-"));
  }

  /** The claims of one file system would all ask for a snapshot of the same name. */
  private static List<Bound> oneForEachHandle(List<Bound> all) {
    Map<Optional<String>, List<Bound>> byHandle =
        all.stream().collect(Collectors.groupingBy(one -> handleOf(one.volume())));
    Set<String> owners =
        byHandle.values().stream()
            .map(sharing -> Collections.min(sharing, OWNER_FIRST).title())
            .collect(Collectors.toSet());
    return all.stream()
        .filter(one -> handleOf(one.volume()).isEmpty() || owners.contains(one.title()))
        .toList();
  }

  /** Empty for another driver's volume. */
  static Optional<String> handleOf(PersistentVolume volume) {
    return Optional.ofNullable(volume.getSpec().getCsi())
        .filter(csi -> VolumeHandle.CSI_DRIVER.equals(csi.getDriver()))
        .map(csi -> csi.getVolumeHandle());
  }

  /**
   * The namespaces in which a new group would have only the claims that a deletion has not reached
   * yet, and would hide the last complete group from a restore (rule R2).
   *
   * @param lastGroupSize gives the number of members that a namespace had in the last run
   */
  Map<String, Deletion> deletions(KubernetesClient client, ToLongFunction<String> lastGroupSize) {
    Map<String, Deletion> deletions = new HashMap<>();
    claims.stream()
        .filter(one -> handleOf(one.volume()).isPresent())
        .collect(Collectors.groupingBy(Bound::namespace))
        .forEach((namespace, members) -> {
          if (isTerminating(client, namespace)) {
            deletions.put(namespace, Deletion.OF_NAMESPACE);
          } else if (isRemainder(members, lastGroupSize.applyAsLong(namespace))) {
            deletions.put(namespace, Deletion.OF_CLAIMS);
          }
        });
    return deletions;
  }

  boolean has(ClaimProgress claim) {
    return claims.stream().anyMatch(one -> one.title().equals(claim.title()));
  }

  /** A deleted claim that a pod keeps using still gets backups, unless its group has shrunk. */
  private static boolean isRemainder(List<Bound> members, long lastGroupSize) {
    return members.size() < lastGroupSize
        && members.stream().allMatch(one -> one.claim().isMarkedForDeletion());
  }

  /** Kubernetes marks a namespace before it deletes a claim, so this is read after the claims. */
  private static boolean isTerminating(KubernetesClient client, String name) {
    Namespace namespace = client.namespaces().withName(name).get();
    return namespace == null || namespace.isMarkedForDeletion();
  }
}

package io.kurve.operator.disk;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.storage.StorageClass;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.api.PoolSpec;
import io.kurve.operator.api.Reason;
import io.kurve.operator.api.VolumeClaimsSpec;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.kubernetes.Pods;
import io.kurve.operator.kubernetes.Quantities;
import io.kurve.operator.reconcile.DiskOwnership;
import io.kurve.operator.reconcile.DiskSites;
import io.kurve.operator.reconcile.Reconciliation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * The claims of another StorageClass that a cluster uses as disks (ADR 077). Each has a disk agent
 * of its own until it holds a store; {@link Disks} treats it as any other disk.
 */
public final class DiskVolumes {

  /** On the claim, because that outlives its KurveDisk when a cluster is retained. */
  private static final String DOMAIN = "kurve.io/failure-domain";

  private final Reconciliation reconciliation;
  private final Owned owned;

  public DiskVolumes(Reconciliation reconciliation) {
    this.reconciliation = reconciliation;
    this.owned = reconciliation.owned();
  }

  /** The names of the claims that the spec asks for. */
  List<String> wanted() {
    return reconciliation.spec().allPools().stream()
        .flatMap(pool ->
            IntStream.range(0, pool.volumeClaims() == null ? 0 : pool.volumeClaims().count())
                .mapToObj(i ->
                    prefix() + (pool.name().equals(Pool.DEFAULT) ? "" : pool.name() + "-") + i))
        .toList();
  }

  /** Whether a claim exists already, also one that lacks the cluster's labels. */
  public boolean anyExists() {
    return !owned.of(PersistentVolumeClaim.class, PodRole.CLAIM_AGENT).isEmpty()
        || wanted().stream()
            .anyMatch(name ->
                reconciliation
                        .client()
                        .persistentVolumeClaims()
                        .inNamespace(reconciliation.context().namespace())
                        .withName(name)
                        .get()
                    != null);
  }

  /** A claim's name has its pool, so that the pool outlives the KurveDisk. */
  String poolOf(String claim) {
    int end = claim.lastIndexOf('-');
    return end < prefix().length() ? Pool.DEFAULT : claim.substring(prefix().length(), end);
  }

  private String prefix() {
    return reconciliation.name() + "-disk-";
  }

  /**
   * Makes the claims, and an agent for each that needs one.
   *
   * @param disks the cluster's own
   * @return what the first claim that is not usable waits for
   */
  public Optional<Finding> apply(List<KurveDisk> disks) {
    Set<String> unprepared = new TreeSet<>(wanted());
    for (KurveDisk disk : disks) {
      String name = disk.getSpec().volumeClaim();
      KurveDisk.Claim claim = DiskOwnership.claim(disk).orElseThrow();
      if (name != null && claim.formatted()) {
        unprepared.remove(name);
        recordDomain(name, claim.failureDomain());
      } else if (name != null) {
        unprepared.add(name);
      }
    }
    List<Finding> waits = new ArrayList<>();
    Set<String> needed = new TreeSet<>();
    for (String name : unprepared) {
      Optional<Finding> unavailable = ensureClaim(name);
      if (unavailable.isEmpty()) {
        needed.add(name);
        owned.apply(
            StatefulSet.class,
            reconciliation.manifests().claimAgent(name, poolOf(name), domain(name)));
      }
      unavailable.or(() -> agentTrouble(name)).ifPresent(waits::add);
    }
    owned.of(StatefulSet.class, PodRole.CLAIM_AGENT).stream()
        .filter(set -> !needed.contains(Owned.name(set)))
        .forEach(owned::delete);
    return waits.stream().findFirst();
  }

  /** The size of a claim that both its owner and its volume agree on; 0 while it has no volume. */
  long sizeBytes(String name) {
    return claim(name)
        .filter(claim -> claim.getStatus().getCapacity().containsKey("storage"))
        .map(claim ->
            Math.min(
                Quantities.bytes(String.valueOf(claim.getStatus().getCapacity().get("storage"))),
                Quantities.bytes(
                    String.valueOf(claim.getSpec().getResources().getRequests().get("storage")))))
        .orElse(0L);
  }

  /** Whether the claim is gone or about to go: the next of its name gets another volume. */
  boolean isDeleted(String name) {
    return claim(name).filter(claim -> !claim.isMarkedForDeletion()).isEmpty();
  }

  /** Empty if the claim exists now; one that exists is never changed. */
  private Optional<Finding> ensureClaim(String name) {
    Optional<PersistentVolumeClaim> there = claim(name);
    if (there.isPresent()) {
      return there
          .filter(PersistentVolumeClaim::isMarkedForDeletion)
          .map(_ ->
              Finding.not(
                  Reason.VolumeClaimWaits,
                  "claim %s is being deleted — delete the pods with the label %s=%s"
                      .formatted(name, DiskSites.CLAIM_LABEL, name)));
    }
    Optional<VolumeClaimsSpec> spec =
        reconciliation.spec().poolNamed(poolOf(name)).map(PoolSpec::volumeClaims);
    if (spec.isEmpty() || !wanted().contains(name)) {
      return Optional.of(
          Finding.not(Reason.NoSuchDisk, "claim " + name + " is gone — delete its KurveDisk"));
    }
    String className = spec.get().storageClassName();
    StorageClass storageClass =
        reconciliation.client().resources(StorageClass.class).withName(className).get();
    if (storageClass != null && storageClass.getProvisioner().equals(VolumeHandle.CSI_DRIVER)) {
      return Optional.of(
          Finding.not(
              Reason.Refused,
              "StorageClass %s is Kurve's own — name another in volumeClaims"
                  .formatted(className)));
    }
    owned.apply(
        PersistentVolumeClaim.class, reconciliation.manifests().volumeClaim(name, spec.get()));
    return Optional.empty();
  }

  private Optional<Finding> agentTrouble(String name) {
    Optional<Pod> pod = owned.named(Pod.class, name + "-0");
    return pod.filter(Pods::isReady).isPresent()
        ? Optional.empty()
        : Optional.of(
            Finding.not(
                Reason.VolumeClaimWaits,
                "claim %s is not attached yet: %s — see `kubectl describe --namespace %s pvc/%s pod/%s-0`; after correcting its class or size, delete the claim"
                    .formatted(
                        name,
                        pod.map(Pods::trouble).orElse("its pod does not exist"),
                        reconciliation.context().namespace(),
                        name,
                        name)));
  }

  void forgetDomain(String name) {
    claim(name)
        .ifPresent(claim -> {
          reconciliation
              .client()
              .resource(claim)
              .accept(latest -> latest.getMetadata().getAnnotations().remove(DOMAIN));
          // The rest of this pass reads the listed object.
          claim.getMetadata().getAnnotations().remove(DOMAIN);
        });
  }

  private void recordDomain(String name, String domain) {
    claim(name)
        .filter(_ -> domain(name).isEmpty())
        .ifPresent(claim ->
            reconciliation
                .client()
                .resource(claim)
                .accept(latest -> latest.getMetadata().getAnnotations().put(DOMAIN, domain)));
  }

  private Optional<String> domain(String name) {
    return claim(name).map(claim -> claim.getMetadata().getAnnotations().get(DOMAIN));
  }

  private Optional<PersistentVolumeClaim> claim(String name) {
    return owned.named(PersistentVolumeClaim.class, name);
  }
}

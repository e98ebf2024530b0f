package io.kurve.diagnosis.why;

import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.Pool;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Why a claim of one of Kurve's StorageClasses has no volume. */
record ProvisioningCauses(Inventory inventory, Resource claim, Resource storageClass) {

  Optional<Reason> find() {
    String object = "pvc/" + claim.name();
    Optional<Resource> event =
        inventory
            .latestEvent(claim, "ProvisioningFailed")
            // An event from before the class was corrected says nothing about it.
            .filter(found ->
                !Inventory.timeOf(found)
                    .isBefore(Instant.parse(storageClass.text("/metadata/creationTimestamp"))));
    if (event.isEmpty()) {
      return waitsForPod()
          ? Optional.empty()
          : Optional.of(
              new Reason(
                  "CLAIM_PENDING",
                  object,
                  "the CSI driver has neither created the volume nor refused it yet",
                  "wait, and fix any other problem that is listed; the driver keeps trying"));
    }
    return new ParameterCauses(inventory, storageClass)
        .find()
        .map(found -> found.as("WRONG_PARAMETER", "storageclass/" + storageClass.name()))
        .or(() -> fullPool(event.get()).map(found -> found.as("POOL_FULL", object)))
        .or(() ->
            Optional.of(
                Cause.ofEvent(event.get(), remedy(event.get().text("/message")))
                    .as("CLAIM_REFUSED", object)));
  }

  boolean waitsForPod() {
    return storageClass.text("/volumeBindingMode").equals("WaitForFirstConsumer")
        && claim.annotation("volume.kubernetes.io/selected-node").isEmpty();
  }

  /** A purge is suggested only on the MDS's word, because a tenant can write the event. */
  private Optional<Cause> fullPool(Resource event) {
    if (!Remedies.grpcStatusIn(event.text("/message")).equals("ResourceExhausted")) {
      return Optional.empty();
    }
    Cause unconfirmed =
        Cause.ofEvent(
            event, "if `kurve pool list` confirms that space is short, " + SpaceCauses.REMEDY);
    return inventory
        .clusterOf(storageClass)
        // The size of a claim in a bucket says nothing about the pool.
        .filter(_ -> objectStore().isEmpty())
        .flatMap(inventory::answersOf)
        .flatMap(answers ->
            new SpaceCauses(answers, storageClass.text("/parameters/pool", Pool.DEFAULT))
                .shortage(claim))
        .map(found -> new Cause(found.text() + "; " + unconfirmed.text(), found.remedy()))
        // The driver refuses a topology with the same status.
        .or(() -> Optional.of(unconfirmed).filter(_ -> !storageClass.has("/allowedTopologies")));
  }

  private String remedy(String refusal) {
    if (!storageClass.has("/parameters/cluster") && inventory.all("KurveCluster").count() > 1) {
      return "there are several KurveClusters: name one in the StorageClass, with the parameter cluster";
    }
    if (hasUnservedWriters()) {
      return "use ReadWriteOnce, or the StorageClass kurve-shared; a block volume with several writers needs volumeMode Block and allowSharedBlock, or volumeMode Block and the StorageClass kurve-vm";
    }
    return inventory
        .clusterOf(storageClass)
        .filter(_ ->
            Remedies.grpcStatusIn(refusal)
                .matches("FailedPrecondition|PermissionDenied|Unavailable"))
        .flatMap(cluster -> new BucketCauses(inventory, cluster).checksOf(objectStore()))
        .orElse(Remedies.ofFailedCall(refusal, claim.kubectl("describe pvc/" + claim.name())));
  }

  private boolean hasUnservedWriters() {
    return claim.list("/spec/accessModes").anyMatch(mode -> mode.text("").equals("ReadWriteMany"))
        && !new ParameterCauses(inventory, storageClass).isShared()
        && !(claim.text("/spec/volumeMode").equals("Block")
            && (storageClass.is("/parameters/allowSharedBlock")
                || storageClass.is("/parameters/migratable")));
  }

  private String objectStore() {
    return storageClass.text("/parameters/objectStore");
  }

  /** For a claim whose class does not exist, or that names none. */
  static Reason withoutClass(Inventory inventory, Resource claim) {
    String name = claim.text("/spec/storageClassName");
    List<String> classes =
        inventory
            .all("StorageClass")
            .filter(one -> one.text("/provisioner").equals(Inventory.DRIVER))
            .map(Resource::name)
            .toList();
    return new Reason(
        "NO_STORAGE_CLASS",
        "pvc/" + claim.name(),
        (name.isEmpty() ? "the claim names no StorageClass" : "there is no StorageClass " + name)
            + ", and no PersistentVolume matches the claim",
        "create the class, or delete the claim and create it with one of Kurve's classes: "
            + (classes.isEmpty() ? "there is none" : String.join(", ", classes)));
  }
}

package io.kurve.diagnosis.why;

import io.kurve.core.metadata.ClusterInspection.Reason;

/**
 * Trouble between a claim and the PersistentVolume that it names. No remedy may lead to two
 * PersistentVolumes with one handle, because deleting either claim would delete the data of both.
 */
final class BindingCauses {
  private BindingCauses() {}

  static Reason withoutVolume(Resource claim) {
    return new Reason(
        "VOLUME_MISSING",
        "pvc/" + claim.name(),
        "PersistentVolume " + Quote.unlessName(claim.text("/spec/volumeName")) + " does not exist",
        claim.text("/status/phase").equals("Pending")
            ? "if a KurveRestore has created the claim, see `kubectl get kurverestores --all-namespaces`: the claim waits for its copy, or for a standby's promotion; otherwise create the PersistentVolume, or create the claim again without volumeName"
            : "create it with the handle that `kubectl get kurvevolumes --output wide` shows for it; `kurve volume list --deleted` shows the recycle bin");
  }

  /** Also if that is an earlier claim of the same name. */
  static boolean isOfAnotherClaim(Resource volume, Resource claim) {
    String uid = claim.text("/metadata/uid");
    return !volume.text("/spec/claimRef/namespace", claim.namespace()).equals(claim.namespace())
        || !volume.text("/spec/claimRef/name", claim.name()).equals(claim.name())
        || !volume.text("/spec/claimRef/uid", uid).equals(uid);
  }

  static Reason taken(Resource volume, Resource claim) {
    boolean released = volume.text("/status/phase").equals("Released");
    return new Reason(
        "VOLUME_TAKEN",
        "pvc/" + claim.name(),
        "PersistentVolume %s belongs to %s claim, %s in namespace %s"
            .formatted(
                volume.name(),
                released ? "a deleted" : "another",
                volume.text("/spec/claimRef/name"),
                volume.text("/spec/claimRef/namespace")),
        "create this claim again with another volumeName, or with none"
            + (released && isRetained(volume)
                ? "; or, to give it the deleted claim's data, run `kubectl patch pv %s --patch '{\"spec\": {\"claimRef\": {\"namespace\": \"%s\", \"name\": \"%s\", \"uid\": null}}}'`"
                    .formatted(volume.name(), claim.namespace(), claim.name())
                : ""));
  }

  /** The start of a remedy that lets the volume's claim go. */
  static String howToKeep(Resource volume) {
    return isRetained(volume)
        ? ""
        : "the volume is deleted with the claim: to keep its data, first run `kubectl patch pv %s --patch '{\"spec\": {\"persistentVolumeReclaimPolicy\": \"Retain\"}}'`; "
            .formatted(volume.name());
  }

  private static boolean isRetained(Resource volume) {
    return volume.text("/spec/persistentVolumeReclaimPolicy").equals("Retain");
  }
}

package io.kurve.csi.controller;

import io.grpc.Status;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.ClaimHolds;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.SavedClaim;
import io.kurve.csi.call.CsiException;
import io.kurve.csi.v1.CreateVolumeRequest;
import java.util.Map;

/**
 * Keeps a claim from getting an empty volume while its recovered volume is waiting (rule 61), or
 * while a restore may have its data (rule R4).
 */
final class ReservedClaims {
  private static final String NAMESPACE = "csi.storage.k8s.io/pvc/namespace";
  private static final String NAME = "csi.storage.k8s.io/pvc/name";

  private ReservedClaims() {}

  /**
   * @param parameters with the claim's name, which the provisioner adds for {@code
   *     --extra-create-metadata}
   */
  static void refuse(Provisioning mds, Map<String, String> parameters) {
    String namespace = parameters.get(NAMESPACE);
    String name = parameters.get(NAME);
    if (namespace != null
        && name != null
        && isReserved(mds, SavedClaim.Kind.VOLUME.key(namespace, name))) {
      throw new CsiException(
          Status.Code.FAILED_PRECONDITION,
          "claim %s/%s gets no new volume, because its earlier volume has been recovered"
              .formatted(namespace, name),
          "wait a minute; if the claim does not bind, give it the size, modes and attributes class of its PersistentVolume in `kubectl get pv`, or delete that PersistentVolume to start empty");
    }
  }

  static void refuseHeld(ClaimHolds holds, String cluster, CreateVolumeRequest request) {
    String namespace = request.getParametersMap().get(NAMESPACE);
    String name = request.getParametersMap().get(NAME);
    if (namespace == null || name == null) {
      return;
    }
    ClaimHolds.Hold hold = holds.find(cluster, namespace, name, request.getName()).orElse(null);
    if (hold != null) {
      String claim = namespace + "/" + name;
      throw new CsiException(
          Status.Code.FAILED_PRECONDITION,
          "claim %s gets no new volume, because KurveRestore %s may have its data"
              .formatted(claim, hold.restore()),
          "wait for that restore, or follow its message if it has failed; or, to start empty, run "
              + ClaimHolds.skipCommand(
                  hold.restoreNamespace(), hold.restore(), request.getName(), claim));
    }
  }

  private static boolean isReserved(Provisioning mds, String key) {
    try {
      return Stages.await(mds.savedClaims(key, 1)).stream()
          .anyMatch(claim -> claim.key().equals(key) && claim.reserved());
    } catch (KurveException e) {
      // During an upgrade, the MDS may be of a release that saves no claims.
      if (e.code() == ErrorCode.UNSUPPORTED) {
        return false;
      }
      throw e;
    }
  }
}

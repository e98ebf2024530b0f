package io.kurve.operator.backup;

import io.kurve.core.metadata.ClaimHolds;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.kubernetes.Owned;
import java.util.Optional;

/** The commands that the status of a restore of namespaces offers, and the user's answers. */
record UserSteps(KurveRestore restore) {
  private static final int TOKEN_DIGITS = 12;

  /** The claim's name in this cluster. */
  ClaimName target(ClaimName claim) {
    return new ClaimName(
        Optional.ofNullable(restore.getSpec().target())
            .map(KurveRestore.Target::namespace)
            .orElse(claim.namespace()),
        claim.name());
  }

  /** Includes the restore's uid, so an annotation in a copied manifest gives up nothing. */
  private String token(ClaimName claim) {
    return Owned.digest(restore.getMetadata().getUid() + claim).substring(0, TOKEN_DIGITS);
  }

  /** Whether the user has run {@link #skip}. */
  boolean isGivenUp(ClaimName claim) {
    return restore
        .getMetadata()
        .getAnnotations()
        .containsKey(ClaimHolds.SKIP_ANNOTATION + token(claim));
  }

  String skip(ClaimName claim) {
    return ClaimHolds.skipCommand(
        namespace(), Owned.name(restore), token(claim), target(claim).toString());
  }

  String promoteNow() {
    return "`kubectl --namespace %s patch kurverestore/%s --type merge --patch '{\"spec\": {\"promote\": \"Now\"}}'`"
        .formatted(namespace(), Owned.name(restore));
  }

  String deleteChild(RestorePorts.Child child) {
    return "`kubectl --namespace %s delete kurverestore/%s`".formatted(namespace(), child.name());
  }

  static String deleteClaim(ClaimName target) {
    return "`kubectl --namespace %s delete pvc/%s`".formatted(target.namespace(), target.name());
  }

  private String namespace() {
    return restore.getMetadata().getNamespace();
  }
}

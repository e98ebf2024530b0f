package io.kurve.operator.backup;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.Namespace;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.reconcile.OperatorContext;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The KurveRestores that a restore of namespaces has for its claims. Kubernetes deletes them with
 * it.
 */
final class ChildRestores {
  private static final int MAX_READABLE_CHARACTERS = 200;
  private static final int HASH_DIGITS = 8;

  private final OperatorContext context;
  private final KurveRestore parent;
  private final Map<String, KurveRestore> byClaim = new HashMap<>();

  /**
   * @param restores all restores of single claims
   */
  ChildRestores(OperatorContext context, KurveRestore parent, List<KurveRestore> restores) {
    this.context = context;
    this.parent = parent;
    restores.stream()
        .filter(one ->
            RestoreTarget.parentOf(one, context.namespace())
                .equals(Optional.of(parent.getMetadata().getUid())))
        .forEach(child ->
            byClaim.put(
                BackupSearch.sourceNamespace(child) + "/" + child.getSpec().source().onlyClaim(),
                child));
  }

  Optional<KurveRestore> of(PlannedClaim claim) {
    return Optional.ofNullable(byClaim.get(claim.title()));
  }

  Optional<RestoreTarget> targetOf(PlannedClaim claim) {
    return of(claim).map(child -> RestoreTarget.of(child, context.namespace()));
  }

  private String namespaceOf(PlannedClaim claim) {
    return Optional.ofNullable(parent.getSpec().target())
        .map(KurveRestore.Target::namespace)
        .orElse(claim.namespace);
  }

  boolean hasCreated(PlannedClaim claim) {
    return claim.phase == KurveRestore.Phase.Completed
        || targetOf(claim)
            .flatMap(target -> target.findClaim(context.client()).filter(target::owns))
            .isPresent();
  }

  /** Describes the first of these claims whose name another claim has taken. */
  Optional<String> foreignClaim(List<PlannedClaim> claims) {
    return claims.stream()
        .flatMap(claim -> targetOf(claim).stream())
        .filter(target ->
            target.findClaim(context.client()).filter(found -> !target.owns(found)).isPresent())
        .findFirst()
        .map(target ->
            "claim %s exists, and is never overwritten, so its group cannot be promoted — stop its application, and delete the claim"
                .formatted(target.title()));
  }

  /** By whatever means. */
  boolean isBound(PlannedClaim claim) {
    PersistentVolumeClaim found =
        context
            .client()
            .persistentVolumeClaims()
            .inNamespace(namespaceOf(claim))
            .withName(claim.name)
            .get();
    return found != null && "Bound".equals(found.getStatus().getPhase());
  }

  /**
   * Also creates the claim's namespace. The child waits until the parent's status has its backup.
   */
  void create(PlannedClaim claim) {
    KubernetesClient client = context.client();
    if (client.namespaces().withName(namespaceOf(claim)).get() == null) {
      Namespace namespace = new Namespace();
      namespace.setMetadata(new ObjectMeta());
      namespace.getMetadata().setName(namespaceOf(claim));
      client.resource(namespace).create();
    }
    String readable =
        String.join("-", Owned.name(parent), claim.namespace, claim.name).replace('.', '-');
    String uid = parent.getMetadata().getUid();
    ObjectNode child = JsonNodeFactory.instance.objectNode();
    child
        .withObject("/metadata")
        .put("namespace", context.namespace())
        .put(
            "name",
            readable.substring(0, Math.min(readable.length(), MAX_READABLE_CHARACTERS))
                + "-"
                + Owned.digest(uid + claim.title()).substring(0, HASH_DIGITS))
        .putObject("labels")
        .put(RestoreTarget.PARENT, uid);
    child
        .withObject("/spec")
        .put("cluster", parent.getSpec().cluster())
        .put("objectStore", parent.getSpec().objectStore());
    child.withObject("/spec/source").put("namespace", claim.namespace).put("claim", claim.name);
    child.withObject("/spec/target").put("namespace", namespaceOf(claim));
    claim.volume.ifPresent(
        name -> child.withObject("/metadata/annotations").put(RestoreTarget.VOLUME, name));
    KurveRestore wanted =
        client
            .getKubernetesSerialization()
            .convertValue(Ownership.setOwner(child, parent), KurveRestore.class);
    byClaim.put(claim.title(), client.resource(wanted).create());
  }
}

package io.kurve.operator.backup;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.reconcile.OperatorContext;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The KurveRestores that a restore of namespaces has for its claims. Kubernetes deletes them with
 * it.
 */
final class ChildRestores implements RestorePorts.Resources {
  private static final int MAX_READABLE_CHARACTERS = 200;
  private static final int HASH_DIGITS = 8;

  private final OperatorContext context;
  private final KurveRestore parent;
  private final Map<ClaimName, KurveRestore> byClaim = new HashMap<>();

  /** One pass sees each claim in one state. */
  private final Map<ClaimName, Optional<RestorePorts.Claim>> claims = new HashMap<>();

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
                new ClaimName(
                    BackupSearch.sourceNamespace(child), child.getSpec().source().onlyClaim()),
                child));
  }

  @Override
  public Optional<RestorePorts.Child> child(ClaimName claim) {
    return Optional.ofNullable(byClaim.get(claim)).map(this::describe);
  }

  private RestorePorts.Child describe(KurveRestore child) {
    Optional<KurveRestore.Status> status = Optional.ofNullable(child.getStatus());
    return new RestorePorts.Child(
        Owned.name(child),
        RestoreTarget.of(child, context.namespace()).volume(),
        Restores.phaseOf(child),
        status.map(KurveRestore.Status::taken).map(Instant::parse),
        status.map(KurveRestore.Status::conditions).orElse(List.of()).stream()
            .map(Condition::message)
            .collect(Collectors.joining()));
  }

  Optional<RestoreTarget> targetOf(ClaimName claim) {
    return Optional.ofNullable(byClaim.get(claim))
        .map(child -> RestoreTarget.of(child, context.namespace()));
  }

  @Override
  public Optional<RestorePorts.Claim> claim(ClaimName claim) {
    ClaimName target = new UserSteps(parent).target(claim);
    return claims.computeIfAbsent(
        claim,
        _ ->
            Optional.ofNullable(
                    context
                        .client()
                        .persistentVolumeClaims()
                        .inNamespace(target.namespace())
                        .withName(target.name())
                        .get())
                .map(ChildRestores::describe));
  }

  private static RestorePorts.Claim describe(PersistentVolumeClaim claim) {
    return new RestorePorts.Claim(
        claim.isMarkedForDeletion()
            ? ""
            : Objects.requireNonNullElse(claim.getSpec().getVolumeName(), ""),
        "Bound".equals(claim.getStatus().getPhase()),
        String.valueOf(claim.getSpec().getResources().getRequests().get("storage")));
  }

  @Override
  public void store(
      Map<String, Finding> findings, Function<List<Condition>, KurveRestore.Status> status) {
    Restores.write(context, parent, findings, status);
  }

  @Override
  public void createChild(ClaimName claim, Optional<String> volume) {
    KubernetesClient client = context.client();
    String readable =
        String.join("-", Owned.name(parent), claim.namespace(), claim.name()).replace('.', '-');
    String uid = parent.getMetadata().getUid();
    ObjectNode child = JsonNodeFactory.instance.objectNode();
    child
        .withObject("/metadata")
        .put("namespace", context.namespace())
        .put(
            "name",
            readable.substring(0, Math.min(readable.length(), MAX_READABLE_CHARACTERS))
                + "-"
                + Owned.digest(uid + claim).substring(0, HASH_DIGITS))
        .putObject("labels")
        .put(RestoreTarget.PARENT, uid);
    child
        .withObject("/spec")
        .put("cluster", parent.getSpec().cluster())
        .put("objectStore", parent.getSpec().objectStore());
    child.withObject("/spec/source").put("namespace", claim.namespace()).put("claim", claim.name());
    child
        .withObject("/spec/target")
        .put("namespace", new UserSteps(parent).target(claim).namespace());
    volume.ifPresent(
        name -> child.withObject("/metadata/annotations").put(RestoreTarget.VOLUME, name));
    KurveRestore wanted =
        client
            .getKubernetesSerialization()
            .convertValue(Ownership.setOwner(child, parent), KurveRestore.class);
    byClaim.put(claim, client.resource(wanted).create());
  }
}

package io.kurve.operator.volume;

import io.kurve.core.metadata.ClusterInspection.ClusterStatus;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SpaceUsage;
import io.kurve.core.security.MasterKeyName;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveVolume;
import io.kurve.operator.api.Reason;
import io.kurve.operator.engine.Answer;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import io.kurve.operator.kubernetes.Quantities;
import io.kurve.operator.pool.PoolName;
import io.kurve.operator.reconcile.OperatorContext;
import io.kurve.operator.reconcile.Reconciliation;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Shows each volume and each shared file system of a cluster as a KurveVolume. */
public final class Mirrors {

  private static final String LABEL = "[a-z0-9]([-a-z0-9]*[a-z0-9])?";

  private Mirrors() {}

  public static void reconcile(
      Reconciliation reconciliation, ClusterStatus status, List<SharedFileSystem> fileSystems) {
    // Before the volumes: one that is made in between is not taken for one that is gone.
    List<KurveVolume> objects = Pages.all(reconciliation.client().resources(KurveVolume.class));
    Optional<List<Provisioned>> volumes =
        Answer.of(reconciliation.engine().provisioning().allProvisioned()).value();
    if (volumes.isEmpty()) {
      return;
    }
    Map<String, KurveVolume> byName = new HashMap<>();
    objects.forEach(object -> byName.put(Owned.name(object), object));
    Set<String> shown = new HashSet<>();
    Optional<SpaceUsage.Report> usage =
        Answer.of(reconciliation.engine().spaceUsage().usage()).value();
    List<VolumeView> views =
        Stream.concat(
                volumes.get().stream()
                    .map(volume -> VolumeView.of(reconciliation.id(), volume, status, usage)),
                fileSystems.stream()
                    .flatMap(one -> VolumeView.of(reconciliation.id(), one, status).stream()))
            .toList();
    for (VolumeView volume : views) {
      String name = name(reconciliation, volume, byName, shown);
      KurveVolume object = byName.get(name);
      shown.add(name);
      // One that a user has made is kept by its own reconciler.
      if (object == null || isMirror(reconciliation, object)) {
        KurveVolume mirror = object == null ? create(reconciliation, name, volume) : object;
        Finding health = volume.health();
        Optional<Finding> growth =
            Growth.follow(reconciliation.context(), mirror, volume.sizeBytes());
        show(
            reconciliation.context(),
            mirror,
            volume,
            health.holds() ? growth.or(() -> wishes(mirror, volume)).orElse(health) : health);
      }
    }
    objects.stream()
        .filter(object -> isMirror(reconciliation, object) && !shown.contains(Owned.name(object)))
        // Not one that a user has just taken over.
        .forEach(object ->
            reconciliation
                .client()
                .resource(object)
                .lockResourceVersion(object.getMetadata().getResourceVersion())
                .delete());
  }

  /** Empty unless somebody has changed a mirror, and expects something of that. */
  private static Optional<Finding> wishes(KurveVolume mirror, VolumeView volume) {
    KurveVolume.Spec spec = mirror.getSpec();
    return spec.deletionPolicy() == KurveVolume.DeletionPolicy.Retain
            && Quantities.bytes(spec.size()) <= volume.sizeBytes()
        ? Optional.empty()
        : Optional.of(
            new Finding(
                true,
                Reason.OnlyShown,
                "this object only mirrors its volume, so changes to its spec have no effect — change the claim; if there is no claim, take the object over: kubectl label kurvevolume %s %s-"
                    .formatted(Owned.name(mirror), KurveVolume.MIRROR)));
  }

  static boolean isMirror(Reconciliation reconciliation, KurveVolume object) {
    return Owned.label(object, KurveVolume.MIRROR).equals(reconciliation.name());
  }

  /**
   * Its own, unless Kubernetes takes no such name, or another pool or the other kind has it.
   *
   * @param taken in this pass, in which block volumes come first
   */
  private static String name(
      Reconciliation reconciliation,
      VolumeView volume,
      Map<String, KurveVolume> byName,
      Set<String> taken) {
    KurveVolume other = byName.get(volume.name());
    boolean free =
        other == null
            || (PoolName.parse(other.getSpec().pool())
                    .equals(new PoolName(reconciliation.name(), volume.pool()))
                && canShow(reconciliation, other, volume.kind()));
    return free
            && !taken.contains(volume.name())
            && volume.name().matches(LABEL + "(\\." + LABEL + ")*")
        ? volume.name()
        : reconciliation.name() + "-volume-" + volume.id();
  }

  /** A user's new object asks for a block volume. */
  private static boolean canShow(
      Reconciliation reconciliation, KurveVolume object, KurveVolume.Kind kind) {
    return Optional.ofNullable(object.getStatus())
        .map(KurveVolume.Status::kind)
        .map(kind::equals)
        .orElse(kind == KurveVolume.Kind.BlockVolume || isMirror(reconciliation, object));
  }

  private static KurveVolume create(Reconciliation reconciliation, String name, VolumeView volume) {
    KurveVolume object = new KurveVolume();
    object.getMetadata().setName(name);
    object.getMetadata().setLabels(Map.of(KurveVolume.MIRROR, reconciliation.name()));
    object.setSpec(
        new KurveVolume.Spec(
            new PoolName(reconciliation.name(), volume.pool()).toString(),
            Quantities.of(Growth.arrivedBytes(reconciliation.client(), volume)),
            volume.shared(),
            KurveVolume.DeletionPolicy.Retain,
            volume.masterKey().map(MasterKeyName::value).orElse(null)));
    return reconciliation.client().resource(object).create();
  }

  static void show(OperatorContext context, KurveVolume object, VolumeView volume, Finding health) {
    if (health.reason() == Reason.FileSystemFailed) {
      Claims.tellOnce(context, object, health);
    }
    context
        .statuses()
        .write(
            object,
            KurveVolume.Status::conditions,
            Map.of(Condition.READY, health),
            conditions ->
                new KurveVolume.Status(
                    volume.handle(),
                    volume.kind(),
                    Quantities.of(volume.sizeBytes()),
                    volume.usedBytes().map(Quantities::of).orElse(null),
                    volume.nodes().isEmpty() ? null : String.join(",", volume.nodes()),
                    conditions));
  }
}

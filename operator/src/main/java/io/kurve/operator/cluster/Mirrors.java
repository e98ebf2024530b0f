package io.kurve.operator.cluster;

import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.ClusterInspection.ClusterStatus;
import io.kurve.core.metadata.ClusterInspection.Health;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveVolume;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Owned;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Shows each volume of a cluster as a KurveVolume. */
final class Mirrors {

  private static final String LABEL = "[a-z0-9]([-a-z0-9]*[a-z0-9])?";

  private Mirrors() {}

  static void reconcile(Reconciliation reconciliation, ClusterStatus status) {
    // Before the volumes: one that is made in between is not taken for one that is gone.
    List<KurveVolume> objects =
        reconciliation.client().resources(KurveVolume.class).list().getItems();
    Optional<List<Provisioned>> volumes =
        Answer.of(reconciliation.engine().provisioning().allProvisioned()).value();
    if (volumes.isEmpty()) {
      return;
    }
    Map<String, KurveVolume> byName = new HashMap<>();
    objects.forEach(object -> byName.put(Owned.name(object), object));
    Set<String> shown = new HashSet<>();
    for (Provisioned volume : volumes.get()) {
      String name = name(reconciliation, volume.volume(), byName);
      KurveVolume object = byName.get(name);
      // One that a user has made is kept by its own reconciler.
      if (object == null || isMirror(reconciliation, object)) {
        shown.add(name);
        KurveVolume mirror =
            object == null ? create(reconciliation, name, volume.volume()) : object;
        Finding health = health(volume, status);
        Optional<Finding> growth =
            Growth.follow(reconciliation.context(), mirror, volume.volume().sizeBytes());
        show(
            reconciliation.context(),
            mirror,
            reconciliation.id(),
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
  private static Optional<Finding> wishes(KurveVolume mirror, Provisioned volume) {
    KurveVolume.Spec spec = mirror.getSpec();
    return spec.deletionPolicy() == KurveVolume.DeletionPolicy.Retain
            && Quantities.bytes(spec.size()) <= volume.volume().sizeBytes()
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

  /** Its own, unless Kubernetes takes no such name or another cluster has it. */
  private static String name(
      Reconciliation reconciliation, Volume volume, Map<String, KurveVolume> byName) {
    KurveVolume other = byName.get(volume.name());
    boolean free = other == null || other.getSpec().pool().equals(reconciliation.name());
    return free && volume.name().matches(LABEL + "(\\." + LABEL + ")*")
        ? volume.name()
        : reconciliation.name() + "-volume-" + volume.id().value();
  }

  private static KurveVolume create(Reconciliation reconciliation, String name, Volume volume) {
    KurveVolume object = new KurveVolume();
    object.getMetadata().setName(name);
    object.getMetadata().setLabels(Map.of(KurveVolume.MIRROR, reconciliation.name()));
    object.setSpec(
        new KurveVolume.Spec(
            reconciliation.name(),
            Quantities.of(Growth.arrivedBytes(reconciliation.client(), volume)),
            volume.shared(),
            KurveVolume.DeletionPolicy.Retain));
    return reconciliation.client().resource(object).create();
  }

  static void show(
      OperatorContext context,
      KurveVolume object,
      ClusterId cluster,
      Provisioned volume,
      Finding health) {
    if (health.reason() == Reason.FileSystemFailed) {
      Claims.tellOnce(context, object, health);
    }
    String nodes =
        volume.use().attachments().stream()
            .map(Attachment::host)
            .distinct()
            .collect(Collectors.joining(","));
    context
        .statuses()
        .write(
            object,
            KurveVolume.Status::conditions,
            Map.of(Condition.READY, health),
            conditions ->
                new KurveVolume.Status(
                    new VolumeHandle(cluster, volume.volume().id()).toString(),
                    Quantities.of(volume.volume().sizeBytes()),
                    Quantities.of(volume.volume().mappedBytes()),
                    nodes.isEmpty() ? null : nodes,
                    conditions));
  }

  /** A volume's chunks are spread over the pool: it is as well as the pool's copysets are. */
  static Finding health(Provisioned volume, ClusterStatus status) {
    String see = " — see status.problems of its KurveCluster";
    if (status.health() == Health.STALLED) {
      return Finding.not(
          Reason.Stalled, "some of the pool's data has no majority: I/O may stall" + see);
    }
    if (volume.fileSystemFailure().isPresent()) {
      return Finding.not(
          Reason.FileSystemFailed,
          "the volume's file system has failed: "
              + volume.fileSystemFailure().get()
              + " — delete the pods that have it mounted; it is then checked and mounted again for"
              + " the next pod");
    }
    for (Attachment attachment : volume.use().attachments()) {
      if (attachment.state() == Attachment.State.LEASE_EXPIRED) {
        return new Finding(
            true,
            Reason.HostSilent,
            "node "
                + attachment.host()
                + " has the volume attached and is unresponsive — if the node is dead and failover"
                + " does not move the pod, taint the node out-of-service");
      }
    }
    return status.reasons().stream().anyMatch(reason -> reason.code().equals("COPYSET_DEGRADED"))
        ? new Finding(true, Reason.Degraded, "some of the pool's data lacks a replica" + see)
        : Finding.good("all replicas are available");
  }
}

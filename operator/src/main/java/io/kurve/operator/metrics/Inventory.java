package io.kurve.operator.metrics;

import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.api.KurveSchedule;
import io.kurve.operator.cluster.Clusters;
import io.kurve.operator.kubernetes.OptionalKinds;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import io.kurve.operator.reconcile.OperatorContext;
import io.kurve.operator.reconcile.SurveyTimer;
import io.kurve.operator.volume.VolumeNames;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What the operator's metrics are made from.
 *
 * @param names of volumes, by cluster and handle
 */
public record Inventory(
    Map<String, Map<String, String>> names,
    List<Binding> bindings,
    List<KurveSchedule> schedules,
    List<KurveRestore> standbys) {

  static final Inventory EMPTY = new Inventory(Map.of(), List.of(), List.of(), List.of());

  /** A PersistentVolume of Kurve's, and the claim that it is bound to. */
  record Binding(String handle, String namespace, String claim, Instant created) {
    static Optional<Binding> of(PersistentVolume volume) {
      return Optional.ofNullable(volume.getSpec().getCsi())
          .filter(csi -> VolumeHandle.CSI_DRIVER.equals(csi.getDriver()))
          .filter(_ -> "Bound".equals(volume.getStatus().getPhase()))
          .flatMap(csi ->
              Optional.ofNullable(volume.getSpec().getClaimRef())
                  .map(claim ->
                      new Binding(
                          csi.getVolumeHandle(),
                          claim.getNamespace(),
                          claim.getName(),
                          Instant.parse(volume.getMetadata().getCreationTimestamp()))));
    }
  }

  /**
   * @param timer says when the volumes are read again; the other parts are read every time
   */
  public Inventory refreshed(OperatorContext context, Clusters clusters, SurveyTimer timer) {
    KubernetesClient client = context.client();
    Instant now = context.clock().instant();
    boolean due = timer.isDue(now);
    Inventory next =
        new Inventory(
            due ? currentNames(client, clusters) : names,
            due ? Pages.extract(client.persistentVolumes(), Binding::of) : bindings,
            OptionalKinds.list(client.resources(KurveSchedule.class)).orElse(List.of()),
            OptionalKinds.list(
                    client.resources(KurveRestore.class).inNamespace(context.namespace()))
                .orElse(List.of())
                .stream()
                .filter(restore -> restore.getSpec().standby() != null)
                .toList());
    if (due) {
      timer.surveyed(now, next.bindings().size());
    }
    return next;
  }

  /** A cluster whose MDS does not answer keeps its names: alerts need them most then. */
  private Map<String, Map<String, String>> currentNames(
      KubernetesClient client, Clusters clusters) {
    Map<String, Map<String, String>> current = new HashMap<>();
    for (KurveCluster cluster : Pages.all(client.resources(KurveCluster.class))) {
      String name = Owned.name(cluster);
      current.put(
          name,
          clusters.open(name).flatMap(VolumeNames::of).orElse(names.getOrDefault(name, Map.of())));
    }
    return current;
  }
}

package io.kurve.operator.cluster;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apps.DaemonSet;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.reconcile.Reconciliation;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A cluster's keepers. An upgrade changes their DaemonSet, but replaces no pod (rule 31). */
final class Keepers {
  private static final Logger LOG = LoggerFactory.getLogger(Keepers.class);

  static final String AUTOSCALER_EVICTS = "cluster-autoscaler.kubernetes.io/enable-ds-eviction";

  private Keepers() {}

  static void apply(Reconciliation reconciliation) {
    Owned owned = reconciliation.owned();
    owned.apply(DaemonSet.class, reconciliation.manifests().daemonSet(PodRole.KEEPER));
    owned.of(Pod.class, PodRole.KEEPER).stream()
        .filter(pod -> !pod.getMetadata().getAnnotations().containsKey(AUTOSCALER_EVICTS))
        .forEach(pod -> annotate(reconciliation, pod));
  }

  /** A refusal, as by an admission policy, must not hold up the rest of the cluster. */
  private static void annotate(Reconciliation reconciliation, Pod earlier) {
    try {
      reconciliation
          .client()
          .resource(earlier)
          .patch(
              PatchContext.of(PatchType.JSON_MERGE),
              "{\"metadata\":{\"annotations\":{\"%s\":\"false\"}}}".formatted(AUTOSCALER_EVICTS));
    } catch (KubernetesClientException e) {
      LOG.warn(
          "the annotation of pod {} is left for the next attempt: {}",
          Owned.name(earlier),
          e.getMessage());
    }
  }
}

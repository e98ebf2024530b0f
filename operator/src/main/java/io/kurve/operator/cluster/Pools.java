package io.kurve.operator.cluster;

import io.kurve.core.metadata.VolumeAdmin.PolicyChange;
import io.kurve.core.metadata.VolumePolicy;
import io.kurve.core.unit.TimeSpan;
import io.kurve.operator.api.ClusterSpec;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.KurvePool;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Owned;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The one pool of a cluster as a KurvePool: its defaults go to the MDS, its figures come from
 * there.
 */
final class Pools {

  private static final KurvePool.Status UNKNOWN = new KurvePool.Status(null, null, List.of());

  private Pools() {}

  static void reconcile(Reconciliation reconciliation, KurvePool.Status figures, Finding ready) {
    List<KurvePool> pools =
        new ArrayList<>(reconciliation.client().resources(KurvePool.class).list().getItems());
    if (pools.stream().noneMatch(pool -> Owned.name(pool).equals(reconciliation.name()))) {
      Answer.of(reconciliation.engine().volumes().policy())
          .value()
          .ifPresent(policy -> pools.add(create(reconciliation, policy)));
    }
    for (KurvePool pool : pools) {
      if (pool.getSpec().cluster().equals(reconciliation.name())) {
        boolean own =
            Owned.name(pool).equals(reconciliation.name())
                && pool.getSpec().equals(spec(reconciliation, pool.getSpec().volumeDefaults()));
        Finding finding =
            own
                ? applyDefaults(reconciliation, pool.getSpec().volumeDefaults()).orElse(ready)
                : Finding.not(
                    Reason.OnePoolOnly,
                    "only one pool per cluster is supported; it has the cluster's name and matches"
                        + " the cluster's spec.pool — delete this pool");
        show(reconciliation, pool, finding, own ? figures : UNKNOWN);
      } else if (reconciliation.client().resources(KurveCluster.class).list().getItems().stream()
          .noneMatch(cluster -> Owned.name(cluster).equals(pool.getSpec().cluster()))) {
        String why =
            "there is no KurveCluster "
                + pool.getSpec().cluster()
                + " — apply it, or delete this pool";
        show(reconciliation, pool, Finding.not(Reason.NoSuchCluster, why), UNKNOWN);
      }
    }
  }

  private static void show(
      Reconciliation reconciliation, KurvePool pool, Finding finding, KurvePool.Status figures) {
    reconciliation
        .context()
        .statuses()
        .write(
            pool,
            KurvePool.Status::conditions,
            Map.of(Condition.READY, finding),
            conditions -> new KurvePool.Status(figures.capacity(), figures.free(), conditions));
  }

  /** With what the MDS has: one that is made anew changes nothing. */
  private static KurvePool create(Reconciliation reconciliation, VolumePolicy policy) {
    Duration retention = policy.retention();
    String kept =
        retention.toSeconds() < 10_000 && retention.toSeconds() % 3600 != 0
            ? retention.toSeconds() + "s"
            : Math.min(9999, Math.ceilDiv(retention.toSeconds(), 3600)) + "h";
    KurvePool pool = new KurvePool();
    pool.getMetadata().setName(reconciliation.name());
    pool.setSpec(
        spec(reconciliation, new KurvePool.VolumeDefaults(kept, policy.overcommitPercent())));
    return reconciliation.client().resource(pool).create();
  }

  private static KurvePool.Spec spec(
      Reconciliation reconciliation, KurvePool.VolumeDefaults defaults) {
    ClusterSpec cluster = reconciliation.spec();
    return new KurvePool.Spec(
        reconciliation.name(),
        cluster.pool().replicas(),
        cluster.failureDomainLabel(),
        cluster.pool().deviceClass(),
        defaults);
  }

  /** Empty when they hold. The MDS writes nothing when they did before. */
  private static Optional<Finding> applyDefaults(
      Reconciliation reconciliation, KurvePool.VolumeDefaults defaults) {
    PolicyChange change =
        new PolicyChange(
            Optional.of(defaults.overcommitPercent()),
            Optional.of(TimeSpan.parse(defaults.retention())));
    return Answer.of(reconciliation.engine().volumes().changePolicy(change))
        .failure()
        .map(failure -> Finding.not(Reason.ClusterNotReady, failure.oneLine()));
  }
}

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

  static void keep(Pass pass, KurvePool.Status figures, Finding ready) {
    List<KurvePool> pools =
        new ArrayList<>(pass.client().resources(KurvePool.class).list().getItems());
    if (pools.stream().noneMatch(pool -> Owned.name(pool).equals(pass.name()))) {
      Answer.of(pass.engine().volumes().policy())
          .value()
          .ifPresent(policy -> pools.add(create(pass, policy)));
    }
    for (KurvePool pool : pools) {
      if (pool.getSpec().cluster().equals(pass.name())) {
        boolean own =
            Owned.name(pool).equals(pass.name())
                && pool.getSpec().equals(spec(pass, pool.getSpec().volumeDefaults()));
        Finding finding =
            own
                ? applyDefaults(pass, pool.getSpec().volumeDefaults()).orElse(ready)
                : Finding.not(
                    Reason.OnePoolOnly,
                    "a cluster has one pool for now, under its own name and as its spec.pool says — delete this one");
        show(pass, pool, finding, own ? figures : UNKNOWN);
      } else if (pass.client().resources(KurveCluster.class).list().getItems().stream()
          .noneMatch(cluster -> Owned.name(cluster).equals(pool.getSpec().cluster()))) {
        String why =
            "there is no KurveCluster "
                + pool.getSpec().cluster()
                + " — apply it, or delete this pool";
        show(pass, pool, Finding.not(Reason.NoSuchCluster, why), UNKNOWN);
      }
    }
  }

  private static void show(Pass pass, KurvePool pool, Finding finding, KurvePool.Status figures) {
    pass.around()
        .statuses()
        .write(
            pool,
            KurvePool.Status::conditions,
            Map.of(Condition.READY, finding),
            conditions -> new KurvePool.Status(figures.capacity(), figures.free(), conditions));
  }

  /** With what the MDS has: one that is made anew changes nothing. */
  private static KurvePool create(Pass pass, VolumePolicy policy) {
    Duration retention = policy.retention();
    String kept =
        retention.toSeconds() < 10_000 && retention.toSeconds() % 3600 != 0
            ? retention.toSeconds() + "s"
            : Math.min(9999, Math.ceilDiv(retention.toSeconds(), 3600)) + "h";
    KurvePool pool = new KurvePool();
    pool.getMetadata().setName(pass.name());
    pool.setSpec(spec(pass, new KurvePool.VolumeDefaults(kept, policy.overcommitPercent())));
    return pass.client().resource(pool).create();
  }

  private static KurvePool.Spec spec(Pass pass, KurvePool.VolumeDefaults defaults) {
    ClusterSpec cluster = pass.spec();
    return new KurvePool.Spec(
        pass.name(),
        cluster.pool().replicas(),
        cluster.failureDomainLabel(),
        cluster.pool().deviceClass(),
        defaults);
  }

  /** Empty when they hold. The MDS writes nothing when they did before. */
  private static Optional<Finding> applyDefaults(Pass pass, KurvePool.VolumeDefaults defaults) {
    PolicyChange change =
        new PolicyChange(
            Optional.of(defaults.overcommitPercent()),
            Optional.of(TimeSpan.parse(defaults.retention())));
    return Answer.of(pass.engine().volumes().changePolicy(change))
        .failure()
        .map(failure -> Finding.not(Reason.ClusterNotReady, failure.oneLine()));
  }
}

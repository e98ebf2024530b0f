package io.kurve.operator.pool;

import io.kurve.core.metadata.ClusterInspection.Health;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.VolumeAdmin.PolicyChange;
import io.kurve.core.metadata.VolumePolicy;
import io.kurve.core.unit.TimeSpan;
import io.kurve.operator.api.ClusterSpec;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.KurvePool;
import io.kurve.operator.api.PoolSpec;
import io.kurve.operator.api.Reason;
import io.kurve.operator.engine.Answer;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import io.kurve.operator.kubernetes.Quantities;
import io.kurve.operator.reconcile.Reconciliation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Shows each pool of a cluster as a KurvePool. The object of the pool default also sets the
 * cluster's defaults for volumes.
 */
public final class PoolObjects {
  private static final KurvePool.Status UNKNOWN = new KurvePool.Status(null, null, null, List.of());

  private final Reconciliation reconciliation;
  private final Finding ready;
  private final List<KurvePool> objects;

  /**
   * @param ready the cluster's condition
   */
  public PoolObjects(Reconciliation reconciliation, Finding ready) {
    this.reconciliation = reconciliation;
    this.ready = ready;
    this.objects = Pages.all(reconciliation.client().resources(KurvePool.class));
  }

  /**
   * @param pools empty if the MDS is of a release without pools
   * @param whole the cluster's figures, for that case
   */
  public void reconcile(List<Pool> pools, KurvePool.Status whole) {
    List<String> shown = new ArrayList<>();
    Optional<KurvePool> first =
        named(reconciliation.name())
            .map(object -> withRaisedReplicas(object, pools))
            .or(() -> createDefault(pools));
    if (first.isEmpty()) {
      return;
    }
    KurvePool.VolumeDefaults defaults = first.get().getSpec().volumeDefaults();
    ClusterSpec spec = reconciliation.spec();
    if (first.get().getSpec().equals(spec(spec.allPools().getFirst(), pools, defaults))) {
      Optional<Pool> pool = pools.stream().filter(one -> one.name().equals(Pool.DEFAULT)).findAny();
      show(
          first.get(),
          applyDefaults(defaults).or(() -> pool.map(this::finding)).orElse(ready),
          pool.map(this::figures).orElse(whole));
      shown.add(reconciliation.name());
    }
    for (Pool pool : pools) {
      if (!pool.name().equals(Pool.DEFAULT)) {
        String name = new PoolName(reconciliation.name(), pool.name()).toString();
        shown.add(name);
        // A pool that has left the spec keeps its object until the MDS has removed it.
        spec.poolNamed(pool.name())
            .map(wanted -> ensure(name, spec(wanted, pools, defaults)))
            .or(() -> named(name))
            .ifPresent(object -> show(object, finding(pool), figures(pool)));
      }
    }
    objects.stream().filter(object -> !shown.contains(Owned.name(object))).forEach(this::dismiss);
  }

  public static void deleteAll(Reconciliation reconciliation) {
    var objects = reconciliation.client().resources(KurvePool.class);
    Pages.all(objects.withLabel(Owned.CLUSTER, reconciliation.name()))
        .forEach(object -> reconciliation.client().resource(object).delete());
    objects.withName(reconciliation.name()).delete();
  }

  private KurvePool withRaisedReplicas(KurvePool object, List<Pool> pools) {
    KurvePool.Spec wanted =
        spec(reconciliation.spec().allPools().getFirst(), pools, object.getSpec().volumeDefaults());
    return object.getSpec().replicas() < wanted.replicas()
        ? ensure(Owned.name(object), wanted)
        : object;
  }

  private Optional<KurvePool> named(String name) {
    return objects.stream().filter(object -> Owned.name(object).equals(name)).findAny();
  }

  /** With the defaults that the MDS has, so that a recreated object changes nothing. */
  private Optional<KurvePool> createDefault(List<Pool> pools) {
    return Answer.of(reconciliation.engine().volumes().policy())
        .value()
        .map(policy ->
            create(
                reconciliation.name(),
                spec(reconciliation.spec().allPools().getFirst(), pools, defaultsOf(policy))));
  }

  private static KurvePool.VolumeDefaults defaultsOf(VolumePolicy policy) {
    long seconds = policy.retention().toSeconds();
    String retention =
        seconds < 10_000 && seconds % 3600 != 0
            ? seconds + "s"
            : Math.min(9999, Math.ceilDiv(seconds, 3600)) + "h";
    return new KurvePool.VolumeDefaults(retention, policy.overcommitPercent());
  }

  /** Most fields are immutable, so an object that differs is replaced. */
  private KurvePool ensure(String name, KurvePool.Spec wanted) {
    Optional<KurvePool> existing = named(name);
    if (existing.isPresent() && existing.get().getSpec().equals(wanted)) {
      return existing.get();
    }
    existing.ifPresent(object -> reconciliation.client().resource(object).delete());
    return create(name, wanted);
  }

  private KurvePool create(String name, KurvePool.Spec spec) {
    KurvePool object = new KurvePool();
    object.getMetadata().setName(name);
    object.getMetadata().setLabels(Map.of(Owned.CLUSTER, reconciliation.name()));
    object.setSpec(spec);
    return reconciliation.client().resource(object).create();
  }

  /** With the replicas that the MDS has accepted so far. */
  private KurvePool.Spec spec(PoolSpec pool, List<Pool> pools, KurvePool.VolumeDefaults defaults) {
    return new KurvePool.Spec(
        reconciliation.name(),
        pools.stream()
            .filter(one -> one.name().equals(pool.name()))
            .map(Pool::replicas)
            .reduce(pool.replicas(), Math::min),
        reconciliation.spec().failureDomainLabel(),
        pool.deviceClass(),
        defaults);
  }

  /** Deals with an object that shows none of this cluster's pools. */
  private void dismiss(KurvePool object) {
    String cluster = object.getSpec().cluster();
    if (Owned.label(object, Owned.CLUSTER).equals(reconciliation.name())) {
      reconciliation.client().resource(object).delete();
    } else if (cluster.equals(reconciliation.name())) {
      String why =
          "a KurvePool only shows a pool of its KurveCluster — delete this object, and add the pool to the cluster's spec.pools";
      show(object, Finding.not(Reason.OnePoolOnly, why), UNKNOWN);
    } else if (Pages.stream(reconciliation.client().resources(KurveCluster.class))
        .noneMatch(other -> Owned.name(other).equals(cluster))) {
      String why = "there is no KurveCluster " + cluster + " — apply it, or delete this pool";
      show(object, Finding.not(Reason.NoSuchCluster, why), UNKNOWN);
    }
  }

  private Finding finding(Pool pool) {
    if (pool.copysets() == 0 && ready.holds()) {
      return Finding.not(Reason.WaitingForDisks, PoolSetup.lacksDisks(pool));
    }
    // A stall in another pool does not affect this one.
    Finding finding =
        ready.reason() == Reason.Stalled && pool.copysets() > 0 && pool.health() != Health.STALLED
            ? Finding.good("the pool's volumes can be used")
            : ready;
    return pool.spreadNotice()
        .filter(_ -> finding.holds())
        .map(notice -> Finding.good(notice.text() + " — " + notice.cure()))
        .orElse(finding);
  }

  private KurvePool.Status figures(Pool pool) {
    return new KurvePool.Status(
        Quantities.of(pool.capacityBytes()),
        Quantities.of(pool.availableBytes()),
        reconciliation
            .spec()
            .zoneLabel(pool.name())
            .filter(_ -> pool.failureDomain() == FailureDomain.ZONE)
            .orElse(null),
        List.of());
  }

  private void show(KurvePool object, Finding finding, KurvePool.Status figures) {
    reconciliation
        .context()
        .statuses()
        .write(
            object,
            KurvePool.Status::conditions,
            Map.of(Condition.READY, finding),
            conditions ->
                new KurvePool.Status(
                    figures.capacity(), figures.free(), figures.zoneLabel(), conditions));
  }

  /** Empty on success. The MDS writes nothing if it has these defaults already. */
  private Optional<Finding> applyDefaults(KurvePool.VolumeDefaults defaults) {
    PolicyChange change =
        new PolicyChange(
            Optional.of(defaults.overcommitPercent()),
            Optional.of(TimeSpan.parse(defaults.retention())));
    return Answer.of(reconciliation.engine().volumes().changePolicy(change))
        .failure()
        .map(failure -> Finding.not(Reason.ClusterNotReady, failure.oneLine()));
  }
}

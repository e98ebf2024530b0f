package io.kurve.operator.pool;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.ClusterInspection.DiskInfo;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.Pools;
import io.kurve.core.unit.Count;
import io.kurve.operator.api.ClusterSpec;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.api.PoolSpec;
import io.kurve.operator.api.Reason;
import io.kurve.operator.engine.Answer;
import io.kurve.operator.engine.Engine;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.reconcile.DiskOwnership;
import io.kurve.operator.reconcile.Reconciliation;
import io.kurve.operator.rollout.Formats;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Makes the MDS's pools match {@code spec.pools} and {@code spec.zones} (ADR 113).
 *
 * <pre>
 *   the pool is created ─> its disks are claimed ─> each has registered with its zone ─> zones apply
 * </pre>
 *
 * Like {@link Formats}, this class uses only reasons that the last release can read.
 */
public final class PoolSetup {

  private final ClusterSpec spec;
  private final Pools mds;
  private final List<Finding> problems = new ArrayList<>();
  private final boolean formatAllows;

  /** Empty while the MDS has not listed them. */
  private Optional<List<Pool>> pools;

  /**
   * @param format empty while no MDS answers
   */
  public PoolSetup(Reconciliation reconciliation, Optional<Integer> format) {
    this.spec = reconciliation.spec();
    this.mds = reconciliation.engine().pools();
    this.formatAllows = format.filter(version -> version > ClusterFormat.FIRST).isPresent();
    this.pools = format.flatMap(_ -> list());
  }

  /** Has an empty list if the MDS is of a release without pools. */
  public Optional<List<Pool>> pools() {
    return pools;
  }

  /** Whether the format has pools and zones. With format 1, an image may know neither. */
  public boolean formatAllows() {
    return formatAllows;
  }

  /** Whether a chunkserver of the pool could register now. */
  public boolean takesDisks(String pool) {
    return pool.equals(Pool.DEFAULT) || existing(pool).isPresent();
  }

  public void createMissing() {
    if (!formatAllows || pools.isEmpty()) {
      return;
    }
    for (PoolSpec wanted : spec.allPools()) {
      if (!takesDisks(wanted.name())) {
        change(
            mds.createPool(wanted.name(), wanted.replicas(), failureDomain(wanted.name())),
            "pool " + wanted.name() + " can't be created");
      }
    }
  }

  /**
   * Sets failure domains and snapshot reserves, and removes pools that have left the spec.
   *
   * @return empty while the MDS does not answer
   */
  public Optional<Finding> finish(List<KurveDisk> disks, List<DiskInfo> registered) {
    if (pools.isEmpty()) {
      return Optional.empty();
    }
    if (!formatAllows && (spec.allPools().size() > 1 || spec.zones() != null)) {
      return Optional.of(Formats.neededBy("spec.pools and spec.zones"));
    }
    for (Pool pool : pools.get()) {
      spec.poolNamed(pool.name())
          .ifPresentOrElse(wanted -> follow(pool, wanted, disks, registered), () -> remove(pool));
    }
    for (KurveDisk disk : disks) {
      String pool = DiskOwnership.claim(disk).orElseThrow().poolName();
      if (spec.poolNamed(pool).isEmpty() && !takesDisks(pool)) {
        problems.add(
            Finding.not(
                Reason.NotSelected,
                "disk %1$s belongs to pool %2$s, which is removed — run `kubectl delete kurvedisk %1$s`"
                    .formatted(Owned.name(disk), pool)));
      }
    }
    return Optional.of(
        problems.stream().findFirst().orElse(Finding.good("the pools match the spec")));
  }

  private void follow(
      Pool pool, PoolSpec wanted, List<KurveDisk> disks, List<DiskInfo> registered) {
    FailureDomain domain = failureDomain(pool.name());
    boolean isDefault = pool.name().equals(Pool.DEFAULT);
    if (pool.replicas() < wanted.replicas()) {
      change(mds.raiseReplicas(pool.name(), wanted.replicas()), "the replicas are not raised yet");
    } else if (!isDefault && pool.replicas() > wanted.replicas()) {
      problems.add(
          Finding.not(
              Reason.Refused,
              "pool %s has %s, which can't be changed to %d — raise the number in spec.pools"
                  .formatted(
                      pool.name(), Count.of(pool.replicas(), "replica"), wanted.replicas())));
    }
    if (pool.failureDomain() != domain) {
      // Otherwise replicas would move by zones that are only partly known.
      Optional<Finding> unzoned =
          spec.zoneLabel(pool.name())
              .flatMap(label -> firstWithoutZone(pool, label, disks, registered));
      unzoned.ifPresentOrElse(
          problems::add,
          () ->
              change(
                  mds.setFailureDomain(pool.name(), domain),
                  "pool %s can't get the failure domain %s"
                      .formatted(pool.name(), domain.label())));
    }
    Integer reserve = wanted.snapshotReservePercent();
    if (reserve != null && !pool.snapshotReservePercent().equals(Optional.of(reserve))) {
      change(
          mds.setSnapshotReserve(pool.name(), reserve),
          "snapshotReservePercent of pool " + pool.name() + " has no effect yet");
    }
    // The condition Ready reports the pool default, which may also have no disks on purpose.
    if (pool.copysets() == 0 && !isDefault) {
      problems.add(Finding.not(Reason.WaitingForDisks, lacksDisks(pool)));
    }
  }

  private static Optional<Finding> firstWithoutZone(
      Pool pool, String label, List<KurveDisk> disks, List<DiskInfo> registered) {
    for (KurveDisk disk : disks) {
      KurveDisk.Claim claim = DiskOwnership.claim(disk).orElseThrow();
      Optional<DiskInfo> info = DiskOwnership.registration(registered, claim::covers);
      boolean done =
          info.flatMap(known -> known.labels().zone())
              .filter(zone -> zone.equals(claim.zone()))
              .isPresent();
      if (claim.poolName().equals(pool.name()) && !done) {
        String waits = "pool %s does not use zones yet: ".formatted(pool.name());
        return Optional.of(
            claim.zone() == null
                ? Finding.not(
                    Reason.NoFailureDomain,
                    waits
                        + "disk %s has failed, or its node %s has no label %s — label the node, or remove the disk"
                            .formatted(Owned.name(disk), disk.getSpec().node(), label))
                : Finding.not(
                    Reason.RollWaits,
                    waits
                        + "the chunkserver of disk %s has not restarted with its zone — see the condition UpToDate"
                            .formatted(Owned.name(disk))));
      }
    }
    return Optional.empty();
  }

  /** The MDS refuses while the pool has a volume or a disk in use, so no data is lost. */
  private void remove(Pool pool) {
    change(
        mds.removePool(pool.name()).thenApply(_ -> pool),
        "pool " + pool.name() + " is not in spec.pools, but can't be removed");
  }

  private void change(CompletionStage<Pool> call, String refusal) {
    Answer<Pool> answer = Answer.of(call);
    if (answer.value().isPresent()) {
      pools = list();
    } else {
      problems.add(Finding.not(Reason.Refused, refusal + ": " + answer.trouble()));
    }
  }

  /**
   * Call this before creating a volume: an MDS without pools would ignore the volume's pool.
   *
   * @throws KurveException INVALID_ARGUMENT if the pool is missing or lacks disks
   */
  public static void requireUsable(Engine engine, String name) {
    if (name.equals(Pool.DEFAULT)) {
      return;
    }
    Answer<List<Pool>> answer = Answer.of(engine.pools().listPools());
    List<Pool> pools =
        Answer.orNoneIfUnsupported(answer).orElseThrow(answer.failure()::orElseThrow);
    if (pools.stream().noneMatch(pool -> pool.name().equals(name) && pool.copysets() > 0)) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "pool " + name + " does not exist, or has too few disks",
          "see `kubectl get kurvepools`, and the KurveCluster's spec.pools");
    }
  }

  static String lacksDisks(Pool pool) {
    return "pool %s has disks in %d of the %s that it needs — `kubectl get kurvedisks -o wide` shows the reason for each disk"
        .formatted(
            pool.name(),
            pool.failureDomains(),
            Count.of(pool.replicas(), pool.failureDomain().label()));
  }

  private FailureDomain failureDomain(String pool) {
    return spec.zoneLabel(pool).isPresent() ? FailureDomain.ZONE : FailureDomain.SERVER;
  }

  public Optional<Pool> existing(String name) {
    return pools.stream().flatMap(List::stream).filter(pool -> pool.name().equals(name)).findAny();
  }

  private Optional<List<Pool>> list() {
    return Answer.orNoneIfUnsupported(Answer.of(mds.listPools()));
  }
}

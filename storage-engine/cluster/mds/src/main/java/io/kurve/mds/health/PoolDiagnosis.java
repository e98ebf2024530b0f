package io.kurve.mds.health;

import io.kurve.core.id.CopysetId;
import io.kurve.core.metadata.ClusterInspection;
import io.kurve.core.metadata.ClusterInspection.Health;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.Pool;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Count;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.topology.Names;
import io.kurve.mds.topology.PoolGrowth;
import io.kurve.mds.topology.PoolLayout;
import io.kurve.mds.topology.TopologyTable;
import io.kurve.mds.volume.VolumeSpace;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Finds what is wrong with one pool: its disks, its zones and its capacity. */
public final class PoolDiagnosis {
  private static final int DISKS_NAMED = 4;

  private final TopologyTable topology;
  private final FailureDetector detector;
  private final PoolGrowth growth;
  private final VolumeSpace space;
  private final PoolLayout pool;
  private final List<Reason> reasons = new ArrayList<>();

  public PoolDiagnosis(
      TopologyTable topology, FailureDetector detector, PoolGrowth growth, VolumeSpace space) {
    this.topology = topology;
    this.detector = detector;
    this.growth = growth;
    this.space = space;
    this.pool = space.pool().layout();
    founding();
    zones();
    capacity();
    snapshotReserve();
    reasons.addAll(new SlowDisks(topology, detector, pool).find());
  }

  List<Reason> reasons() {
    return reasons;
  }

  public Health health() {
    if (pool.copysets().stream().noneMatch(this::serves)
        || pool.copysets().stream()
            .anyMatch(copyset -> !serves(copyset) && !growth.isNew(copyset))) {
      return Health.STALLED;
    }
    boolean healthy =
        reasons.isEmpty()
            && pool.copysets().stream().allMatch(this::isComplete)
            && pool.disks().stream()
                .allMatch(disk ->
                    detector.isForgotten(disk)
                        || detector.state(disk) == ClusterInspection.DiskState.ONLINE);
    return healthy ? Health.OK : Health.DEGRADED;
  }

  private boolean serves(CopysetRecord copyset) {
    return detector.hasQuorumLately(copyset) && detector.leaderLately(copyset).isPresent();
  }

  private boolean isComplete(CopysetRecord copyset) {
    return copyset.membership().voters().stream()
                .filter(voter -> detector.servesLately(voter, copyset.copyset().id()))
                .count()
            >= pool.replicas()
        && topology.sharingAServer(copyset).isEmpty();
  }

  /** The default pool may stay without disks if another pool serves volumes. */
  private void founding() {
    boolean isDefault = pool.name().equals(Pool.DEFAULT);
    boolean othersServe = topology.copysets().size() > pool.copysets().size();
    Optional<String> missing = growth.missing(pool);
    if (missing.isEmpty()
        || (isDefault
            && othersServe
            && pool.disks().stream().allMatch(disk -> topology.drains().containsKey(disk.id())))) {
      return;
    }
    if (isDefault && !othersServe) {
      add(
          ReasonCode.POOL_INCOMPLETE,
          "no volume can be written yet: " + missing.get(),
          "start the missing chunkservers" + (pool.wantsZones() ? ", each with --zone" : ""));
    } else {
      add(
          ReasonCode.POOL_NEEDS_DISKS,
          "pool %s can't hold volumes yet: %s".formatted(pool.name(), missing.get()),
          "start chunkservers with --pool "
              + pool.name()
              + (pool.wantsZones() ? " and --zone" : ""));
    }
  }

  private void zones() {
    if (!pool.wantsZones()) {
      return;
    }
    String giveUp =
        "; `kurve pool set %s --failure-domain server` ignores zones".formatted(pool.name());
    if (!pool.spansZones() && !pool.copysets().isEmpty()) {
      add(
          ReasonCode.TOO_FEW_ZONES,
          "pool %s keeps %s, but has disks in %s"
              .formatted(
                  pool.name(),
                  Count.of(pool.replicas(), "replica"),
                  Count.of(pool.failureDomains(), "zone")),
          "add disks in another zone, and the replicas move there" + giveUp);
    }
    List<String> unlabelled =
        pool.disks().stream()
            .filter(disk -> disk.zone().isEmpty() && !topology.drains().containsKey(disk.id()))
            .map(Names::of)
            .toList();
    if (!unlabelled.isEmpty()) {
      add(
          ReasonCode.DISK_WITHOUT_ZONE,
          "%s of pool %s %s replicas may share one with others: %s%s"
              .formatted(
                  Count.of(unlabelled.size(), "disk"),
                  pool.name(),
                  Count.form(unlabelled.size(), "has no zone, so its", "have no zone, so their"),
                  String.join(", ", unlabelled.stream().limit(DISKS_NAMED).toList()),
                  unlabelled.size() > DISKS_NAMED ? ", …" : ""),
          "restart %s with --zone"
              .formatted(Count.form(unlabelled.size(), "its chunkserver", "their chunkservers")));
    }
    List<CopysetId> sharing =
        pool.copysets().stream()
            .filter(copyset -> pool.mostCrowded(topology.voters(copyset)).isPresent())
            .map(copyset -> copyset.copyset().id())
            .toList();
    if (!sharing.isEmpty()) {
      add(
          ReasonCode.REPLICAS_SHARE_ZONE,
          "%d of %s of pool %s would lose several replicas if one zone failed: %s"
              .formatted(
                  sharing.size(),
                  Count.of(pool.copysets().size(), "copyset"),
                  pool.name(),
                  Names.of(sharing)),
          "wait while replicas move (REPLICAS_MOVING); if none move, add a disk in a zone that the copysets do not use"
              + giveUp);
    }
  }

  private void capacity() {
    long capacity = space.capacityBytes();
    if (capacity == 0) {
      return;
    }
    long used = Math.min(capacity, space.pool().stored() * Geometry.CHUNK_BYTES);
    long percent = used / Geometry.CHUNK_BYTES * 100 / (capacity / Geometry.CHUNK_BYTES);
    Optional<ReasonCode> code =
        percent >= 95
            ? Optional.of(ReasonCode.CAPACITY_95)
            : percent >= 85
                ? Optional.of(ReasonCode.CAPACITY_85)
                : percent >= 75 ? Optional.of(ReasonCode.CAPACITY_75) : Optional.empty();
    code.ifPresent(reached ->
        add(
            reached,
            "%d %% of %s's capacity is in use or reserved for volumes (%s of %s)%s"
                .formatted(
                    percent,
                    pool.title(),
                    new ByteSize(used).toHuman(),
                    new ByteSize(capacity).toHuman(),
                    used == capacity ? ": segments that are not mapped yet can't be written" : ""),
            Diagnosis.FREE_SPACE_REMEDY + space.purgeHint()));
    long shortfall = space.shortfallBytes();
    if (shortfall > 0) {
      add(
          ReasonCode.POOL_OVERCOMMITTED,
          "the volumes and snapshots of %s need %s more than its capacity of %s: first writes to a segment will wait once it is full"
              .formatted(
                  pool.title(),
                  new ByteSize(shortfall).toHuman(),
                  new ByteSize(capacity).toHuman()),
          "replace lost disks, add disks, or delete snapshots or volumes");
    }
  }

  private void snapshotReserve() {
    if (!space.hasSnapshots()) {
      return;
    }
    String effect =
        space.reservePercent().isPresent()
            ? "new snapshots and volumes are refused, because "
            : "snapshots may soon make writes wait, because ";
    space
        .reserveShortage(List.of())
        .ifPresent(shortage ->
            add(ReasonCode.SNAPSHOT_RESERVE_SHORT, effect + shortage, space.reserveRemedy()));
  }

  private void add(ReasonCode code, String text, String remedy) {
    reasons.add(new Reason(code.name(), Names.ofPools(List.of(pool.name())), text, remedy));
  }
}

package io.kurve.mds.metrics;

import io.kurve.core.metadata.ClusterInspection.DiskInfo;
import io.kurve.core.metadata.ClusterInspection.DiskState;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.Rebuild;
import io.kurve.mds.metrics.ClusterFigures.Details;
import io.kurve.mds.metrics.ClusterFigures.PoolUse;
import io.prometheus.client.GaugeMetricFamily;
import java.util.List;

/** The gauges of pools, their disks and copysets, and the rebuild. */
final class PoolMetrics {
  private PoolMetrics() {}

  static void add(Gauges gauges, Details details) {
    addSpace(gauges, details);
    addDisks(gauges, details);
    addCopysets(gauges, details.poolUses());
    addRebuild(gauges, details.rebuild());
  }

  private static void addSpace(Gauges gauges, Details details) {
    Gauges.Rows<Pool> pools =
        gauges.rows(details.pools(), List.of("pool"), pool -> List.of(pool.name()));
    pools.add(
        "kurve_pool_health",
        "0 ok, 1 degraded, 2 stalled",
        pool -> ClusterMetrics.number(pool.health()));
    pools.add(
        "kurve_pool_capacity_bytes",
        "What volumes can store, without counting replicas",
        pool -> (double) pool.capacityBytes());
    pools.add(
        "kurve_pool_used_bytes",
        "Allocated chunks, without counting replicas",
        pool -> (double) pool.usedBytes());
    pools.add(
        "kurve_pool_available_bytes",
        "The largest volume that can be created",
        pool -> (double) pool.availableBytes());
    Gauges.Rows<PoolUse> uses =
        gauges.rows(details.poolUses(), List.of("pool"), use -> List.of(use.pool()));
    uses.add(
        "kurve_pool_reserved_bytes",
        "Mapped segments, and writes after snapshots",
        use -> (double) use.reservedBytes());
    uses.add(
        "kurve_pool_snapshot_bytes",
        "The part of the reserved space that holds writes after snapshots",
        use -> (double) use.snapshotBytes());
    uses.add(
        "kurve_pool_snapshot_reserve_bytes",
        "The space to keep free for writes after the newest snapshots",
        use -> (double) use.snapshotReserveBytes());
  }

  private static void addDisks(Gauges gauges, Details details) {
    GaugeMetricFamily counts =
        gauges.family("kurve_disks", "Disks by state", List.of("pool", "state"));
    for (Pool pool : details.pools()) {
      for (DiskState state : DiskState.values()) {
        long count =
            details.disks().stream()
                .filter(disk -> disk.state() == state && disk.labels().pool().equals(pool.name()))
                .count();
        counts.addMetric(List.of(pool.name(), Gauges.label(state)), (double) count);
      }
    }
    gauges
        .rows(
            details.disks(),
            List.of("id", "disk", "server", "pool", "state"),
            disk ->
                List.of(
                    id(disk),
                    disk.diskName(),
                    disk.server(),
                    disk.pool().orElse(""),
                    Gauges.label(disk.state())))
        .add("kurve_disk_info", "Always 1; the labels describe the disk", _ -> 1);
    Gauges.Rows<DiskInfo> disks =
        gauges.rows(
            details.disks(),
            List.of("id", "disk", "server"),
            disk -> List.of(id(disk), disk.diskName(), disk.server()));
    disks.add(
        "kurve_disk_size_bytes", "The disk's space for chunks", disk -> (double) disk.totalBytes());
    disks.add(
        "kurve_disk_used_bytes", "The disk's allocated chunks", disk -> (double) disk.usedBytes());
  }

  /** Names are not unique: a disk that was erased rejoins under its old name. */
  private static String id(DiskInfo disk) {
    return String.valueOf(disk.replica().chunkserver().value());
  }

  private static void addCopysets(Gauges gauges, List<PoolUse> pools) {
    GaugeMetricFamily copysets =
        gauges.family(
            "kurve_copysets",
            "Copysets by the number of missing replicas",
            List.of("pool", "missing"));
    for (PoolUse pool : pools) {
      for (int missing = 0; missing < pool.copysetsByMissing().size(); missing++) {
        copysets.addMetric(
            List.of(pool.pool(), String.valueOf(missing)), pool.copysetsByMissing().get(missing));
      }
    }
  }

  private static void addRebuild(Gauges gauges, Rebuild rebuild) {
    gauges
        .family("kurve_rebuild_replicas", "The replicas of the current rebuild", List.of("state"))
        .addMetric(List.of("waiting"), rebuild.left() - rebuild.running().size())
        .addMetric(List.of("moving"), rebuild.running().size())
        .addMetric(List.of("stuck"), rebuild.stuck())
        .addMetric(List.of("done"), rebuild.done());
    gauges.add(
        "kurve_rebuild_copied_bytes", "What the current rebuild has copied", rebuild.copiedBytes());
  }
}

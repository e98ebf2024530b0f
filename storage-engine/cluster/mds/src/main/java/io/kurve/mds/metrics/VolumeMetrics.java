package io.kurve.mds.metrics;

import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.mds.metrics.ClusterFigures.Details;
import io.prometheus.client.GaugeMetricFamily;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.stream.Collectors;

/** The gauges of volumes, snapshots and shared file systems. What is deleted is only counted. */
final class VolumeMetrics {
  private static final List<String> LABELS = List.of("volume", "pool");

  private VolumeMetrics() {}

  static void add(Gauges gauges, Details details) {
    List<Volume> volumes = details.volumes().stream().map(VolumeUse::volume).toList();
    GaugeMetricFamily counts =
        gauges.family("kurve_volumes", "Block volumes by state", List.of("pool", "state"));
    for (Pool pool : details.pools()) {
      for (Volume.State state : Volume.State.values()) {
        long count =
            volumes.stream()
                .filter(volume -> volume.state() == state && volume.pool().equals(pool.name()))
                .count();
        counts.addMetric(List.of(pool.name(), Gauges.label(state)), (double) count);
      }
    }
    List<Volume> active =
        volumes.stream().filter(volume -> volume.state() == Volume.State.ACTIVE).toList();
    Gauges.Rows<Volume> rows = gauges.rows(active, LABELS, VolumeMetrics::labels);
    rows.add("kurve_volume_size_bytes", "The volume's size", one -> (double) one.sizeBytes());
    rows.add(
        "kurve_volume_mapped_bytes",
        "The volume's mapped segments",
        one -> (double) one.mappedBytes());
    addLimits(gauges, details.volumes());
    addSnapshots(gauges, active, details.snapshots());
    addFileSystems(gauges, details.fileSystems());
  }

  private static void addLimits(Gauges gauges, List<VolumeUse> volumes) {
    List<VolumeUse> limited =
        volumes.stream()
            .filter(use -> use.volume().state() == Volume.State.ACTIVE)
            .filter(use -> use.volume().limits().isLimited())
            .toList();
    Gauges.Rows<VolumeUse> rows = gauges.rows(limited, LABELS, use -> labels(use.volume()));
    rows.add(
        "kurve_volume_limit_iops",
        "The volume's limit on requests; 0: none",
        use -> (double) use.volume().limits().iops());
    rows.add(
        "kurve_volume_limit_bytes_per_second",
        "The volume's limit on bandwidth; 0: none",
        use -> (double) use.volume().limits().bytesPerSecond());
    rows.add(
        "kurve_volume_throttled",
        "1 while a limit delays the volume's requests",
        use -> use.throttled() ? 1 : 0);
  }

  private static List<String> labels(Volume volume) {
    return List.of(volume.name(), volume.pool());
  }

  private static void addSnapshots(Gauges gauges, List<Volume> volumes, List<Snapshot> snapshots) {
    gauges.add("kurve_snapshots", "All snapshots, also of deleted volumes", snapshots.size());
    GaugeMetricFamily counts =
        gauges.family("kurve_volume_snapshots", "The volume's snapshots", LABELS);
    GaugeMetricFamily newest =
        gauges.family(
            "kurve_volume_last_snapshot_timestamp_seconds",
            "When the volume's newest snapshot was taken",
            LABELS);
    Map<VolumeId, LongSummaryStatistics> times =
        snapshots.stream()
            .collect(
                Collectors.groupingBy(
                    Snapshot::volume,
                    Collectors.summarizingLong(snapshot -> snapshot.created().getEpochSecond())));
    for (Volume volume : volumes) {
      LongSummaryStatistics own = times.get(volume.id());
      if (own != null) {
        counts.addMetric(labels(volume), (double) own.getCount());
        newest.addMetric(labels(volume), (double) own.getMax());
      }
    }
  }

  private static void addFileSystems(Gauges gauges, List<SharedFileSystem> fileSystems) {
    GaugeMetricFamily quotas =
        gauges.family("kurve_file_system_quota_bytes", "The file system's quota", LABELS);
    GaugeMetricFamily used =
        gauges.family("kurve_file_system_used_bytes", "What counts against the quota", LABELS);
    for (SharedFileSystem one : fileSystems) {
      if (one.state() == SharedFileSystem.State.READY) {
        List<String> labels = List.of(one.name(), one.pool());
        quotas.addMetric(labels, (double) one.quotaBytes());
        one.report()
            .filter(SharedFileSystem.Report::serving)
            .ifPresent(report -> used.addMetric(labels, (double) report.usedBytes()));
      }
    }
  }
}

package io.kurve.mds;

import static io.kurve.mds.TestCluster.GIB;
import static io.kurve.mds.TestCluster.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.FileSystems.NewFileSystem;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.SharedFileSystem.CacheMode;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Volume;
import io.kurve.mds.backup.MetadataCopy;
import io.kurve.mds.health.ReasonCode;
import io.kurve.mds.metrics.ClusterFigures;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

class ClusterMetricsTest {
  private static final Map<String, Double> NOT_LEADING = Map.of("kurve_mds_leader", 0.0);

  private TestCluster cluster = TestCluster.started(3, 4);

  @Test
  void aHealthyClusterHasEveryReasonAndStateAtZero() {
    Map<String, Double> gauges = Scrape.of(cluster);

    assertThat(gauges)
        .containsEntry("kurve_mds_leader", 1.0)
        .containsEntry("kurve_cluster_health", 0.0)
        .containsEntry("kurve_disks{default,online}", 3.0)
        .containsEntry("kurve_disks{default,failed}", 0.0)
        .containsEntry("kurve_copysets{default,0}", 4.0)
        .containsEntry("kurve_copysets{default,3}", 0.0);
    assertThat(gauges.entrySet())
        .filteredOn(series -> series.getKey().startsWith("kurve_cluster_reasons"))
        .hasSameSizeAs(ReasonCode.values())
        .allMatch(series -> series.getValue() == 0);
  }

  @Test
  void oneDiskDownDegradesAndTwoStall() {
    cluster.stop(cluster.disk(1));
    cluster.run(Duration.ofSeconds(15));
    assertThat(Scrape.of(cluster))
        .containsEntry("kurve_cluster_health", 1.0)
        .containsEntry("kurve_pool_health{default}", 1.0)
        .containsEntry("kurve_cluster_reasons{DISK_OFFLINE,degraded}", 1.0)
        .containsEntry("kurve_disk_info{1,disk-1,server-1,default,offline}", 1.0)
        .doesNotContainKey("kurve_disk_info{1,disk-1,server-1,default,online}")
        .containsEntry("kurve_copysets{default,0}", 0.0)
        .containsEntry("kurve_copysets{default,1}", 4.0);

    cluster.disk(2).failure = Optional.of("a write failed");
    cluster.run(Duration.ofSeconds(2));
    cluster.stop(cluster.disk(2));
    cluster.run(Duration.ofSeconds(15));
    assertThat(Scrape.of(cluster))
        .containsEntry("kurve_cluster_health", 2.0)
        .containsEntry("kurve_cluster_reasons{COPYSET_NO_QUORUM,stalled}", 1.0)
        .containsEntry("kurve_disks{default,offline}", 1.0)
        .containsEntry("kurve_disks{default,failed}", 1.0)
        .containsEntry("kurve_copysets{default,2}", 4.0);
  }

  @Test
  void aMappedSegmentIsReservedAndWrittenChunksAreUsed() {
    cluster.create("data", 2 * GIB);
    Opened opened = cluster.open("data", "host");
    cluster.await(
        cluster
            .mds
            .services()
            .metadata()
            .segment(opened.volume().id(), opened.attachment(), 0, true));
    cluster.disks.values().forEach(disk -> disk.slotsUsed = 2);
    cluster.run(Duration.ofSeconds(2));
    Pool pool = cluster.await(cluster.mds.services().pools().listPools()).getFirst();

    assertThat(Scrape.of(cluster))
        .containsEntry("kurve_pool_capacity_bytes{default}", (double) pool.capacityBytes())
        .containsEntry("kurve_pool_available_bytes{default}", pool.capacityBytes() - 2.0 * GIB)
        .containsEntry("kurve_pool_reserved_bytes{default}", 1.0 * GIB)
        .containsEntry("kurve_pool_used_bytes{default}", 32.0 * MIB)
        .containsEntry("kurve_disk_used_bytes{1,disk-1,server-1}", 32.0 * MIB)
        .containsEntry("kurve_volume_size_bytes{data,default}", 2.0 * GIB)
        .containsEntry("kurve_volume_mapped_bytes{data,default}", 1.0 * GIB);
  }

  @Test
  void aDeletedVolumeIsOnlyCountedAndItsNamesakeStartsAfresh() {
    Volume volume = cluster.create("data", GIB);
    SnapshotUser user = new SnapshotUser(cluster);
    user.snapshot(volume, "first");
    cluster.run(Duration.ofSeconds(5));
    Snapshot second = user.snapshot(volume, "second");
    assertThat(Scrape.of(cluster))
        .containsEntry("kurve_volume_snapshots{data,default}", 2.0)
        .containsEntry(
            "kurve_volume_last_snapshot_timestamp_seconds{data,default}",
            (double) second.created().getEpochSecond());

    cluster.await(user.volumes().delete(volume.id(), Optional.of(Duration.ofHours(1))));
    assertThat(Scrape.of(cluster))
        .containsEntry("kurve_volumes{default,active}", 0.0)
        .containsEntry("kurve_volumes{default,deleted}", 1.0)
        .containsEntry("kurve_snapshots", 2.0)
        .allSatisfy((series, _) -> assertThat(series).doesNotContain("{data,"));

    cluster.create("data", 2 * GIB);
    assertThat(Scrape.of(cluster))
        .containsEntry("kurve_volume_size_bytes{data,default}", 2.0 * GIB)
        .doesNotContainKey("kurve_volume_snapshots{data,default}");
  }

  @Test
  void aFileSystemHasSeriesUntilItIsDeleted() {
    var _ = new FakeMetaserver(cluster, "m-1");
    cluster.run(Duration.ofSeconds(2));
    FileSystems files = cluster.mds.services().fileSystems();
    NewFileSystem wanted =
        new NewFileSystem("home", 256 * MIB, Optional.empty(), CacheMode.THROUGH, Optional.empty());
    long id = cluster.await(files.createFileSystem("request", wanted)).id();
    cluster.run(Duration.ofSeconds(2));
    assertThat(Scrape.of(cluster))
        .containsEntry("kurve_file_system_quota_bytes{home,default}", 256.0 * MIB)
        .containsEntry("kurve_file_system_used_bytes{home,default}", 4096.0)
        .containsEntry("kurve_volumes{default,active}", 0.0);

    cluster.await(files.deleteFileSystem(id, Optional.of(Duration.ofHours(1)), false));
    assertThat(Scrape.of(cluster).keySet()).noneMatch(series -> series.contains("{home,"));
  }

  @Test
  void aRebuildIsStuckUntilThereIsADiskAndThenAdvances() {
    cluster.await(cluster.mds.services().volumes().drain(cluster.disk(1).id.orElseThrow(), true));
    cluster.run(Duration.ofSeconds(2));
    assertThat(Scrape.of(cluster)).containsEntry("kurve_rebuild_replicas{stuck}", 4.0);

    cluster.addDisk(4, "server-1");
    cluster.until(() -> Scrape.of(cluster).getOrDefault("kurve_rebuild_replicas{done}", 0.0) == 1);
    cluster.until(
        () -> Scrape.of(cluster).getOrDefault("kurve_rebuild_replicas{moving}", 0.0) == 1);
    assertThat(Scrape.of(cluster))
        .containsEntry("kurve_rebuild_replicas{stuck}", 0.0)
        .containsEntry("kurve_rebuild_replicas{waiting}", 2.0);
  }

  @Test
  void aLeaderThatHasLostTheStoreExportsNothingOfTheCluster() {
    assertThat(Scrape.of(cluster)).containsKey("kurve_cluster_health");

    cluster.session.cutOff(true);
    cluster.run(Duration.ofSeconds(4));

    assertThat(Scrape.of(cluster)).isEqualTo(NOT_LEADING);
  }

  @Test
  void aLeaderThatStopsDuringAScrapeExportsNothingOfTheCluster() {
    CompletionStage<Optional<ClusterFigures>> figures = cluster.mds.figures();
    cluster.mds.close();

    assertThat(Scrape.of(cluster.await(figures))).isEqualTo(NOT_LEADING);
  }

  @Test
  void aNewLeaderNeverCallsAClusterWithADeadDiskHealthy() {
    cluster.stop(cluster.disk(1));
    cluster.killMdsAndRestart();
    assertThat(Scrape.of(cluster)).isEqualTo(NOT_LEADING);

    cluster.until(() -> Scrape.of(cluster).containsKey("kurve_cluster_health"));

    assertThat(Scrape.of(cluster)).containsEntry("kurve_cluster_health", 1.0);
  }

  @Test
  void outdatedMetadataGivesOnlyTheHealth() {
    MetadataCopy old = cluster.exportMetadata();
    cluster.create("later", GIB);
    cluster.run(Duration.ofSeconds(3));

    cluster.importMetadata(old);

    assertThat(Scrape.of(cluster))
        .containsEntry("kurve_cluster_health", 2.0)
        .doesNotContainKey("kurve_pool_capacity_bytes{default}");
  }

  @Test
  void aClusterOfFormatOneHasTheGaugesToo() {
    cluster = TestCluster.startedInFormatOne(3, 4);

    assertThat(Scrape.of(cluster))
        .containsEntry("kurve_cluster_health", 0.0)
        .containsKey("kurve_pool_capacity_bytes{default}");
  }
}

package io.kurve.mds;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.metadata.IoLoad;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.RateLimits;
import io.kurve.core.metadata.Renewal;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Volume;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RateLimitsTest {
  private static final RateLimits.Update IOPS =
      new RateLimits.Update(Optional.of(100L), Optional.empty());

  @Test
  void limitsSurviveARollbackAndARestartAndReachTheAttachment() {
    TestCluster cluster = TestCluster.started(3, 4);
    SnapshotUser user = new SnapshotUser(cluster);
    Volume volume = cluster.create("v", 1L << 30);
    Snapshot snapshot = user.snapshot(volume, "s");
    cluster.await(user.volumes().limit(volume.id(), IOPS));
    user.rollBack(snapshot);
    cluster.killMdsAndRestart();

    Opened opened = cluster.open("v", "h");
    assertThat(opened.volume().limits()).isEqualTo(new RateLimits(100, 0));
    assertThat(cluster.await(user.volumes().info("v")).throttled()).isFalse();

    cluster.await(
        user.volumes()
            .limit(volume.id(), new RateLimits.Update(Optional.empty(), Optional.of(8192L))));
    IoLoad load = new IoLoad(IoLoad.Flow.NONE, IoLoad.Flow.NONE, Duration.ZERO, true);
    Renewal renewal =
        new Renewal("h", List.of(opened.attachment()), Map.of(opened.attachment(), load));
    assertThat(cluster.await(cluster.mds.services().metadata().renew(renewal)).limits())
        .containsEntry(opened.attachment(), new RateLimits(100, 8192));
    assertThat(cluster.await(user.volumes().info("v")).throttled()).isTrue();

    cluster.run(Duration.ofSeconds(11));
    assertThat(cluster.await(user.volumes().info("v")).throttled()).isFalse();
  }

  @Test
  void anOlderFormatStoresNoLimit() {
    TestCluster cluster = TestCluster.startedInFormatOne(3, 4);
    Volume volume = cluster.create("v", 1L << 30);

    assertThat(cluster.refusal(cluster.mds.services().volumes().limit(volume.id(), IOPS)).code())
        .isEqualTo(ErrorCode.UNSUPPORTED);
  }

  @Test
  void onlyLimitedVolumesHaveGauges() {
    TestCluster cluster = TestCluster.started(3, 4);
    cluster.create("free", 1L << 30);
    Volume volume = cluster.create("v", 1L << 30);
    RateLimits.Update both = new RateLimits.Update(Optional.of(100L), Optional.of(8192L));
    cluster.await(cluster.mds.services().volumes().limit(volume.id(), both));
    assertThat(Scrape.of(cluster))
        .containsEntry("kurve_volume_limit_iops{v,default}", 100.0)
        .containsEntry("kurve_volume_limit_bytes_per_second{v,default}", 8192.0)
        .containsEntry("kurve_volume_throttled{v,default}", 0.0)
        .doesNotContainKey("kurve_volume_throttled{free,default}");

    AttachmentId id = cluster.open("v", "h").attachment();
    IoLoad load = new IoLoad(IoLoad.Flow.NONE, IoLoad.Flow.NONE, Duration.ZERO, true);
    cluster.await(cluster.mds.services().metadata().renew("h", List.of(id), Map.of(id, load)));

    assertThat(Scrape.of(cluster)).containsEntry("kurve_volume_throttled{v,default}", 1.0);
  }
}

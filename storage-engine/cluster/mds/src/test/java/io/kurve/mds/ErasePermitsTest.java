package io.kurve.mds;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.StoreId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ChunkserverRegistry.DamagedStore;
import io.kurve.core.metadata.ClusterInspection;
import io.kurve.core.metadata.ScrubSteps;
import io.kurve.mds.backup.MetadataCopy;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** Three servers with three replicas: there is no disk to rebuild on but the damaged one. */
class ErasePermitsTest {
  private TestCluster cluster = TestCluster.started(3, 2);

  private CompletionStage<Void> ask(TestCluster.Disk disk) {
    return cluster
        .mds
        .services()
        .chunkservers()
        .permitErase(
            new DamagedStore(disk.store, disk.id, disk.seen, "the WAL is damaged at offset 9"));
  }

  private TestCluster.Disk damaged(int number) {
    cluster.stop(cluster.disk(number));
    cluster.run(Duration.ofSeconds(4));
    return cluster.disk(number);
  }

  private ClusterInspection.ClusterStatus status() {
    return cluster.await(cluster.mds.services().inspection().status());
  }

  private void assertRefused(TestCluster.Disk disk, String why) {
    assertThat(cluster.refusal(ask(disk)).text()).contains(why);
    assertThat(cluster.await(cluster.mds.services().inspection().disks()))
        .noneMatch(ClusterInspection.DiskInfo::draining);
  }

  @Test
  void rule53WithTwoHealthyPeersTheDiskIsErasedAndItsReplicasAreRebuiltOnIt() {
    TestCluster.Disk old = damaged(1);

    cluster.await(ask(old));
    cluster.await(ask(old));
    TestCluster.Disk successor = cluster.addDisk(9, old.server);

    cluster.until(() -> status().health() == ClusterInspection.Health.OK);
    assertThat(cluster.chunkservers.copysets.values())
        .allSatisfy(copyset ->
            assertThat(copyset.membership.voters())
                .contains(successor.replica())
                .doesNotContain(old.replica()));
  }

  @Test
  void rule53TwoDamagedWalsBothWaitAndTheStatusSaysWhy() {
    TestCluster.Disk first = damaged(1);
    TestCluster.Disk second = damaged(2);

    assertRefused(first, "also lacks its replica on disk-2");
    assertRefused(second, "also lacks its replica on disk-1");

    assertThat(status().reasons())
        .filteredOn(reason -> reason.code().equals("WAL_DAMAGED"))
        .hasSize(2)
        .allSatisfy(reason -> {
          assertThat(reason.text()).contains("has erased nothing", "also lacks", "at offset 9");
          assertThat(reason.cure()).contains("lost-majority");
        });
    cluster.restart(second);
    cluster.run(Duration.ofSeconds(5));
    cluster.await(ask(first));
  }

  @Test
  void rule53APeerThatFailedAfterItsLastHeartbeatIsNoticed() {
    TestCluster.Disk disk = damaged(1);

    cluster.stop(cluster.disk(2));

    assertRefused(disk, "has not committed a test entry");
  }

  @Test
  void rule53APeerThatLagsOrHasUnrepairedBlocksIsNotEnough() {
    TestCluster.Disk disk = damaged(1);
    cluster.disk(2).lags = true;
    cluster.disk(3).lags = true;
    cluster.run(Duration.ofSeconds(2));
    assertRefused(disk, "is not up to date");

    cluster.disk(2).lags = false;
    cluster.disk(3).lags = false;
    ChunkAddress chunk = new ChunkAddress(new VolumeId(5), 0, new ChunkId(6));
    cluster.chunkservers.copysets.values().iterator().next().chunks.add(chunk);
    cluster.chunkservers.scrub.damage.put(
        new FakeScrub.Place(cluster.disk(2).replica().chunkserver(), chunk),
        new ScrubSteps.Damage(chunk, 0, 1));
    cluster.await(cluster.mds.services().scrubbing().startScrub());
    cluster.run(Duration.ofSeconds(10));
    assertRefused(disk, "has damaged or differing blocks on disk-2");
  }

  @Test
  void rule53AnMdsWithOlderMetadataOrWithoutItsStorePermitsNothing() {
    TestCluster.Disk disk = damaged(1);
    cluster.await(ask(disk));

    cluster.session.cutOff(true);
    assertThat(cluster.refusal(ask(disk)).code())
        .isIn(ErrorCode.NOT_LEADER, ErrorCode.UNKNOWN_OUTCOME);

    cluster.killMdsAndRestart();
    disk.seen = TestCluster.Disk.seen(1, 1_000_000, 0, 1);
    assertThat(cluster.refusal(ask(disk)).text())
        .contains("has seen metadata store revision 1000000");
  }

  @Test
  void rule53ADiskThatARecoveryGaveUpIsNotErased() {
    MetadataCopy copy = cluster.exportMetadata();
    cluster.run(Duration.ofSeconds(10));
    TestCluster.Disk disk = damaged(3);
    cluster.run(Duration.ofSeconds(10));
    cluster.importMetadata(copy);
    cluster.run(Duration.ofSeconds(30));
    cluster.recoverMetadata(disk.id.orElseThrow());

    assertRefused(disk, "the disk is suspended");
  }

  @Test
  void aCopyOfARunningStoreAndAnUnknownStoreAreRefusedAndAnUnusedStoreIsNot() {
    assertRefused(cluster.disk(1).copy(), "sent a heartbeat a moment ago");

    TestCluster.Disk stranger = new TestCluster.Disk(new StoreId(new UUID(0, 77)), "server-7");
    cluster.await(ask(stranger));

    stranger.id = cluster.disk(2).id;
    assertRefused(stranger, "does not know the store");
  }

  @Test
  void inFormat1NoDiskIsErasedAndTheStatusNamesTheUpgrade() {
    cluster = TestCluster.startedInFormatOne(3, 2);

    assertRefused(damaged(1), "format 1");
    assertRefused(new TestCluster.Disk(new StoreId(new UUID(0, 77)), "server-7"), "format 1");

    assertThat(status().reasons())
        .filteredOn(reason -> reason.code().equals("WAL_DAMAGED"))
        .singleElement()
        .satisfies(
            reason -> assertThat(reason.cure()).contains("kurve cluster upgrade", "by hand"));
  }
}

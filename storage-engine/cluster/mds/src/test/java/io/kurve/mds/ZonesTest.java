package io.kurve.mds;

import static io.kurve.core.metadata.Pool.DEFAULT;
import static io.kurve.mds.TestCluster.GIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ClusterInspection.DiskInfo;
import io.kurve.core.metadata.ClusterInspection.Health;
import io.kurve.core.metadata.DiskLabels;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.Maintenance.StopAnswer;
import io.kurve.mds.TestCluster.Disk;
import io.kurve.mds.backup.MetadataCopy;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Zones as failure domains above servers. */
@Tag("slow")
class ZonesTest {
  /** One letter for each disk's zone. */
  private static PoolAdmin cluster(String zones, FailureDomain failureDomain) {
    PoolAdmin admin = PoolAdmin.bootstrapped(zones.length(), 3, failureDomain);
    zones.chars().forEach(zone -> admin.addDisk(DEFAULT, Character.toString(zone), 512));
    admin.awaitCopysets();
    return admin;
  }

  private static void assertEveryCopysetSpansZones(PoolAdmin admin) {
    assertThat(admin.cluster.chunkservers.copysets.keySet())
        .isNotEmpty()
        .allSatisfy(copyset ->
            assertThat(admin.votersOf(copyset))
                .extracting(disk -> disk.labels.zone())
                .hasSize(3)
                .doesNotHaveDuplicates());
  }

  private static List<Disk> disksIn(PoolAdmin admin, String zone) {
    return admin.cluster.disks.values().stream()
        .filter(disk -> disk.labels.zone().equals(Optional.of(zone)))
        .toList();
  }

  private static void label(PoolAdmin admin, int disk, String zone) {
    admin.cluster.disk(disk).labels =
        new DiskLabels(DEFAULT, Optional.of(zone).filter(name -> !name.isEmpty()));
    admin.cluster.restart(admin.cluster.disk(disk));
    admin.cluster.run(Duration.ofSeconds(3));
  }

  private static StopAnswer askToStop(PoolAdmin admin, String server) {
    return admin.cluster.await(
        admin.cluster.mds.services().maintenance().permitStop(server, Duration.ofMinutes(1)));
  }

  @Test
  void rule54FoundingGrowthBalancingAndDrainsKeepOneReplicaInEachZone() {
    PoolAdmin admin = cluster("aabbcc", FailureDomain.ZONE);
    assertEveryCopysetSpansZones(admin);
    admin.fill(admin.create("v", 6 * GIB, DEFAULT));

    List.of("a", "a", "a", "d").forEach(zone -> admin.addDisk(DEFAULT, zone, 512));
    assertThat(admin.awaitRest()).isPositive();
    admin.cluster.await(
        admin
            .cluster
            .mds
            .services()
            .volumes()
            .drain(admin.cluster.disk(3).replica().chunkserver(), true));
    assertThat(admin.awaitRest()).isPositive();

    assertEveryCopysetSpansZones(admin);
    assertThat(admin.codes()).isEmpty();
  }

  @Test
  void rule54WhileOneOfThreeZonesIsDownNothingIsRebuiltAndNoOtherServerMayStop() {
    PoolAdmin admin = cluster("aabbcc", FailureDomain.ZONE);
    disksIn(admin, "c").forEach(admin.cluster::stop);

    assertThat(admin.awaitRest()).as("replicas rebuilt in the other zones").isZero();

    assertThat(admin.pool(DEFAULT).health()).isEqualTo(Health.DEGRADED);
    assertThat(admin.reasons())
        .filteredOn(reason -> reason.code().equals("NO_DISK_TO_MOVE_TO"))
        .singleElement()
        .matches(
            reason -> reason.text().contains("16 of 16") && reason.text().contains("in a zone"));
    assertThat(askToStop(admin, "server-1")).isInstanceOf(StopAnswer.Refused.class);
    admin.fill(admin.create("v", admin.pool(DEFAULT).availableBytes(), DEFAULT));

    disksIn(admin, "c").forEach(admin.cluster::restart);
    admin.cluster.run(Duration.ofSeconds(5));
    assertThat(askToStop(admin, "server-1")).isInstanceOf(StopAnswer.Permitted.class);
    assertEveryCopysetSpansZones(admin);
  }

  @Test
  void rule54AFourthZoneLetsALostZoneBeRebuilt() {
    PoolAdmin admin = cluster("aabbccdd", FailureDomain.ZONE);
    admin.fill(admin.create("v", 4 * GIB, DEFAULT));
    disksIn(admin, "d").forEach(admin.cluster::stop);

    admin.awaitRest();

    assertEveryCopysetSpansZones(admin);
    assertThat(admin.codes()).containsExactly("DISK_OFFLINE");
    assertThat(askToStop(admin, "server-1")).isInstanceOf(StopAnswer.Permitted.class);
  }

  @Test
  void aClusterOfFormat1AdoptsZonesAfterItsUpgradeAndMovesReplicasByItself() {
    PoolAdmin admin = new PoolAdmin(TestCluster.startedInFormatOne(6, 16));
    admin.fill(admin.create("v", 8 * GIB, DEFAULT));
    KurveException refusal =
        admin.cluster.refusal(admin.pools().setFailureDomain(DEFAULT, FailureDomain.ZONE));
    assertThat(refusal.code()).isEqualTo(ErrorCode.UNSUPPORTED);
    assertThat(refusal.cure()).contains("kurve cluster upgrade");
    IntStream.rangeClosed(1, 6).forEach(disk -> label(admin, disk, "zone-" + (disk - 1) / 2));
    assertThat(admin.disks()).extracting(DiskInfo::labels).containsOnly(DiskLabels.DEFAULT);

    admin.cluster.await(admin.cluster.mds.services().formatUpgrade().upgradeFormat(2));
    admin.cluster.disks.values().forEach(disk -> admin.cluster.await(admin.cluster.register(disk)));
    assertThat(admin.codes()).as("zones alone change nothing").isEmpty();
    admin.cluster.await(admin.pools().setFailureDomain(DEFAULT, FailureDomain.ZONE));
    assertThat(admin.codes()).containsExactlyInAnyOrder("REPLICAS_SHARE_ZONE", "REPLICAS_MOVING");
    admin.cluster.run(Duration.ofSeconds(3));
    admin.cluster.killMdsAndRestart();
    admin.awaitRest();

    assertEveryCopysetSpansZones(admin);
    assertThat(admin.codes()).isEmpty();
  }

  @Test
  void withTwoZonesTheStatusSaysSoAndVolumesAndRebuildsStillWork() {
    PoolAdmin admin = cluster("aaabbb", FailureDomain.SERVER);
    admin.cluster.await(admin.pools().setFailureDomain(DEFAULT, FailureDomain.ZONE));
    admin.fill(admin.create("v", 2 * GIB, DEFAULT));
    admin.cluster.stop(admin.cluster.disk(1));
    admin.awaitRest();
    assertThat(admin.codes())
        .containsExactlyInAnyOrder("DISK_OFFLINE", "TOO_FEW_ZONES", "REPLICAS_SHARE_ZONE");

    admin.addDisk(DEFAULT, "c", 512);
    admin.awaitRest();

    assertEveryCopysetSpansZones(admin);
    assertThat(admin.codes()).containsExactly("DISK_OFFLINE");
  }

  @Test
  void aNewClusterWaitsForItsThirdZone() {
    PoolAdmin admin = cluster("aab", FailureDomain.ZONE);
    assertThat(admin.reasons())
        .singleElement()
        .matches(reason ->
            reason.code().equals("POOL_INCOMPLETE")
                && reason.text().contains("in 2 of at least 3 zones"));

    admin.addDisk(DEFAULT, "c", 512);
    admin.awaitCopysets();

    assertEveryCopysetSpansZones(admin);
  }

  @Test
  void aDiskWithoutAZoneIsNamedKeepsItsReplicasAndGetsNoMore() {
    PoolAdmin admin = cluster("aabbcc", FailureDomain.ZONE);
    label(admin, 1, "");
    admin.addDisk(DEFAULT, "", 512);

    assertThat(admin.awaitRest()).isZero();

    assertThat(admin.reasons())
        .singleElement()
        .matches(reason ->
            reason.code().equals("DISK_WITHOUT_ZONE")
                && reason.text().contains("disk-1")
                && reason.text().contains("disk-7"));
  }

  @Test
  void zonesInWhichTheVolumesWouldNotFitAreRefused() {
    PoolAdmin admin = cluster("aaaabc", FailureDomain.SERVER);
    admin.create("v", 10 * GIB, DEFAULT);

    KurveException refusal =
        admin.cluster.refusal(admin.pools().setFailureDomain(DEFAULT, FailureDomain.ZONE));

    assertThat(refusal.code()).isEqualTo(ErrorCode.NO_SPACE);
    assertThat(refusal.text()).contains("8064 MiB");
    assertThat(admin.pool(DEFAULT).failureDomain()).isEqualTo(FailureDomain.SERVER);
  }

  @Test
  void movesEndWithTwoZonesAndDisksWithoutAZone() {
    for (int unlabelled = 1; unlabelled <= 2; unlabelled++) {
      PoolAdmin admin = cluster("aabb", FailureDomain.SERVER);
      admin.cluster.await(admin.pools().setFailureDomain(DEFAULT, FailureDomain.ZONE));
      IntStream.range(0, unlabelled).forEach(_ -> admin.addDisk(DEFAULT, "", 512));

      assertThat(admin.awaitRest()).isBetween(1L, 48L);

      assertThat(admin.disks()).allMatch(disk -> disk.copysets() <= 12);
    }
  }

  @Test
  void aRecoveryReportsAFailureDomainThatMayBeNewerThanTheCopy() {
    PoolAdmin admin = cluster("aabbcc", FailureDomain.SERVER);
    MetadataCopy copy = admin.cluster.exportMetadata();
    admin.cluster.await(admin.pools().setFailureDomain(DEFAULT, FailureDomain.ZONE));
    admin.awaitRest();
    admin.cluster.importMetadata(copy);

    assertThat(admin.cluster.recoverMetadata().findings())
        .singleElement()
        .asString()
        .contains("`kurve pool set default --failure-domain zone`");
  }
}

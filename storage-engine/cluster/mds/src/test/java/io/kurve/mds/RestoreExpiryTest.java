package io.kurve.mds;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.RestoreVolumeNames;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.StandbyPoint;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.metadata.VolumePolicy;
import io.kurve.testkit.volume.VolumeFixture;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RestoreExpiryTest {
  private static final String PARTIAL = RestoreVolumeNames.partial("db");
  private static final String STAGED = RestoreVolumeNames.stagedPrefix("files", "1") + "metadata";

  private final TestCluster cluster =
      TestCluster.started(3, 4, new VolumePolicy(100, Duration.ofDays(1)));

  private VolumeAdmin volumes() {
    return cluster.mds.services().volumes();
  }

  private void createByRestore(String name) {
    cluster.await(
        volumes()
            .create(
                RestoreVolumeNames.REQUEST_PREFIX + name.hashCode(),
                VolumeFixture.request(name, 16 * TestCluster.MIB)));
  }

  private List<String> binnedOnDay(int day) {
    cluster.wallOffset = Duration.ofDays(day);
    cluster.run(Duration.ofMinutes(11));
    return binned();
  }

  private List<String> binned() {
    return cluster.await(volumes().list()).stream()
        .map(VolumeAdmin.VolumeUse::volume)
        .filter(volume -> volume.state() == Volume.State.DELETED)
        .map(Volume::name)
        .toList();
  }

  @Test
  void r14OnlyTheVolumesOfAKilledRestoreExpireAfterAWeek() {
    List.of(PARTIAL, STAGED, "complete", "restoring-db-202601311200")
        .forEach(this::createByRestore);
    createByRestore(RestoreVolumeNames.standby("db"));
    cluster.create(RestoreVolumeNames.partial("made-by-hand"), 16 * TestCluster.MIB);
    cluster.open(PARTIAL, "killed-host");

    assertThat(binnedOnDay(6)).isEmpty();
    assertThat(binnedOnDay(8)).containsExactly(PARTIAL, STAGED);
  }

  @Test
  void r14AnUndeletedVolumeGetsAnotherWeek() {
    createByRestore(PARTIAL);
    VolumeId id = cluster.await(volumes().info(PARTIAL)).volume().id();
    assertThat(binnedOnDay(8)).containsExactly(PARTIAL);

    cluster.await(volumes().undelete(id, PARTIAL));

    assertThat(binnedOnDay(14)).isEmpty();
    assertThat(binnedOnDay(16)).containsExactly(PARTIAL);
  }

  @Test
  void r14AStandbyKeepsItsPointsInTheRecycleBinAndLosesThemWithItsVolume() {
    SnapshotUser user = new SnapshotUser(cluster);
    Volume standby = user.volume(RestoreVolumeNames.standby("db"), 16 * TestCluster.MIB, "a", 0);
    String name = StandbyPoint.name(Instant.EPOCH, "abcdef", "0001", "0".repeat(32));
    Snapshot point = user.snapshot(standby, name);
    user.snapshot(user.volume("other", 16 * TestCluster.MIB, "b", 0), name);
    user.snapshot(standby, "mine");
    user.destroy(cluster.await(volumes().info("other")).volume());

    cluster.await(volumes().delete(standby.id(), Optional.of(Duration.ofMinutes(1))));
    cluster.run(Duration.ofSeconds(30));
    assertThat(user.read(point, 0)).containsExactly("a");

    cluster.run(Duration.ofSeconds(40));
    assertThat(user.snapshotNames()).containsExactly("other@" + name, standby.name() + "@mine");
  }

  @Test
  void r14ARunningRestoreKeepsItsVolumesAndItsWeekBeginsWhenItStops() {
    List.of(PARTIAL, STAGED).forEach(this::createByRestore);
    Opened opened = cluster.open(PARTIAL, "host");
    cluster.wallOffset = Duration.ofDays(8);
    for (int second = 0; second < 660; second += 2) {
      cluster.await(cluster.mds.services().metadata().renew("host", List.of(opened.attachment())));
      cluster.run(Duration.ofSeconds(2));
    }

    assertThat(binned()).isEmpty();
    assertThat(binnedOnDay(14)).doesNotContain(PARTIAL);
    assertThat(binnedOnDay(16)).contains(PARTIAL);
  }

  @Test
  void r14ANewLeaderCountsTheWeekFromTheLastKilledAttempt() {
    createByRestore(PARTIAL);
    cluster.wallOffset = Duration.ofDays(6);
    cluster.open(PARTIAL, "killed-host");
    cluster.killMdsAndRestart();

    assertThat(binnedOnDay(12)).isEmpty();
    assertThat(binnedOnDay(14)).containsExactly(PARTIAL);
  }

  @Test
  void r14AVolumeFromAnOlderCopyOfTheMetadataMayBeCompleteAndStays() {
    createByRestore(PARTIAL);
    var older = cluster.exportMetadata();
    cluster.create("later", 16 * TestCluster.MIB);
    cluster.run(Duration.ofSeconds(5));
    cluster.importMetadata(older);
    cluster.recoverMetadata();

    assertThat(binnedOnDay(8)).isEmpty();
  }
}

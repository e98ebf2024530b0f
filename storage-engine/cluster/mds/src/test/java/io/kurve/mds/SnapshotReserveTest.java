package io.kurve.mds;

import static io.kurve.core.metadata.Pool.DEFAULT;
import static io.kurve.mds.TestCluster.GIB;
import static io.kurve.mds.TestCluster.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.RestoreVolumeNames;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Volume;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.FakeChunkservers.FakeCopyset;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The pool has one copyset and 504 slots, and a GiB takes 64 of them. */
class SnapshotReserveTest {
  private static final long SLOT = Geometry.CHUNK_BYTES;

  private TestCluster cluster = TestCluster.started(3, 1);
  private PoolAdmin admin = new PoolAdmin(cluster);
  private SnapshotUser user = new SnapshotUser(cluster);

  private void startInFormatTwo() {
    cluster = TestCluster.startedInFormatOne(3, 1);
    admin = new PoolAdmin(cluster);
    user = new SnapshotUser(cluster);
    upgradeTo(ClusterFormat.WITH_SNAPSHOTS);
  }

  private void upgradeTo(int format) {
    cluster.await(cluster.mds.services().formatUpgrade().upgradeFormat(format));
  }

  private FakeCopyset copyset() {
    return cluster.chunkservers.copysets.values().iterator().next();
  }

  private void reportExtents(int slots) {
    copyset().extentSlots = slots;
    cluster.run(Duration.ofSeconds(2));
  }

  private void setReserve(int percent) {
    cluster.await(admin.pools().setSnapshotReserve(DEFAULT, percent));
  }

  private Collection<Integer> spareSlots() {
    cluster.run(Duration.ofSeconds(2));
    return cluster.await(cluster.heartbeat(cluster.disk(1))).spareSlots().values();
  }

  @Test
  void d12WithTheFullReserveExtentsThatWereNotReportedYetRefuseTheSnapshot() {
    setReserve(100);
    Volume db = user.volume("db", 2 * GIB, "old", 0, 64);
    Volume other = cluster.create("other", 2 * GIB);
    Snapshot first = user.snapshot(db, "first");

    user.write("db", "new", 0, 64);
    copyset().extentSlots = 128;
    assertThat(cluster.refusal(user.startSnapshot(db, "second")).code())
        .isEqualTo(ErrorCode.NO_SPACE);

    cluster.until(() -> user.records("snapshot") == 1);
    admin.fill(other);
    assertThat(spareSlots()).containsExactly(504 - 3 * 128);
    assertThat(user.read(first, 0, 64)).containsOnly("old");
    assertThat(user.read("db", 0, 64)).containsOnly("new");
  }

  @Test
  void d12ASnapshotLeavesTheSpaceOfVolumesThatAreNotWrittenYet() {
    Volume db = user.volume("db", GIB, "x", 0);
    cluster.create("other", 6 * GIB);
    reportExtents(504 - 448 - 14);
    user.snapshot(db, "first");
    assertThat(admin.codes()).isEmpty();

    reportExtents(504 - 448 - 13);
    KurveException refusal = cluster.refusal(user.startSnapshot(db, "second"));
    assertThat(refusal.code()).isEqualTo(ErrorCode.NO_SPACE);
    assertThat(refusal.oneLine()).contains("volume db", "lacks 16 MiB", "--snapshot-reserve");
    assertThat(admin.codes()).containsExactly("SNAPSHOT_RESERVE_SHORT");

    setReserve(0);
    assertThat(user.snapshot(db, "second").name()).isEqualTo("second");
  }

  @ParameterizedTest
  @ValueSource(ints = {20, 100})
  void onlyThePromotionOfAStandbyNeedsNoReserve(int percent) {
    Volume standby = user.volume(RestoreVolumeNames.standby("db"), GIB, "x", 0);
    Volume other = user.volume("standby-db", 6 * GIB, "x", 0);
    setReserve(percent);
    reportExtents(504 - 448 - 13);

    assertThat(cluster.refusal(user.startSnapshot(standby, "comparison-1")).code())
        .isEqualTo(ErrorCode.NO_SPACE);
    assertThat(cluster.refusal(user.startSnapshot(other, "promotion-1")).code())
        .isEqualTo(ErrorCode.NO_SPACE);
    assertThat(user.snapshot(standby, "promotion-1").name()).isEqualTo("promotion-1");
  }

  @Test
  void d12VolumesClonesAndResizesLeaveTheReserveWhichCountsOnce() {
    setReserve(100);
    Volume db = user.volume("db", 3 * GIB, "x", 0, 64);
    user.snapshot(db, "first");
    Snapshot second = user.snapshot(db, "second");
    long left = (504 - 192 - 129) * SLOT;

    assertThat(
            List.of(
                cluster.refusal(admin.startCreate("new", left + SLOT, DEFAULT)),
                cluster.refusal(user.volumes().resize("db", 3 * GIB + left + SLOT)),
                cluster.refusal(
                    user.service().cloneVolume("r", SnapshotUser.cloneOf(second, "copy")))))
        .extracting(KurveException::code)
        .containsOnly(ErrorCode.NO_SPACE);
    cluster.await(user.volumes().delete(db.id(), Optional.of(Duration.ofHours(1))));
    assertThat(admin.pool(DEFAULT).availableBytes()).as("in the recycle bin").isEqualTo(left);
  }

  @Test
  void aGroupNeedsTheReservesOfAllItsVolumes() {
    setReserve(100);
    Volume one = user.volume("one", 2 * GIB, "x", 0, 64);
    Volume two = user.volume("two", 2 * GIB, "x", 0, 64);

    KurveException refusal =
        cluster.refusal(
            user.service().createSnapshots("r", List.of(one.id(), two.id()), "s", true));

    assertThat(refusal.code()).isEqualTo(ErrorCode.NO_SPACE);
    assertThat(user.snapshot(one, "s").volume()).isEqualTo(one.id());
  }

  @Test
  void d13AnUpgradedPoolWithoutSpaceForItsReserveWarnsAndKeepsItsSpareSlots() {
    startInFormatTwo();
    Volume db = user.volume("db", GIB, "x", 0);
    cluster.create("other", (504 - 64) * SLOT);
    user.snapshot(db, "first");

    upgradeTo(ClusterFormat.WITH_SNAPSHOT_RESERVE);
    user.snapshot(db, "second");
    assertThat(admin.codes()).containsExactly("SNAPSHOT_RESERVE_SHORT");

    setReserve(100);
    assertThat(cluster.refusal(user.startSnapshot(db, "third")).code())
        .isEqualTo(ErrorCode.NO_SPACE);
    assertThat(spareSlots()).as("the spare slots").containsExactly(504 - 64);
  }

  @Test
  void formatTwoStoresNoReserveAndCountsExtentsOrAFifthOfTheVolume() {
    startInFormatTwo();
    assertThat(cluster.refusal(admin.pools().setSnapshotReserve(DEFAULT, 50)).code())
        .isEqualTo(ErrorCode.UNSUPPORTED);
    assertThat(
            cluster
                .await(admin.pools().createPool("ssd", 3, FailureDomain.SERVER))
                .snapshotReservePercent())
        .isEmpty();

    user.snapshot(user.volume("db", GIB, "x", 0), "s");
    assertThat(admin.pool(DEFAULT).availableBytes()).isEqualTo((440 - 13) * SLOT);
    reportExtents(100);
    assertThat(admin.pool(DEFAULT).availableBytes()).isEqualTo((440 - 100) * SLOT);
  }

  @Test
  void theReserveOutlastsOtherChangesBadValuesAndARestart() {
    cluster.await(admin.pools().createPool("ssd", 3, FailureDomain.SERVER));
    cluster.await(admin.pools().setSnapshotReserve("ssd", 0));
    cluster.await(admin.pools().createPool("ssd", 3, FailureDomain.SERVER));
    cluster.await(admin.pools().setFailureDomain("ssd", FailureDomain.ZONE));
    assertThat(cluster.refusal(admin.pools().setSnapshotReserve("ssd", 101)).code())
        .isEqualTo(ErrorCode.INVALID_ARGUMENT);
    assertThat(cluster.refusal(admin.pools().setSnapshotReserve("hdd", 1)).code())
        .isEqualTo(ErrorCode.NOT_FOUND);
    cluster.killMdsAndRestart();

    assertThat(admin.pool("ssd").snapshotReservePercent()).contains(0);
    assertThat(admin.pool(DEFAULT).snapshotReservePercent()).contains(20);
  }

  @Test
  void aSmallPoolTakesThreeSnapshotsBesideOtherVolumes() {
    cluster.resizeDisks(214); // A capacity of 3.3 GiB.
    List<Volume> others =
        List.of(cluster.create("demo", 106 * SLOT), cluster.create("other", 512 * MIB));
    Volume db = user.volume("db", 768 * MIB, "x", 0);

    for (int round = 1; round <= 3; round++) {
      user.snapshot(db, "s" + round);
      reportExtents(2 * round);
    }
    others.forEach(admin::fill);

    assertThat(admin.codes()).noneMatch(code -> code.matches("SNAPSHOT_.*|WRITES_.*"));
  }
}

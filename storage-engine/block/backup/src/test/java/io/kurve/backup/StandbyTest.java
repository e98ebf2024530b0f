package io.kurve.backup;

import static io.kurve.backup.Rig.GIB;
import static io.kurve.backup.Rig.MIB;
import static io.kurve.core.failure.Stages.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.metadata.ClusterInspection;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.RestoreVolumeNames;
import io.kurve.core.metadata.StandbyPoint;
import io.kurve.core.metadata.Volume;
import io.kurve.core.object.InspectableStore;
import io.kurve.core.unit.Geometry;
import io.kurve.testkit.volume.VolumeFixture;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class StandbyTest {
  private static final long BLOCK = Geometry.BLOCK_BYTES;

  private Rig rig = small();
  private MemoryCluster site = new MemoryCluster(2);
  private List<Pool> pools = List.of();
  private Optional<Integer> keep = Optional.empty();

  private static Rig small() {
    return new Rig(VolumeFixture.builder().sizeBytes(4 * MIB));
  }

  private void apply(InspectableStore view, Selection backup, String name) {
    StandbyRestorer.Request request =
        new StandbyRestorer.Request(
            backup, name, Pool.DEFAULT, rig.key, EncryptedVolumes.Choice.NONE, keep);
    var _ = new StandbyRestorer(rig.repository(view), site, pools, request, rig.progress).run();
  }

  private void apply(String snapshot) {
    apply(rig.bucket, Rig.named(snapshot), "new");
  }

  private void follow(String snapshot, long... offsets) {
    rig.backUp(snapshot, offsets);
    apply(snapshot);
  }

  private void promote(String... names) {
    var _ =
        new StandbyPromotion(site, Runnable::run, rig.progress)
            .promote(List.of(names), Optional.empty());
  }

  private MemoryVolume standby() {
    return site.active(RestoreVolumeNames.standby("new")).orElseThrow();
  }

  private List<StandbyPoint> points() {
    return StandbyPoint.list(site.snapshots(), standby().record.id());
  }

  private void assertNewestPointIs(String snapshot) {
    assertThat(site.content(points().getLast().snapshot().name()))
        .as("the newest point")
        .isEqualTo(rig.cluster.content(snapshot));
  }

  private boolean isKilledAt(int call, Runnable command) {
    AtomicInteger calls = new AtomicInteger();
    site.beforeCall =
        _ -> {
          if (calls.getAndIncrement() >= call) {
            FaultyBucket.kill();
          }
        };
    boolean killed = Rig.isKilled(command);
    site.beforeCall = _ -> {};
    return killed;
  }

  @Test
  void r5RandomHistoriesGivePointsThatEqualTheirBackups() {
    LongStream.range(0, 25).forEach(this::runHistory);
  }

  @Test
  @Tag("long")
  void r5FiveHundredHistories() {
    LongStream.range(25, 525).forEach(this::runHistory);
  }

  private void runHistory(long seed) {
    Random random = new Random(seed);
    rig = new Rig();
    site = new MemoryCluster(2);
    rig.packing = new Packing(1 + random.nextInt(5), 2 + random.nextInt(3));
    rig.key = random.nextBoolean() ? Rig.KEY : Optional.empty();
    Map<Instant, String> names = new HashMap<>();
    for (int run = 0; run < 10; run++) {
      String name = "s" + run;
      if (run > 0 && random.nextInt(8) == 0) {
        rig.cluster.rollBack(rig.volume, "s" + random.nextInt(run));
      }
      if (random.nextInt(8) == 0) {
        var _ = await(rig.cluster.volumes().resize("db", rig.volume.record.sizeBytes() + GIB));
      }
      offsets(random, rig.volume).forEach(offset -> rig.volume.set(offset, 0));
      names.put(
          rig.backUp(name, offsets(random, rig.volume).toArray())
              .description()
              .orElseThrow()
              .source()
              .taken(),
          name);
      if (!isKilledAt(run == 3 ? Integer.MAX_VALUE : random.nextInt(60), () -> apply(name))) {
        assertNewestPointIs(name);
        offsets(random, standby())
            .limit(2)
            .forEach(offset -> standby().set(offset, 999 * random.nextLong(2)));
      }
    }
    String last = Objects.requireNonNull(names.get(points().getLast().taken()));
    promote("new");
    assertThat(site.active("new").orElseThrow().blocks)
        .as("seed " + seed)
        .isEqualTo(rig.cluster.content(last));
  }

  private static LongStream offsets(Random random, MemoryVolume volume) {
    return LongStream.generate(() ->
            random.nextLong(volume.record.sizeBytes() / GIB) * GIB
                + random.nextInt(2) * (MIB - 3 * BLOCK)
                + random.nextInt(6) * BLOCK)
        .limit(random.nextInt(10));
  }

  @Test
  void r5APointThatIsTakenAfterAFenceDoesNotStay() {
    rig.backUp("a", 0);
    site.beforeCall =
        call -> {
          if (call.equals("createSnapshots")) {
            standby().attached = false;
          }
        };

    Rig.assertFails(ErrorCode.FENCED, "another command", () -> apply("a"));

    assertThat(points()).isEmpty();
  }

  @Test
  void aRunFetchesOnlyChangedPacksWritesOnlyChangedBlocksAndKeepsOneLease() {
    follow("a", 0, MIB, 2 * MIB);
    rig.backUp("b", MIB);
    FaultyBucket view = rig.view();
    apply(view, Rig.named("b"), "new");
    assertThat(view.requests("GET " + Rig.DATA)).hasSize(1);

    rig.cluster.drop("a");
    rig.cluster.drop("b");
    Backup full = rig.backUp("c", 0);
    List<String> calls = new ArrayList<>();
    site.beforeCall = calls::add;
    apply("c");
    assertThat(points()).hasSize(3);
    keep = Optional.of(1);
    apply("c");

    assertThat(calls).containsOnlyOnce("write");
    assertThat(points()).hasSize(1);
    assertNewestPointIs("c");
    assertThat(rig.keys(".*/leases/.*")).singleElement().asString().contains(full.id().value());
  }

  @Test
  void r6EveryBlockIsComparedWithoutABase() {
    for (Runnable fault :
        List.<Runnable>of(
            () -> rig.delete(rig.bucket, "a"),
            () -> rig.key = Rig.KEY,
            () -> rig.keys(Rig.TABLE).forEach(table -> await(rig.bucket.delete(table))))) {
      rig = small();
      site = new MemoryCluster(2);
      follow("a", 0, MIB);
      fault.run();
      standby().set(2 * MIB, 999);
      rig.volume.set(MIB, 0);

      follow("b", BLOCK);

      assertNewestPointIs("b");
    }
  }

  @Test
  void r6WithoutSnapshotsARunChangesNothingAndAPromotionComparesEveryBlock() {
    follow("a", 0, MIB);
    rig.backUp("b", BLOCK);
    site.refusedSnapshots = ".*";
    FaultyBucket view = rig.view();

    Rig.assertFails(
        ErrorCode.NO_SPACE, "the cluster answers", () -> apply(view, Rig.named("b"), "new"));
    assertThat(view.requests("GET " + Rig.DATA)).isEmpty();
    assertThat(standby().blocks).isEqualTo(rig.cluster.content("a"));

    standby().set(2 * MIB, 999);
    promote("new");
    assertThat(site.active("new").orElseThrow().blocks)
        .as("the promoted volume")
        .isEqualTo(rig.cluster.content("a"));
  }

  @Test
  void aStandbyLeavesOneSnapshotForItsPromotion() {
    follow("a", 0);
    StandbyPoint first = points().getFirst();
    for (int older = 1; older < 255; older++) {
      site.snapshot(
          standby(),
          StandbyPoint.name(
              first.taken().minusMillis(older), first.source(), first.creation(), first.backup()));
    }
    rig.backUp("b", 0);

    Rig.assertFails(ErrorCode.NO_SPACE, "limit of 255", () -> apply("b"));
    keep = Optional.of(2);
    apply("b");

    assertThat(points()).hasSize(2);
    assertNewestPointIs("b");
  }

  @Test
  void r8AnOlderBackupAndAnotherClustersAreRefused() {
    rig.backUp("a", 0);
    follow("b", 0);
    MemoryCluster other = new MemoryCluster(3);
    other.time = Optional.of(rig.now);
    other.snapshot(other.add(VolumeFixture.from(rig.volume.record)), "c");
    rig.create(
        rig.bucket,
        other,
        new BackupCreator.Request(Rig.named("c").name(), Map.of(), rig.key, false));

    Rig.assertFails(ErrorCode.REFUSED, "is older", () -> apply("a"));
    Rig.assertFails(ErrorCode.REFUSED, "another volume or cluster", () -> apply("c"));

    assertThat(standby().blocks).isEqualTo(rig.cluster.content("b"));
  }

  @Test
  void r10AKilledPromotionIsRepeatedWithoutTouchingPromotedVolumes() {
    boolean killed = true;
    for (int call = 0; killed; call++) {
      rig = small();
      site = new MemoryCluster(2);
      follow("a", 0, MIB);
      apply(rig.bucket, Rig.named("a"), "wal");
      follow("b", MIB, 2 * MIB);
      standby().attached = true;
      killed = isKilledAt(call, () -> promote("new", "wal"));
      Map<Long, Long> expected = new TreeMap<>(rig.cluster.content("a"));
      if (site.active("new").isPresent()) {
        site.active("new").orElseThrow().set(0, 999);
        expected.put(0L, 999L);
        Rig.assertFails(ErrorCode.ALREADY_EXISTS, "promoted volume", () -> apply("b"));
        site.active(RestoreVolumeNames.standby("wal"))
            .ifPresent(_ -> apply(rig.bucket, Rig.named("b"), "wal"));
      }

      promote("new", "wal");

      MemoryVolume promoted = site.active("new").orElseThrow();
      assertThat(promoted.blocks).isEqualTo(expected);
      assertThat(site.active("wal").orElseThrow().blocks)
          .as("the other member")
          .isEqualTo(rig.cluster.content("a"));
      assertThat(await(site.snapshots().listSnapshots(Optional.of(promoted.record.id()))))
          .isEmpty();
    }
  }

  @Test
  void r14AnAbandonedStandbyIsPromotedAfterAnUndeleteEvenIfItWasHalfApplied() {
    follow("a", 0, MIB);
    Volume abandoned = standby().record;
    standby().set(MIB, 999);
    abandon();
    Rig.assertFails(ErrorCode.NOT_FOUND, "no standby", () -> promote("new"));

    var _ = await(site.volumes().undelete(abandoned.id(), abandoned.name()));
    promote("new");

    assertThat(site.active("new").orElseThrow().blocks).isEqualTo(rig.cluster.content("a"));
  }

  @Test
  void r14ANewStandbyStartsBesideAnAbandonedOneAlsoAfterAnInterruptedPromotion() {
    follow("a", 0, MIB);
    Volume abandoned = standby().record;
    await(site.volumes().delete(abandoned.id(), Optional.of(StandbyPoint.RENAMING_RETENTION)));
    Rig.assertFails(ErrorCode.IN_USE, "interrupted promotion", () -> apply("a"));
    abandon();

    follow("b", MIB);
    promote("new");
    promote("new");

    assertThat(site.active("new").orElseThrow().blocks).isEqualTo(rig.cluster.content("b"));
    assertThat(StandbyPoint.list(site.snapshots(), abandoned.id())).hasSize(1);
  }

  private void abandon() {
    String name = RestoreVolumeNames.standby("new");
    assertThat(StandbyPoint.deleteStandbys(site.volumes(), site.snapshots(), name::equals))
        .isTrue();
  }

  @Test
  void aPromotionWithoutACommonInstantOrWithAWrongNameChangesNothing() {
    follow("a", 0);
    apply(rig.bucket, Rig.exactly(rig.backUp("b", 0)), "wal");

    Rig.assertFails(ErrorCode.NOT_FOUND, "no instant", () -> promote("new", "wal"));
    Rig.assertFails(ErrorCode.NOT_FOUND, "no standby of typo", () -> promote("new", "typo"));
    Rig.assertFails(ErrorCode.NOT_FOUND, "no standby of", () -> promote(standby().record.name()));

    assertNewestPointIs("a");
  }

  @Test
  void r8ARecreatedSourceVolumeIsRefused() {
    keep = Optional.of(1);
    rig.key = Rig.KEY;
    rig.volume.record =
        VolumeFixture.from(rig.volume.record).created(Instant.ofEpochMilli(1)).build();
    follow("a", 0);
    follow("b", MIB);
    Instant later = points().getLast().taken().plusMillis(1);
    rig.volume.record = VolumeFixture.from(rig.volume.record).created(later).build();
    rig.backUp("c", 0);
    rig.volume.record =
        VolumeFixture.from(rig.volume.record).created(Instant.ofEpochMilli(2)).build();
    rig.backUp("d", 0);
    // The standby must know its source without the base.
    rig.delete(rig.bucket, "b");

    Rig.assertFails(ErrorCode.REFUSED, "another volume", () -> apply("c"));
    Rig.assertFails(ErrorCode.REFUSED, "another volume", () -> apply("d"));
    assertNewestPointIs("b");
    assertThat(rig.backups().list(Optional.empty(), Map.of()))
        .allSatisfy(backup -> assertThat(backup.description().orElseThrow().labels()).isEmpty());
  }

  @Test
  void aMissingSnapshotReserveCostsNoRepeatedDownload() {
    rig = new Rig(VolumeFixture.builder().sizeBytes(10 * GIB));
    rig.backUp("a", 0, GIB);
    FaultyBucket view = rig.view();
    pools = poolWithFullReserve(11 * GIB);
    Rig.assertFails(
        ErrorCode.NO_SPACE, "reserve of at least 2", () -> apply(view, Rig.named("a"), "new"));
    assertThat(site.volumeNames()).isEmpty();

    // Other volumes take the space during the first copy.
    pools = poolWithFullReserve(12 * GIB);
    site.refusedSnapshots = ".*";
    Rig.assertFails(ErrorCode.NO_SPACE, "the cluster answers", () -> apply("a"));
    Rig.assertFails(
        ErrorCode.NO_SPACE, "the cluster answers", () -> apply(view, Rig.named("a"), "new"));
    assertThat(view.requests("GET " + Rig.DATA)).isEmpty();

    site.refusedSnapshots = "";
    apply("a");
    assertNewestPointIs("a");
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "b"})
  void aFirstCopyWhosePointWasRefusedIsNotDownloadedAgain(String next) {
    rig.backUp("a", 0, MIB, 2 * MIB, 3 * MIB);
    rig.backUp("b", MIB + BLOCK);
    site.refusedSnapshots = ".*";
    Rig.assertFails(ErrorCode.NO_SPACE, "the cluster answers", () -> apply("a"));
    site.refusedSnapshots = "";
    FaultyBucket view = rig.view();

    apply(view, Rig.named(next), "new");

    assertNewestPointIs(next);
    assertThat(view.requests("GET " + Rig.DATA))
        .as("the first range, and the changes")
        .hasSize(next.equals("a") ? 1 : 2);
  }

  @Test
  void r8ABackupFromTheFutureKeepsOutNoLaterOne() {
    Instant future = rig.now.plus(Duration.ofDays(3000));
    rig.volume.record = VolumeFixture.from(rig.volume.record).created(future).build();
    rig.cluster.time = Optional.of(future);
    follow("wrong", 0);
    rig.cluster.time = Optional.empty();
    follow("b", MIB);
    follow("c", BLOCK);

    Rig.assertFails(ErrorCode.REFUSED, "standby of new", () -> apply("wrong"));
    promote("new");

    assertThat(site.active("new").orElseThrow().blocks).isEqualTo(rig.cluster.content("c"));
  }

  @Test
  void aFirstPointThatIsDatedBeforeItsVolumeKeepsOutNoLaterOne() {
    rig.volume.record = VolumeFixture.from(rig.volume.record).created(rig.now).build();
    rig.cluster.time = Optional.of(rig.now.minus(Duration.ofDays(3000)));
    follow("wrong", 0);
    rig.cluster.time = Optional.of(rig.now.plusSeconds(1));

    follow("b", MIB);

    assertNewestPointIs("b");
  }

  @Test
  void r10APromotionLeavesAnOrdinaryVolumeAloneAndNamesNoInstant() {
    rig.snapshot("a", 0);

    StandbyPromotion.Promoted promoted =
        new StandbyPromotion(rig.cluster, Runnable::run, rig.progress)
            .promote(List.of("db"), Optional.empty());

    assertThat(promoted.taken()).isEmpty();
    assertThat(await(rig.cluster.snapshots().listSnapshots(Optional.of(rig.volume.record.id()))))
        .hasSize(1);
  }

  private static List<Pool> poolWithFullReserve(long bytes) {
    return List.of(
        new Pool(
            Pool.DEFAULT,
            3,
            FailureDomain.SERVER,
            3,
            3,
            1,
            0,
            ClusterInspection.Health.OK,
            bytes,
            0,
            bytes,
            Optional.of(100)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aPromotionToAnInstantBeforeTheFileSystemRemovesItsRecord(boolean hasSpace) {
    follow("a");
    apply(rig.bucket, Rig.named("a"), "wal");
    rig.volume.record =
        VolumeFixture.from(rig.volume.record)
            .formatted(Optional.of(new Volume.Formatted("ext4", "uuid")))
            .build();
    follow("b", 0);
    standby().attached = true;
    site.freeBytes = hasSpace ? GIB : 0;

    promote("new", "wal");

    MemoryVolume promoted = site.active("new").orElseThrow();
    assertThat(promoted.record.formatted().isEmpty()).isEqualTo(hasSpace);
    assertThat(promoted.blocks).isEqualTo(rig.cluster.content("a"));
  }
}

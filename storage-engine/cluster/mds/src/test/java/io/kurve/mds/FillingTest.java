package io.kurve.mds;

import static io.kurve.core.metadata.Pool.DEFAULT;
import static io.kurve.mds.TestCluster.GIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.MetadataService;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.Volume;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.TestCluster.Disk;
import io.kurve.mds.repair.RepairPolicy;
import java.time.Duration;
import java.util.Arrays;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Disks of unequal size fill evenly, and a pool delivers the capacity that it states. */
@Tag("slow")
class FillingTest {
  private static final int SEEDS = Integer.getInteger("kurve.filling.seeds", 6);

  static IntStream seeds() {
    return IntStream.rangeClosed(1, SEEDS);
  }

  private static PoolAdmin withDisks(int... slots) {
    PoolAdmin admin = PoolAdmin.bootstrapped(slots.length, 3, FailureDomain.SERVER);
    Arrays.stream(slots).forEach(size -> admin.addDisk(DEFAULT, "", size));
    admin.awaitCopysets();
    return admin;
  }

  private static Volume createShare(PoolAdmin admin, String name, double share) {
    long available = admin.pool(DEFAULT).availableBytes() / Geometry.CHUNK_BYTES;
    long chunks = (long) (available * share);
    return admin.create(name, Math.max(1, chunks) * Geometry.CHUNK_BYTES, DEFAULT);
  }

  private static double spread(PoolAdmin admin) {
    DoubleSummaryStatistics fill = admin.fillPercent();
    return fill.getMax() - fill.getMin();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void rule55ARandomClusterIsFilledToItsStatedCapacity(int seed) {
    Random random = new Random(seed);
    int replicas = List.of(3, 3, 3, 2, 5).get(random.nextInt(5));
    int servers = replicas + random.nextInt(5);
    int zones = random.nextBoolean() ? 0 : replicas + random.nextInt(servers - replicas + 1);
    int disks = servers + random.nextInt(6);
    PoolAdmin admin =
        PoolAdmin.bootstrapped(
            disks, replicas, zones == 0 ? FailureDomain.SERVER : FailureDomain.ZONE);
    Consumer<Integer> addDisk =
        server ->
            admin.addDisk(
                "server-" + server,
                DEFAULT,
                zones == 0 ? "" : "zone-" + server % zones,
                (100 + random.nextInt(200)) << random.nextInt(4));
    IntStream.range(0, disks)
        .forEach(disk -> addDisk.accept(disk < servers ? disk : random.nextInt(servers)));
    admin.awaitCopysets();

    Volume deleted = createShare(admin, "deleted", 0.3);
    admin.fill(deleted);
    admin.fill(createShare(admin, "early", 0.4));
    Volume thin = createShare(admin, "thin", 0.5);
    new SnapshotUser(admin.cluster).destroy(deleted);
    IntStream.range(0, random.nextInt(4)).forEach(_ -> addDisk.accept(random.nextInt(servers + 2)));
    admin.cluster.run(Duration.ofSeconds(3 + random.nextInt(60)));
    int copysetsBefore = admin.pool(DEFAULT).copysets();
    long stated = admin.pool(DEFAULT).capacityBytes();
    Volume rest = createShare(admin, "rest", 1);
    admin.fill(thin);
    admin.cluster.killMdsAndRestart();
    admin.fill(rest);

    assertThat(admin.chunks(_ -> true)).hasSize((int) (stated / Geometry.CHUNK_BYTES));
    admin.awaitRest();
    assertThat(admin.fillPercent().getMax()).isLessThanOrEqualTo(100);
    assertThat(admin.codes())
        .doesNotContain("POOL_OVERCOMMITTED", "REPLICAS_SHARE_SERVER", "REPLICAS_SHARE_ZONE");
    System.out.printf(
        "seed %d: %d disks, %d replicas, %d zones: %s filled; %d copysets, %d of them new%n",
        seed,
        admin.cluster.disks.size(),
        replicas,
        zones,
        new ByteSize(stated),
        admin.pool(DEFAULT).copysets(),
        admin.pool(DEFAULT).copysets() - copysetsBefore);
  }

  @Test
  void rule55EveryChunkUsesADiskThatIsLargerThanTheOthersCanMatch() {
    PoolAdmin admin = withDisks(256, 256, 256, 256, 512);
    assertThat(admin.pool(DEFAULT).capacityBytes()).isEqualTo(504L * Geometry.CHUNK_BYTES);

    admin.fill(createShare(admin, "all", 1));

    assertThat(admin.fillPercent().getMin()).isEqualTo(100);
  }

  @Test
  void rule55ACopysetIsCreatedWhereNoneCanReachTheFreeSpace() {
    PoolAdmin admin = new PoolAdmin(TestCluster.started(4, 2));

    admin.fill(createShare(admin, "all", 1));

    assertThat(admin.fillPercent().getMin()).isEqualTo(100);
    assertThat(admin.pool(DEFAULT).copysets()).isBetween(3, 4);
  }

  @Test
  void rule55AnAddedDiskCountsOnlyAsFarAsItsSpaceCanBeUsed() {
    PoolAdmin admin = withDisks(4096, 4096, 4096);
    admin.fill(createShare(admin, "all", 1));
    long before = admin.pool(DEFAULT).capacityBytes();

    admin.addDisk(DEFAULT, "", 4096);
    admin.cluster.run(Duration.ofSeconds(2));
    assertThat(admin.pool(DEFAULT).availableBytes()).isZero();

    admin.awaitRest();
    assertThat(admin.pool(DEFAULT).capacityBytes()).isEqualTo(before / 3 * 4);
    admin.fill(createShare(admin, "more", 1));
    assertThat(admin.fillPercent().getMin()).isEqualTo(100);
  }

  @Test
  void rule55ACloneThatWouldTakeTheSpaceOfAGrantedVolumeIsRefused() {
    PoolAdmin admin = withDisks(512, 512, 512);
    Volume source = admin.create("source", 2 * GIB, DEFAULT);
    admin.fill(source);
    admin.cluster.repair = RepairPolicy.standard();
    admin.cluster.killMdsAndRestart();
    // The eighth disk brings new copysets, and the source's stay where they are.
    admin.addDisk("server-4", DEFAULT, "", 4096);
    IntStream.range(0, 4).forEach(_ -> admin.addDisk("server-4", DEFAULT, "", 512));
    admin.awaitCopysets();
    Volume granted =
        admin.create(
            "granted",
            admin.pool(DEFAULT).availableBytes() - 2 * GIB - 512 * TestCluster.MIB,
            DEFAULT);
    SnapshotUser user = new SnapshotUser(admin.cluster);

    KurveException refusal =
        admin.cluster.refusal(
            user.service()
                .cloneVolume(
                    "r",
                    SnapshotUser.cloneOf(new Snapshots.Source.OfVolume(source.id()), "clone")));

    assertThat(refusal.code()).isEqualTo(ErrorCode.NO_SPACE);
    assertThat(refusal.text()).contains("clone clone must use particular disks");
    admin.fill(granted);
  }

  @Test
  void rule55AfterTheLossOfADiskAGrantedVolumeWaitsForItsReplacement() {
    PoolAdmin admin = withDisks(512, 512, 512, 512);
    Volume volume = createShare(admin, "all", 1);
    Disk lost = admin.cluster.disk(4);
    admin.cluster.stop(lost);
    admin.cluster.await(
        admin.cluster.mds.services().maintenance().removeDisk(lost.replica().chunkserver()));
    admin.awaitRest();
    assertThat(admin.codes()).containsExactly("POOL_OVERCOMMITTED");

    MetadataService metadata = admin.cluster.mds.services().metadata();
    AttachmentId attachment = admin.cluster.open("all", "host").attachment();
    LongStream.range(0, 7)
        .forEach(
            index -> admin.cluster.await(metadata.segment(volume.id(), attachment, index, true)));
    assertThat(admin.cluster.refusal(metadata.segment(volume.id(), attachment, 7, true)).code())
        .isEqualTo(ErrorCode.UNAVAILABLE);

    admin.addDisk(DEFAULT, "", 1024);
    admin.awaitRest();

    assertThat(admin.cluster.await(metadata.segment(volume.id(), attachment, 7, true)).segment())
        .isPresent();
  }

  @Test
  void disksOfUnequalSizeFillToTheSamePercentageWithoutAnyMove() {
    PoolAdmin admin = withDisks(500, 500, 1000, 1000, 1000, 1500, 2000, 2000, 2000, 3000);

    for (int step = 1; step <= 3; step++) {
      admin.fill(createShare(admin, "v" + step, 0.35));
      System.out.printf("fill: %s%n", admin.fillPercent());
      assertThat(spread(admin)).isLessThan(5);
    }
  }

  @Test
  void addedDisksOfOtherSizesAreFilledByBytesAndThenNothingMoves() {
    PoolAdmin admin = withDisks(2000, 2000, 2000, 2000, 2000, 2000);
    admin.fill(createShare(admin, "v", 0.8));
    IntStream.of(1000, 3000, 4000).forEach(slots -> admin.addDisk(DEFAULT, "", slots));

    long moves = admin.awaitRest();

    System.out.printf("%d moves; fill: %s%n", moves, admin.fillPercent());
    assertThat(spread(admin)).isLessThan(15);
    assertThat(moves).isLessThan(48);
    admin.cluster.killMdsAndRestart();
    assertThat(admin.awaitRest()).isZero();
  }
}

package io.kurve.dist.process;

import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.StoreId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.ChunkserverRegistry.Addresses;
import io.kurve.core.metadata.Claim;
import io.kurve.core.metadata.ClusterInspection.Activity;
import io.kurve.core.metadata.ClusterInspection.ClusterStatus;
import io.kurve.core.metadata.ClusterInspection.DiskInfo;
import io.kurve.core.metadata.ClusterInspection.DiskState;
import io.kurve.core.metadata.ClusterInspection.Health;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.IoLoad;
import io.kurve.core.metadata.IoLoad.Flow;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.Rebuild;
import io.kurve.core.metadata.ScrubPolicy;
import io.kurve.core.metadata.ScrubStatus;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.SpaceUsage;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.testkit.volume.VolumeFixture;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** An MDS's answers about 1,000 volumes on four nodes, while a failed disk is being rebuilt. */
final class SampleCluster {
  static final int VOLUMES = 1000;

  private static final int ATTACHED = 120;
  private static final int FILE_SYSTEM = 2001;
  private static final long GIB = 1L << 30;
  private static final long TIB = 1L << 40;
  private static final List<String> CLAIMS =
      List.of("shop/postgres", "search/index", "billing/ledger", "events/kafka", "ci/cache");

  private final Instant now = Instant.now();
  private final Random random = new Random(1);

  private SampleCluster() {}

  static void install(CannedMds mds) {
    SampleCluster sample = new SampleCluster();
    mds.answer(
        "status",
        status(
            Health.DEGRADED,
            new Reason(
                "DISK_FAILED",
                "nvme1 on node-3",
                "the disk has had too many I/O errors; its replicas are being rebuilt on other disks",
                "check the disk and its cable with `dmesg` and `smartctl`; if it fails again, replace it")));
    mds.answer(
        "listPools",
        List.of(
            new Pool(
                Pool.DEFAULT,
                3,
                FailureDomain.SERVER,
                4,
                6,
                96,
                VOLUMES,
                Health.DEGRADED,
                14 * TIB,
                6 * TIB,
                4 * TIB)));
    mds.answer(
        "disks", each(6, id -> disk(id, "nvme" + (id == 4 || id == 6 ? 1 : 0), nodeOfDisk(id))));
    mds.answer(
        "scrubStatus",
        new ScrubStatus(ScrubPolicy.STANDARD, true, each(6, sample::scrub), List.of(), List.of()));
    mds.answer("list", each(VOLUMES, id -> volume(id, volumeName(id), "node-" + (1 + id % 4))));
    mds.answer("allProvisioned", List.of());
    mds.answer(
        "claims", new Claim.Listing(each(VOLUMES, sample::claim), Optional.of(Duration.ZERO)));
    mds.answer("origins", Map.of());
    mds.answer("listFileSystems", List.of(fileSystem("uploads", "node-2", Optional.empty())));
    mds.answer("listSnapshots", each(3, id -> snapshot(id, volumeName(id), "nightly-1")));
    mds.answer(
        "usage",
        new SpaceUsage.Report(
            byVolume(VOLUMES, id -> new SpaceUsage.OfVolume((1 + id * 37 % 90) * GIB / 10, 0)),
            Map.of(new SnapshotId(1), GIB / 4, new SnapshotId(2), GIB, new SnapshotId(3), 0L)));
    mds.answers.put("activity", sample::activity);
  }

  static ClusterStatus status(Health health, Reason... reasons) {
    return new ClusterStatus(CannedMds.CLUSTER, health, List.of(reasons), 14 * TIB, 6 * TIB);
  }

  static String volumeName(int id) {
    return "pvc-" + UUID.nameUUIDFromBytes(new byte[] {(byte) id, (byte) (id >> 8)});
  }

  private static String nodeOfDisk(int id) {
    return "node-" + (id == 6 ? 3 : id == 5 ? 4 : id == 4 ? 1 : id);
  }

  static DiskInfo disk(int id, String name, String node) {
    HostAndPort address = new HostAndPort("127.0.0.1", 1);
    boolean failed = id == 6;
    return new DiskInfo(
        new ReplicaId(new ChunkserverId(id), new StoreId(new UUID(1, id))),
        node,
        name,
        failed ? DiskState.FAILED : DiskState.ONLINE,
        new Addresses(address, address, address),
        7 * TIB,
        (2900 + 70L * id) * GIB,
        failed ? 18 : 54,
        failed ? 0 : 19,
        Instant.EPOCH,
        false);
  }

  private ScrubStatus.OfDisk scrub(int id) {
    return new ScrubStatus.OfDisk(
        new ChunkserverId(id),
        nodeOfDisk(id),
        "nvme",
        id == 2 ? Optional.of(new ScrubStatus.Pass(37, Optional.empty())) : Optional.empty(),
        Optional.of(now.minus(Duration.ofHours(20L * id))),
        Optional.empty(),
        new ScrubStatus.Counts(0, 0, 0, 0, 0, 0));
  }

  static VolumeUse volume(int number, String name, String host) {
    VolumeId id = new VolumeId(number);
    Attachment attachment =
        new Attachment(
            new AttachmentId(number), id, name, host, Instant.EPOCH, Attachment.State.OPEN);
    return new VolumeUse(
        VolumeFixture.builder().id(id).name(name).sizeBytes(10 * GIB).build(),
        number <= ATTACHED ? List.of(attachment) : List.of(),
        Optional.empty(),
        Optional.empty());
  }

  private Claim claim(int id) {
    List<String> parts = List.of(CLAIMS.get((id - 1) % CLAIMS.size()).split("/", -1));
    Claim.Backup backup =
        new Claim.Backup("nightly", Optional.of(now.minus(Duration.ofHours(7))), Optional.empty());
    return new Claim(
        new VolumeId(id),
        parts.getFirst(),
        parts.getLast() + "-" + (id - 1) / CLAIMS.size(),
        id <= 3 ? List.of(backup) : List.of());
  }

  static SharedFileSystem fileSystem(String name, String host, Optional<String> problem) {
    SharedFileSystem.Session session = new SharedFileSystem.Session(1, host, Duration.ZERO);
    return new SharedFileSystem(
        FILE_SYSTEM,
        new UUID(2, 2),
        name,
        200 * GIB,
        Optional.empty(),
        SharedFileSystem.CacheMode.THROUGH,
        new SharedFileSystem.BackingVolume(new VolumeId(FILE_SYSTEM + 1), "metadata", GIB),
        Optional.of(new SharedFileSystem.BackingVolume(new VolumeId(FILE_SYSTEM + 2), "data", GIB)),
        SharedFileSystem.State.READY,
        Instant.EPOCH,
        Optional.empty(),
        Optional.empty(),
        Optional.of(new SharedFileSystem.Report(true, 64 * GIB, 1000, List.of(session), problem)));
  }

  static Snapshot snapshot(int id, String volume, String name) {
    return new Snapshot(
        new SnapshotId(id),
        new VolumeId(id),
        volume,
        name,
        10 * GIB,
        512,
        Optional.empty(),
        Instant.now().minus(Duration.ofHours(7)),
        Optional.empty());
  }

  private Activity activity() {
    double reading = 0.7 + random.nextDouble() * 0.5;
    double writing = 0.8 + random.nextDouble() * 0.3;
    List<Rebuild.Move> moves =
        each(
            2,
            id ->
                new Rebuild.Move(
                    new CopysetId(40 + id),
                    new ChunkserverId(6),
                    new ChunkserverId(id),
                    "nvme1 failed",
                    now.minusSeconds(100L * id)));
    return new Activity(
        byVolume(
            ATTACHED,
            id ->
                new IoLoad(
                    flow(2400 * reading / id, 8192, 0.0004 + 0.0002 * reading),
                    flow(900 * writing / id, 32_768, 0.0014 * writing + 0.0001 * (id % 7)),
                    Duration.ZERO)),
        new Rebuild(30, 18, 0, 2 * TIB, 380L << 20, Optional.of(Duration.ofMinutes(55)), moves),
        Map.of(Pool.DEFAULT, 8 * TIB));
  }

  static Flow flow(double requestsPerSecond, int requestBytes, double latencySeconds) {
    return new Flow(requestsPerSecond, requestsPerSecond * requestBytes, latencySeconds);
  }

  private static <T> List<T> each(int count, Function<Integer, T> item) {
    return IntStream.rangeClosed(1, count).boxed().map(item).toList();
  }

  private static <T> Map<VolumeId, T> byVolume(int count, Function<Integer, T> value) {
    return IntStream.rangeClosed(1, count)
        .boxed()
        .collect(Collectors.toMap(id -> new VolumeId(id), value));
  }
}

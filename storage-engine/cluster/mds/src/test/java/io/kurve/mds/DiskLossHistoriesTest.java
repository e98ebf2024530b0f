package io.kurve.mds;

import static io.kurve.mds.FakeLayers.ZEROS;
import static io.kurve.mds.TestCluster.GIB;
import static io.kurve.mds.TestCluster.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ClusterInspection.Health;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.SegmentMapping;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.TestCluster.Disk;
import io.kurve.mds.recovery.DiskRecoveryOrder;
import io.kurve.testkit.metastore.InMemoryMetaStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Random volumes in pools with one, two and three replicas lose random disks, mostly with the
 * metadata store. A user then does only what the status says. The cluster must end healthy, or with
 * a status that only names the damaged volumes. It must return no wrong data, and be healthy once
 * those volumes are deleted. The options that are left must permit no loss in the next recovery.
 */
@Tag("slow")
final class DiskLossHistoriesTest {
  private static final List<String> POOLS = List.of("one", "two", Pool.DEFAULT);
  private static final long[] CHUNKS = {0, 1, 2, 64, 65};
  private static final int SLOTS = 40_000;
  private static final Pattern DISK_ID = Pattern.compile("\\bcs-(\\d+)");
  private static final Pattern POOL = Pattern.compile("(?:disk to pool|with --pool) ([a-z]+)");

  private final TestCluster cluster = TestCluster.started(5, 6);
  private final PoolAdmin admin = new PoolAdmin(cluster);
  private final SnapshotUser user = new SnapshotUser(cluster);
  private final Map<Volume, Map<Long, String>> volumes = new LinkedHashMap<>();
  private final Map<Snapshot, Map<Long, String>> snapshots = new LinkedHashMap<>();
  private final Set<String> declaredLost = new TreeSet<>();
  private boolean acceptsLoss;

  static LongStream seeds() {
    return LongStream.rangeClosed(1, Long.getLong("kurve.diskLoss.seeds", 8));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void rule67TheStatusLeadsToAServingClusterThatNamesWhatIsLost(long seed) {
    Random random = new Random(seed * 0x9E3779B97F4A7C15L);
    addPools(random);
    IntStream.range(0, 20).forEach(step -> act(random, "n" + step));
    cluster.awaitCurrentCopies();
    Set<Volume> copied = Set.copyOf(volumes.keySet());
    IntStream.range(20, 30).forEach(step -> act(random, "n" + step));

    loseDisks(random);
    Set<String> deadPools = poolsWithDeadCopysets();
    if (random.nextInt(4) > 0) {
      loseMetadata();
    }
    followStatus(random);

    Map<VolumeId, Volume> found =
        cluster.await(user.volumes().list()).stream()
            .map(VolumeUse::volume)
            .collect(Collectors.toMap(Volume::id, volume -> volume));
    volumes.forEach((volume, texts) -> {
      boolean mayBeLost = deadPools.contains(volume.pool());
      Volume now = found.get(volume.id());
      if (now == null) {
        assertThat(copied).as("a volume that is gone").doesNotContain(volume);
        assertThat(mayBeLost || texts.isEmpty()).as("%s may be gone", volume.name()).isTrue();
      } else if (!isReadable(now, texts)) {
        assertThat(mayBeLost).as("%s may be damaged", now.name()).isTrue();
        assertThat(damageReport()).containsPattern("\\b" + now.name() + "\\b");
      }
    });
    checkSnapshots(deadPools);
    deleteEverything(found.values().stream().toList());
    followStatus(random);
    assertThat(cluster.status().health()).isEqualTo(Health.OK);
    checkLeftoverOptions(random);
  }

  private void loseMetadata() {
    cluster.cutMdsOff();
    cluster.store = new InMemoryMetaStore(cluster.loop);
    restartMds();
  }

  /** The user has declared one more disk lost, in vain, and that disk is now slow to start. */
  private void checkLeftoverOptions(Random random) {
    List<Disk> running = cluster.disks.values().stream().filter(disk -> !disk.stopped).toList();
    Disk slow = running.get(random.nextInt(running.size()));
    declaredLost.add(slow.id.orElseThrow().toString());
    cluster.awaitCurrentCopies();
    loseMetadata();
    followStatus(random);
    cluster.awaitCurrentCopies();

    cluster.stop(slow);
    loseMetadata();
    cluster.run(Duration.ofSeconds(40));
    assertThat(admin.codes()).containsExactly("METASTORE_RECOVERING");
    cluster.restart(slow);
    followStatus(random);
    assertThat(slow.unconfirmed).isEmpty();
  }

  private void addPools(Random random) {
    cluster.resizeDisks(SLOTS);
    for (int replicas = 1; replicas <= 2; replicas++) {
      String pool = POOLS.get(replicas - 1);
      cluster.await(admin.pools().createPool(pool, replicas, FailureDomain.SERVER));
      for (int disks = replicas + random.nextInt(2); disks > 0; disks--) {
        admin.addDisk(pool, "", SLOTS);
      }
    }
    admin.awaitCopysets();
  }

  private void act(Random random, String name) {
    if (volumes.size() < POOLS.size() || random.nextInt(8) == 0) {
      long bytes = random.nextBoolean() ? GIB + 32 * MIB : 32 * MIB;
      volumes.put(admin.create(name, bytes, POOLS.get(volumes.size() % 3)), new TreeMap<>());
      return;
    }
    Volume volume = List.copyOf(volumes.keySet()).get(random.nextInt(volumes.size()));
    Map<Long, String> texts = Objects.requireNonNull(volumes.get(volume));
    switch (random.nextInt(7)) {
      case 0 -> snapshots.put(user.snapshot(volume, name), new TreeMap<>(texts));
      case 1 -> volumes.put(user.clone(volume, name), new TreeMap<>(texts));
      default -> {
        long chunk = CHUNKS[random.nextInt(volume.sizeBytes() > GIB ? CHUNKS.length : 2)];
        user.write(volume.name(), name, chunk);
        texts.put(chunk, name);
      }
    }
  }

  /** One disk with the newest copy of the metadata survives. */
  private void loseDisks(Random random) {
    List<Disk> disks = new ArrayList<>(cluster.disks.values());
    disks.remove(
        disks.stream()
            .max(Comparator.comparingLong(d -> cluster.chunkservers.copies.revisionOn(d.store)))
            .orElseThrow());
    disks.stream().filter(_ -> random.nextInt(5) < 3).forEach(cluster::stop);
  }

  private Set<String> poolsWithDeadCopysets() {
    return cluster.chunkservers.copysets.keySet().stream()
        .map(admin::votersOf)
        .filter(voters -> voters.stream().allMatch(disk -> disk.stopped))
        .map(voters -> voters.getFirst().labels.pool())
        .collect(Collectors.toSet());
  }

  private void restartMds() {
    cluster.cutMdsOff();
    cluster
        .replaceMds()
        .startFromDisks(new DiskRecoveryOrder(TestCluster.CLUSTER, declaredLost, acceptsLoss));
  }

  /** The MDS also restarts at random moments, until the faults stop. */
  private void followStatus(Random random) {
    for (int round = 0; round < 40; round++) {
      if (round < 12 && random.nextInt(3) == 0) {
        cluster.run(Duration.ofMillis(random.nextInt(20_000)));
        restartMds();
      }
      cluster.run(Duration.ofSeconds(30));
      List<Reason> obstacles =
          admin.reasons().stream()
              .filter(reason -> !reason.code().equals("VOLUMES_DAMAGED"))
              .toList();
      if (obstacles.isEmpty()) {
        return;
      }
      obstacles.forEach(this::follow);
    }
    throw new AssertionError("the status leads nowhere: " + admin.reasons());
  }

  private void follow(Reason reason) {
    String remedy = reason.cure();
    if (remedy.contains("--from-disks --lost")) {
      disksIn(remedy).forEach(disk -> declaredLost.add(disk.toString()));
      restartMds();
    } else if (remedy.contains("--accept-loss added")) {
      acceptsLoss = true;
      restartMds();
    } else if (remedy.contains("`kurve copyset recover")) {
      if (remedy.contains("`kurve disk remove")) {
        disksIn(reason.text()).forEach(this::remove);
      }
      recoverCopysets(Set.of());
    } else if (remedy.contains("start the missing chunkservers")) {
      admin.addDisk(Pool.DEFAULT, "", SLOTS);
    } else if (remedy.contains("`kurve disk remove")) {
      disksIn(reason.text()).forEach(this::remove);
    } else {
      POOL.matcher(remedy).results().forEach(pool -> admin.addDisk(pool.group(1), "", SLOTS));
    }
  }

  private void remove(ChunkserverId disk) {
    cluster.await(cluster.mds.services().maintenance().removeDisk(disk));
  }

  /** After a refusal that names no copysets, the user reads the status again. */
  private void recoverCopysets(Set<CopysetId> named) {
    CompletableFuture<?> answer =
        finish(cluster.mds.services().recovery().recoverCopysets(named, true));
    if (named.isEmpty() && answer.isCompletedExceptionally()) {
      Set<CopysetId> dead = DeadCopysetsTest.copysetsIn(cluster.refusal(answer).cure());
      if (!dead.isEmpty()) {
        recoverCopysets(dead);
      }
    }
  }

  private static List<ChunkserverId> disksIn(String text) {
    return DISK_ID
        .matcher(text)
        .results()
        .map(match -> new ChunkserverId(Long.parseLong(match.group(1))))
        .toList();
  }

  /** Fails if a chunk has wrong data; false if one gives an error. */
  private boolean isReadable(Volume volume, Map<Long, String> texts) {
    Opened opened = cluster.open(volume.name(), "reader");
    boolean readable = true;
    for (long chunk : CHUNKS) {
      String expected = texts.getOrDefault(chunk, ZEROS);
      if (chunk * Geometry.CHUNK_BYTES >= volume.sizeBytes()) {
        // A volume that has lost its record ends at its last surviving chunk.
        readable &= expected.equals(ZEROS);
        continue;
      }
      Optional<SegmentMapping> mapping =
          unlessLost(
              cluster
                  .mds
                  .services()
                  .metadata()
                  .segment(
                      volume.id(),
                      opened.attachment(),
                      chunk / Geometry.CHUNKS_PER_SEGMENT,
                      false));
      readable &= mapping.isPresent();
      mapping.ifPresent(
          found -> assertThat(read(found, chunk)).as(volume.name()).isEqualTo(expected));
    }
    cluster.await(cluster.mds.services().metadata().close("reader", opened.attachment()));
    return readable;
  }

  private String read(SegmentMapping mapping, long chunk) {
    return mapping
        .segment()
        .map(map -> {
          FakeChunkservers.FakeCopyset copyset = user.copyset(map, chunk);
          assertThat(cluster.chunkservers.leader(copyset)).as("a leader").isPresent();
          return copyset.layers.read(map.volume(), chunk);
        })
        .orElse(ZEROS);
  }

  /** A snapshot that has lost its record may be any snapshot or clone source of its volume. */
  private void checkSnapshots(Set<String> deadPools) {
    for (Snapshot snapshot : cluster.await(user.service().listSnapshots(Optional.empty()))) {
      String pool = cluster.await(user.volumes().info(snapshot.volumeName())).volume().pool();
      Optional<Volume> reader =
          unlessLost(user.service().createReader(user.requestId(), snapshot.id()));
      Optional<Map<Long, String>> texts =
          snapshots.entrySet().stream()
              .filter(known -> known.getKey().id().equals(snapshot.id()))
              .map(Map.Entry::getValue)
              .findFirst();
      if (deadPools.contains(pool)) {
        assertThat(reader.isEmpty() || texts.isPresent()).as("its content is known").isTrue();
      } else {
        assertThat(reader).isPresent();
      }
      reader.ifPresent(volume -> {
        texts.ifPresent(expected -> assertThat(isReadable(volume, expected)).isTrue());
        user.destroy(volume);
      });
    }
  }

  private void deleteEverything(List<Volume> found) {
    cluster.await(user.service().listSnapshots(Optional.empty())).forEach(user::delete);
    found.forEach(user::destroy);
    cluster.until(() -> user.records("volume") == 0);
    assertThat(damageReport()).isEmpty();
  }

  private String damageReport() {
    return admin.reasons().stream()
        .filter(reason -> reason.code().equals("VOLUMES_DAMAGED"))
        .map(Reason::text)
        .collect(Collectors.joining(" "));
  }

  private <T> Optional<T> unlessLost(CompletionStage<T> call) {
    CompletableFuture<T> answer = finish(call);
    boolean lost =
        answer.isCompletedExceptionally()
            && TestCluster.code(answer.exceptionNow()).equals(Optional.of(ErrorCode.DATA_LOST));
    return lost ? Optional.empty() : Optional.of(answer.join());
  }

  private <T> CompletableFuture<T> finish(CompletionStage<T> call) {
    CompletableFuture<T> answer = call.toCompletableFuture();
    cluster.until(answer::isDone);
    return answer;
  }
}

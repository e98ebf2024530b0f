package io.kurve.mds;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ClusterInspection.DiskInfo;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.DiskLabels;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.PoolCapacity;
import io.kurve.core.metadata.Pools;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.metadata.SegmentMapping;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.TestCluster.Disk;
import io.kurve.mds.cluster.ClusterRecord;
import io.kurve.mds.record.StoredRecord;
import io.kurve.mds.repair.RepairPolicy;
import io.kurve.mds.volume.SegmentRecord;
import io.kurve.mds.volume.VolumeRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Adds disks to a {@link TestCluster}, fills its pools, and looks at where the data is. */
final class PoolAdmin {
  static final Duration GRACE = Duration.ofSeconds(20);

  final TestCluster cluster;

  PoolAdmin(TestCluster cluster) {
    this.cluster = cluster;
  }

  /** A cluster that waits for this many disks, and rebuilds and balances after {@link #GRACE}. */
  static PoolAdmin bootstrapped(int disks, int replicas, FailureDomain failureDomain) {
    TestCluster cluster = new TestCluster();
    cluster.repair = RepairPolicy.standard().withGrace(GRACE);
    cluster.await(
        ClusterBootstrap.bootstrap(
            cluster.session,
            new ClusterRecord(TestCluster.CLUSTER, replicas, disks, 16, TestCluster.BIRTH),
            cluster.policy,
            failureDomain));
    cluster.startMds();
    cluster.run(Duration.ofSeconds(1));
    return new PoolAdmin(cluster);
  }

  /** On a server of its own. An empty zone is none. */
  Disk addDisk(String pool, String zone, int slots) {
    return addDisk("server-" + (cluster.disks.size() + 1), pool, zone, slots);
  }

  Disk addDisk(String server, String pool, String zone, int slots) {
    return cluster.addDisk(
        cluster.disks.size() + 1,
        server,
        disk -> {
          disk.slots = slots;
          disk.labels = new DiskLabels(pool, Optional.of(zone).filter(name -> !name.isEmpty()));
        });
  }

  /** Long enough for a pool to get its new copysets and their leaders. */
  void awaitCopysets() {
    cluster.run(Duration.ofSeconds(12));
  }

  /**
   * Runs until no replica has moved for longer than balancing waits; returns the number of moves.
   */
  long awaitRest() {
    long before = moves();
    for (int round = 0; round < 40; round++) {
      long atStart = moves();
      cluster.run(GRACE.plusSeconds(20));
      if (moves() == atStart) {
        return atStart - before;
      }
    }
    throw new AssertionError("replicas keep moving: " + (moves() - before) + " so far");
  }

  private long moves() {
    return cluster.chunkservers.log.stream().filter(line -> line.startsWith("join")).count();
  }

  Pools pools() {
    return cluster.mds.services().pools();
  }

  Pool pool(String name) {
    return cluster.await(pools().listPools()).stream()
        .filter(pool -> pool.name().equals(name))
        .findFirst()
        .orElseThrow();
  }

  List<Reason> reasons() {
    return cluster.await(cluster.mds.services().inspection().status()).reasons();
  }

  List<String> codes() {
    return reasons().stream().map(Reason::code).distinct().toList();
  }

  List<DiskInfo> disks() {
    return cluster.await(cluster.mds.services().inspection().disks());
  }

  CompletionStage<Volume> startCreate(String name, long bytes, String pool) {
    return cluster
        .mds
        .services()
        .volumes()
        .create("create-" + name, new VolumeAdmin.NewVolume(name, bytes, 4096, false, pool));
  }

  Volume create(String name, long bytes, String pool) {
    return cluster.await(startCreate(name, bytes, pool));
  }

  /** Maps every segment. Like a client it waits for space, but not for ever. */
  void fill(Volume volume) {
    Opened opened = cluster.open(volume.name(), "filler");
    for (long index = 0; index * Geometry.SEGMENT_BYTES < volume.sizeBytes(); index++) {
      for (int attempt = 0; !map(opened, index); attempt++) {
        assertThat(attempt)
            .as("seconds that segment %d of %s waited", index, volume.name())
            .isLessThan(30);
        cluster.run(Duration.ofSeconds(1));
      }
    }
    cluster.await(cluster.mds.services().metadata().close("filler", opened.attachment()));
  }

  /** A written chunk keeps the segment from being returned as empty. */
  private boolean map(Opened opened, long index) {
    CompletableFuture<SegmentMapping> mapping =
        cluster
            .mds
            .services()
            .metadata()
            .segment(opened.volume().id(), opened.attachment(), index, true)
            .toCompletableFuture();
    cluster.until(mapping::isDone);
    if (mapping.isCompletedExceptionally()) {
      assertThat(TestCluster.code(mapping.exceptionNow()))
          .as("%s", mapping.exceptionNow())
          .contains(ErrorCode.UNAVAILABLE);
      return false;
    }
    SegmentMap map = mapping.join().segment().orElseThrow();
    cluster
        .chunkservers
        .copyset(map.copysets().getFirst())
        .chunks
        .add(new ChunkAddress(map.volume(), index * Geometry.CHUNKS_PER_SEGMENT, map.firstChunk()));
    return true;
  }

  List<Disk> votersOf(CopysetId copyset) {
    return cluster.chunkservers.copyset(copyset).membership.voters().stream()
        .map(voter -> Objects.requireNonNull(cluster.disks.get(voter.store())))
        .toList();
  }

  /** The copyset of each chunk before its volume's end, counted from the stored records. */
  List<CopysetId> chunks(Predicate<VolumeRecord> which) {
    List<StoredRecord> records =
        cluster.store.contents().stream()
            .filter(entry ->
                entry.key().startsWith("kurve/volume/") || entry.key().startsWith("kurve/segment/"))
            .map(entry -> Tables.codec().decode(entry.key(), entry.value()))
            .toList();
    Map<VolumeId, Long> sizes = new HashMap<>();
    for (StoredRecord record : records) {
      if (record instanceof VolumeRecord volume && which.test(volume)) {
        sizes.put(volume.id(), volume.sizeBytes() / Geometry.CHUNK_BYTES);
      }
    }
    List<CopysetId> chunks = new ArrayList<>();
    for (StoredRecord record : records) {
      if (record instanceof SegmentRecord(SegmentMap map)) {
        map.copysets().stream()
            .limit(
                Math.max(
                    0,
                    sizes.getOrDefault(map.volume(), 0L)
                        - map.index() * Geometry.CHUNKS_PER_SEGMENT))
            .forEach(chunks::add);
      }
    }
    return chunks;
  }

  /** The percentage of each disk's usable slots that is reserved. */
  DoubleSummaryStatistics fillPercent() {
    Map<Disk, Long> held =
        chunks(_ -> true).stream()
            .flatMap(copyset -> votersOf(copyset).stream())
            .collect(Collectors.groupingBy(disk -> disk, Collectors.counting()));
    return cluster.disks.values().stream()
        .mapToDouble(
            disk -> 100.0 * held.getOrDefault(disk, 0L) / PoolCapacity.usableSlots(disk.slots))
        .summaryStatistics();
  }
}

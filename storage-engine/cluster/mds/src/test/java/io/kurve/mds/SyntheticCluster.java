package io.kurve.mds;

import static io.kurve.mds.TestCluster.BIRTH;
import static io.kurve.mds.TestCluster.CLUSTER;
import static io.kurve.mds.TestCluster.GIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetGeneration;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreGeneration;
import io.kurve.core.id.StoreId;
import io.kurve.core.id.StoreStart;
import io.kurve.core.id.VolumeId;
import io.kurve.core.log.LogPosition;
import io.kurve.core.log.Membership;
import io.kurve.core.metadata.ChunkserverCommands;
import io.kurve.core.metadata.ChunkserverRegistry;
import io.kurve.core.metadata.ChunkserverRegistry.HeartbeatReply;
import io.kurve.core.metadata.ChunkserverReport;
import io.kurve.core.metadata.ChunkserverReport.CopysetReport;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.CopysetContents;
import io.kurve.core.metadata.CopysetContents.Admission;
import io.kurve.core.metadata.DiskLabels;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.metadata.VolumePolicy;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.metastore.Transaction;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.cluster.ClusterRecord;
import io.kurve.mds.cluster.IdCounterRecord;
import io.kurve.mds.cluster.IdKind;
import io.kurve.mds.cluster.RecoveryRecord;
import io.kurve.mds.leadership.MdsPorts;
import io.kurve.mds.leadership.Timings;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordCodec;
import io.kurve.mds.record.StoredRecord;
import io.kurve.mds.repair.RepairPolicy;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.CopysetCounts;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.DurableRecord;
import io.kurve.mds.volume.AttachmentEntry;
import io.kurve.mds.volume.AttachmentsRecord;
import io.kurve.mds.volume.SegmentRecord;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.testkit.failure.HaltingFaultHandler;
import io.kurve.testkit.metastore.InMemoryMetaStore;
import io.kurve.testkit.security.FakeMasterKeys;
import io.kurve.testkit.time.ManualEventLoop;
import io.kurve.testkit.time.SeededRandom;
import io.kurve.testkit.volume.VolumeFixture;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * An MDS in virtual time on records that were written straight into its store. Every disk is a
 * server of its own. Every volume is fully mapped and attached, and each chunk of a segment is in
 * another copyset. Commands to chunkservers succeed at once.
 */
final class SyntheticCluster {
  private static final int SLOTS_OF_16_TB = 951_000;
  private static final long FIRST_COPYSET = 10_000;
  private static final long FIRST_VOLUME = 100_000;
  private static final long FIRST_CHUNK = 1_000_000;

  final ManualEventLoop time = new ManualEventLoop();
  final MeasuredLoop loop = new MeasuredLoop(time);
  final InMemoryMetaStore store = new InMemoryMetaStore(time);
  final Set<Integer> silentDisks = new HashSet<>();
  final Map<String, Integer> commands = new TreeMap<>();
  final int copysets;
  final Mds mds;

  private final HaltingFaultHandler faults = new HaltingFaultHandler();
  private final List<List<CopysetRecord>> copysetsOfDisk = new ArrayList<>();
  private final List<Transaction.Write> batch = new ArrayList<>();
  private final int disks;
  private final int volumes;
  private final int segmentsPerVolume;
  private final BitSet[] fenced;
  private long durableIndex = 1;
  private long seenRevision;

  SyntheticCluster(int disks, int volumes, int segmentsPerVolume) {
    this(disks, CopysetCounts.USUAL_PER_DISK, volumes, segmentsPerVolume);
  }

  SyntheticCluster(int disks, int replicasPerDisk, int volumes, int segmentsPerVolume) {
    this.disks = disks;
    this.volumes = volumes;
    this.segmentsPerVolume = segmentsPerVolume;
    this.fenced = Stream.generate(BitSet::new).limit(volumes).toArray(BitSet[]::new);
    this.copysets = disks * replicasPerDisk / 3;
    await(
        ClusterBootstrap.bootstrap(
            store.connect(),
            new ClusterRecord(CLUSTER, 3, 3, 16, BIRTH),
            new VolumePolicy(100, Duration.ZERO)));
    putTopology();
    for (int volume = 0; volume < volumes; volume++) {
      putVolume(volume, segmentsPerVolume);
    }
    put(new IdCounterRecord(IdKind.GENERAL, 1L << 32));
    put(new IdCounterRecord(IdKind.ATTACHMENT, volumes + 1));
    flush();
    store.compact(store.revision());
    this.mds =
        new Mds(
            new MdsPorts(
                loop,
                store.connect(),
                countingCommands(),
                new SeededRandom(7),
                () -> BIRTH.plusNanos(time.nanoTime()),
                faults,
                new ChunkserverAddresses(),
                new FakeMasterKeys(),
                () -> false),
            Timings.standard(),
            RepairPolicy.standard().withGrace(Duration.ofSeconds(10)),
            new HostAndPort("mds-1", 7400),
            (_, _, _) -> {});
  }

  static VolumeId volume(int number) {
    return new VolumeId(FIRST_VOLUME + number);
  }

  static AttachmentId attachment(int volume) {
    return new AttachmentId(volume + 1);
  }

  private static ReplicaId replica(int disk) {
    return new ReplicaId(new ChunkserverId(disk + 1), new StoreId(new UUID(0, disk)));
  }

  private static StoreStart start() {
    return new StoreStart(new StoreGeneration(1), 1);
  }

  private void putTopology() {
    IntStream.range(0, disks).forEach(_ -> copysetsOfDisk.add(new ArrayList<>()));
    for (int number = 0; number < copysets; number++) {
      int step = 1 + number / disks % (disks / 2 - 1);
      putCopyset(number, number % disks, (number + step) % disks, (number + 2 * step) % disks);
    }
    for (int disk = 0; disk < disks; disk++) {
      HostAndPort place = new HostAndPort("server-" + disk, 7410);
      put(
          new ChunkserverRecord(
              replica(disk),
              start(),
              new ChunkserverRegistry.Addresses(place, place, place),
              place.host(),
              "disk-" + disk,
              SLOTS_OF_16_TB,
              BIRTH,
              Optional.empty(),
              DiskLabels.DEFAULT));
      NavigableMap<CopysetKey, Long> durable = new TreeMap<>();
      copysetsOfDisk.get(disk).forEach(copyset -> durable.put(copyset.copyset(), durableIndex));
      put(new DurableRecord(replica(disk).chunkserver(), start().generation(), durable, 0));
    }
  }

  private void putCopyset(int number, int... members) {
    CopysetKey key = new CopysetKey(new CopysetId(FIRST_COPYSET + number), CopysetGeneration.FIRST);
    List<ReplicaId> voters = IntStream.of(members).mapToObj(SyntheticCluster::replica).toList();
    CopysetRecord record =
        new CopysetRecord(key, Membership.ofVoters(voters), voters.getFirst().chunkserver(), 0);
    put(record);
    IntStream.of(members).forEach(disk -> copysetsOfDisk.get(disk).add(record));
  }

  private CopysetReport report(int disk, CopysetRecord copyset) {
    List<ReplicaId> voters = copyset.membership().voters();
    boolean leads = voters.getFirst().equals(replica(disk));
    return new CopysetReport(
        copyset.copyset(),
        leads,
        1,
        durableIndex,
        durableIndex,
        copyset.membership(),
        List.of(),
        0,
        false,
        leads ? voters.subList(1, 3) : List.of(),
        new LogPosition(1, durableIndex));
  }

  private void putVolume(int number, int segments) {
    put(
        VolumeRecord.create(
            volume(number),
            "create-" + number,
            VolumeFixture.request("volume-" + number, Math.max(1, segments) * GIB),
            BIRTH));
    AttachmentEntry entry =
        new AttachmentEntry(
            attachment(number), "host", "open-" + number, AccessMode.EXCLUSIVE, BIRTH, false);
    put(new AttachmentsRecord(volume(number), List.of(entry)));
    for (int index = 0; index < segments; index++) {
      put(segment(number, index));
    }
  }

  SegmentRecord segment(int volume, int index) {
    long first = ((long) volume * segmentsPerVolume + index) * Geometry.CHUNKS_PER_SEGMENT;
    List<CopysetId> chosen =
        LongStream.range(first, first + Geometry.CHUNKS_PER_SEGMENT)
            .mapToObj(chunk -> new CopysetId(FIRST_COPYSET + chunk % copysets))
            .toList();
    return new SegmentRecord(
        new SegmentMap(volume(volume), index, new ChunkId(FIRST_CHUNK + first), chosen));
  }

  /**
   * Makes the store a copy that is being recovered and lacks these volumes' segments. The copysets
   * hold every chunk.
   */
  void beginRecovery(int volumesWithoutSegments) {
    for (int number = 0; number < volumesWithoutSegments; number++) {
      for (int index = 0; index < segmentsPerVolume; index++) {
        batch.add(new Transaction.Delete(segment(number, index).key()));
        flush();
      }
    }
    put(new RecoveryRecord(1L << 32, BIRTH, false, List.of()));
    flush();
  }

  boolean stores(SegmentRecord segment) {
    return await(store.connect().get(segment.key()))
        .filter(entry -> entry.value().equals(RecordCodec.encode(segment)))
        .isPresent();
  }

  boolean isRecovering() {
    String key = Keys.of("recovery");
    Bytes value = await(store.connect().get(key)).orElseThrow().value();
    return !((RecoveryRecord) Tables.codec().decode(key, value)).done();
  }

  private CopysetContents contents(CopysetKey copyset) {
    int number = number(copyset);
    long chunksPerVolume = (long) segmentsPerVolume * Geometry.CHUNKS_PER_SEGMENT;
    List<ChunkAddress> chunks = new ArrayList<>();
    Map<Integer, Admission> admissions = new TreeMap<>();
    for (long chunk = number; chunk < volumes * chunksPerVolume; chunk += copysets) {
      int owner = (int) (chunk / chunksPerVolume);
      chunks.add(
          new ChunkAddress(
              volume(owner), chunk % chunksPerVolume, new ChunkId(FIRST_CHUNK + chunk)));
      admissions.computeIfAbsent(
          owner,
          _ ->
              new Admission(
                  volume(owner),
                  false,
                  fenced[owner].get(number) ? Set.of() : Set.of(attachment(owner))));
    }
    return new CopysetContents(List.copyOf(admissions.values()), chunks, Set.of(), false);
  }

  private CompletionStage<Void> grant(CopysetKey copyset, ChunkserverCommands.Grant grant) {
    fenced[(int) (grant.volume().value() - FIRST_VOLUME)].set(
        number(copyset), grant.admitted().isEmpty());
    return CompletableFuture.completedStage(null);
  }

  private static int number(CopysetKey copyset) {
    return (int) (copyset.id().value() - FIRST_COPYSET);
  }

  private void put(StoredRecord record) {
    batch.add(new Transaction.Put(record.key(), RecordCodec.encode(record)));
    if (batch.size() == 100) {
      flush();
    }
  }

  private void flush() {
    await(store.connect().commit(new Transaction(List.of(), List.copyOf(batch))));
    batch.clear();
  }

  private ChunkserverCommands countingCommands() {
    return (ChunkserverCommands)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {ChunkserverCommands.class},
            (_, method, arguments) -> {
              loop.countCall();
              commands.merge(method.getName(), 1, Integer::sum);
              return switch (method.getName()) {
                case "usage" -> CompletableFuture.completedStage(List.of());
                case "contents" ->
                    CompletableFuture.completedStage(contents((CopysetKey) arguments[1]));
                case "grant" ->
                    grant((CopysetKey) arguments[2], (ChunkserverCommands.Grant) arguments[3]);
                case "purgeVolume", "createCopyset", "changeMembership", "writeMetadataCopy" ->
                    CompletableFuture.completedStage(null);
                default ->
                    CompletableFuture.failedStage(
                        new KurveException(ErrorCode.UNAVAILABLE, "it is synthetic", "none"));
              };
            });
  }

  CompletionStage<HeartbeatReply> heartbeat(int disk) {
    return mds.services()
        .chunkservers()
        .heartbeat(
            new ChunkserverReport(
                replica(disk),
                start(),
                TestCluster.Disk.seen(0, seenRevision, 0, 1),
                new ChunkserverReport.Capacity(
                    SLOTS_OF_16_TB, 0, GIB, 0, ClusterFormat.NEWEST, 0, SLOTS_OF_16_TB),
                Optional.empty(),
                copysetsOfDisk.get(disk).stream().map(copyset -> report(disk, copyset)).toList(),
                List.of()));
  }

  /** Each second begins with a heartbeat of every disk that is not silent. */
  void run(int seconds) {
    for (int second = 0; second < seconds; second++) {
      IntStream.range(0, disks)
          .filter(disk -> !silentDisks.contains(disk))
          .forEach(disk -> await(heartbeat(disk)));
      time.advance(Duration.ofSeconds(1));
      assertThat(faults.halts()).isEmpty();
    }
  }

  /**
   * Every copyset commits an entry each second. The disks' heartbeats are spread over the second,
   * and each attachment is renewed every three seconds.
   */
  void runBusy(int seconds) {
    for (int second = 0; second < seconds; second++) {
      durableIndex++;
      for (int disk = 0; disk < disks; disk++) {
        seenRevision = await(heartbeat(disk)).authority().metastoreRevision();
        if ((durableIndex + disk) % 3 == 0) {
          renewAttachments(disk);
        }
        time.advance(Duration.ofSeconds(1).dividedBy(disks));
      }
      assertThat(faults.halts()).isEmpty();
    }
  }

  private void renewAttachments(int disk) {
    for (int volume = disk; volume < volumes; volume += disks) {
      assertThat(await(mds.services().metadata().renew("host", List.of(attachment(volume)))))
          .as("the fenced attachments")
          .isEmpty();
    }
  }

  /** By how many entries the stalest stored index is behind the disks' reports. */
  long durableLag() {
    return durableIndex
        - store.contents().stream()
            .filter(entry -> entry.key().startsWith(Keys.of("durable")))
            .map(entry -> (DurableRecord) Tables.codec().decode(entry.key(), entry.value()))
            .flatMap(record -> record.durableIndexes().values().stream())
            .min(Long::compare)
            .orElseThrow();
  }

  <T> T await(CompletionStage<T> stage) {
    CompletableFuture<T> future = stage.toCompletableFuture();
    time.runUntilIdle();
    for (int step = 0; step < 100 && !future.isDone(); step++) {
      time.advance(Duration.ofMillis(20));
    }
    assertThat(future).as("within two virtual seconds").isDone();
    return future.join();
  }
}

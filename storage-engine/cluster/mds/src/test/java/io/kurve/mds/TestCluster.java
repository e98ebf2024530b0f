package io.kurve.mds;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.MdsTerm;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreGeneration;
import io.kurve.core.id.StoreId;
import io.kurve.core.id.StoreStart;
import io.kurve.core.log.LogPosition;
import io.kurve.core.metadata.ChunkserverRegistry;
import io.kurve.core.metadata.ChunkserverRegistry.HeartbeatReply;
import io.kurve.core.metadata.ChunkserverRegistry.Registration;
import io.kurve.core.metadata.ChunkserverReport;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.ClusterInspection.ClusterStatus;
import io.kurve.core.metadata.ClusterRecovery.Progress;
import io.kurve.core.metadata.DiskLabels;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumePolicy;
import io.kurve.core.metastore.Transaction;
import io.kurve.mds.backup.CopyExport;
import io.kurve.mds.backup.CopyImport;
import io.kurve.mds.backup.MetadataCopy;
import io.kurve.mds.cluster.ClusterRecord;
import io.kurve.mds.cluster.FormatRecord;
import io.kurve.mds.leadership.MdsPorts;
import io.kurve.mds.leadership.Timings;
import io.kurve.mds.record.Keys;
import io.kurve.mds.repair.RepairPolicy;
import io.kurve.testkit.failure.HaltingFaultHandler;
import io.kurve.testkit.metastore.InMemoryMetaStore;
import io.kurve.testkit.security.FakeMasterKeys;
import io.kurve.testkit.time.ManualEventLoop;
import io.kurve.testkit.time.SeededRandom;
import io.kurve.testkit.volume.VolumeFixture;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** A whole control plane in virtual time: a store, chunkservers that beat, and MDS processes. */
final class TestCluster {
  static final ClusterId CLUSTER = ClusterId.parse("00000000-0000-0000-0000-00000000c1c1");
  static final long MIB = 1L << 20;
  static final long GIB = 1L << 30;
  static final Instant BIRTH = Instant.parse("2026-11-01T00:00:00Z");

  final ManualEventLoop loop = new ManualEventLoop();
  InMemoryMetaStore store = new InMemoryMetaStore(loop);
  final FakeChunkservers chunkservers = new FakeChunkservers(loop);
  final Map<StoreId, Disk> disks = new TreeMap<>();
  InMemoryMetaStore.Session session = store.connect();
  final HaltingFaultHandler faults = new HaltingFaultHandler();
  CutCommands commands = new CutCommands(chunkservers);
  RepairPolicy repair = RepairPolicy.standard();
  final FakeMasterKeys masterKeys = new FakeMasterKeys();
  boolean requiresTls = true;
  Mds mds = newMds();
  Runnable afterBirth = () -> {};
  int requests;

  /** How far the MDS's wall clock is off. */
  Duration wallOffset = Duration.ZERO;

  VolumePolicy policy = new VolumePolicy(100, Duration.ZERO);

  /** A chunkserver process that registers and then beats. */
  static final class Disk {
    final StoreId store;
    String server;
    int slots = 512;
    DiskLabels labels = DiskLabels.DEFAULT;
    int slotsUsed;
    long rebuiltBytes;
    Duration writeLatency = Duration.ZERO;

    /** How many extent slots the control area can describe in all. */
    int describableSlots = Integer.MAX_VALUE;

    /** The newest format that the chunkserver's software reads. */
    int format = ClusterFormat.NEWEST;

    long layerBytesLeft;

    long generation = 1;
    long startId = 1;
    int port = 9000;
    Optional<ChunkserverId> id = Optional.empty();
    Optional<String> unconfirmed = Optional.empty();
    Optional<String> failure = Optional.empty();
    List<ChunkserverReport.OutOfService> outOfService = List.of();
    Optional<ErrorCode> lastError = Optional.empty();
    final Map<CopysetKey, Long> durable = new TreeMap<>();
    ChunkserverReport.Seen seen = seen(0, 0, 0, 1);
    boolean stopped;

    /** Online, and without the newest entries. */
    boolean lags;

    /** Entries that it has and does not know to be committed. */
    long inDoubt;

    boolean registering;

    Disk(StoreId store, String server) {
      this.store = store;
      this.server = server;
    }

    /** What is on the disk now, in another place. */
    Disk copy() {
      Disk copy = new Disk(store, server);
      copy.generation = generation;
      copy.startId = startId + 1000;
      copy.port = port + 1000;
      copy.id = id;
      copy.durable.putAll(durable);
      copy.seen = seen;
      return copy;
    }

    StoreStart start() {
      return new StoreStart(new StoreGeneration(generation), startId);
    }

    ReplicaId replica() {
      return new ReplicaId(id.orElseThrow(), store);
    }

    static ChunkserverReport.Seen seen(long term, long revision, long id, long attachment) {
      return new ChunkserverReport.Seen(
          new MdsTerm(term), revision, id, new AttachmentId(attachment));
    }
  }

  static TestCluster started(int diskCount, int copysets) {
    return started(diskCount, copysets, new VolumePolicy(100, Duration.ZERO));
  }

  static TestCluster started(int diskCount, int copysets, VolumePolicy policy) {
    TestCluster cluster = new TestCluster();
    cluster.policy = policy;
    cluster.bootstrap(diskCount, copysets);
    return cluster.start(diskCount, copysets);
  }

  /** A cluster that older software bootstrapped, and that now runs the current software. */
  static TestCluster startedInFormatOne(int diskCount, int copysets) {
    TestCluster cluster = new TestCluster();
    cluster.bootstrap(diskCount, copysets);
    Transaction.Write delete = new Transaction.Delete(new FormatRecord(ClusterFormat.NEWEST).key());
    Transaction.Write deletePool = new Transaction.Delete("kurve/pool/default");
    cluster.await(cluster.session.commit(new Transaction(List.of(), List.of(delete, deletePool))));
    return cluster.start(diskCount, copysets);
  }

  private TestCluster start(int diskCount, int copysets) {
    mds.start();
    for (int i = 1; i <= diskCount; i++) {
      addDisk(i, "server-" + i);
    }
    until(() -> chunkservers.copysets.size() == copysets);
    run(Duration.ofSeconds(4));
    return this;
  }

  /** No two of its four copysets have the same disks, so that a segment lies on all of them. */
  static TestCluster spreading() {
    return started(4, 4);
  }

  void bootstrap(int diskCount, int copysets) {
    await(
        ClusterBootstrap.bootstrap(
            session, new ClusterRecord(CLUSTER, 3, diskCount, copysets, BIRTH), policy));
  }

  private Mds newMds() {
    return new Mds(
        new MdsPorts(
            loop,
            session,
            commands,
            new SeededRandom(7),
            () -> BIRTH.plusNanos(loop.nanoTime()).plus(wallOffset),
            faults,
            new ChunkserverAddresses(),
            masterKeys,
            () -> requiresTls),
        Timings.standard(),
        repair,
        new HostAndPort("mds-1", 7400),
        (operation, took, error) -> {});
  }

  /** The process is killed: it says nothing to anybody any more. A new one starts. */
  void killMdsAndRestart() {
    cutMdsOff();
    run(Duration.ofSeconds(4));
    restartMds();
  }

  void cutMdsOff() {
    session.cutOff(true);
    commands.cut = true;
    mds.close();
  }

  void restartMds() {
    startMds();
    until(() -> mds.notReady().isEmpty());
  }

  void startMds() {
    replaceMds().start();
  }

  Mds replaceMds() {
    session = store.connect();
    commands = new CutCommands(chunkservers);
    mds = newMds();
    return mds;
  }

  MetadataCopy exportMetadata() {
    return await(CopyExport.read(store.connect(), Tables.codec(), loop, BIRTH));
  }

  /** As a client does: again while another one is being elected. */
  Progress recoverMetadata(ChunkserverId... lost) {
    for (int i = 0; i < 100; i++) {
      CompletableFuture<Progress> answer =
          mds.services().recovery().recover(Set.of(lost), true).toCompletableFuture();
      until(answer::isDone);
      if (answer.isCompletedExceptionally()) {
        assertThat(((KurveException) answer.exceptionNow()).code())
            .isIn(ErrorCode.NOT_LEADER, ErrorCode.UNAVAILABLE);
      } else if (answer.join().waitsFor().isEmpty()) {
        return answer.join();
      }
      run(Duration.ofMillis(500));
    }
    throw new AssertionError(
        "the recovery is waiting for " + await(mds.services().inspection().status()));
  }

  /** Replaces the metadata store with a new one that holds the copy. */
  void importMetadata(MetadataCopy copy) {
    cutMdsOff();
    store = new InMemoryMetaStore(loop);
    await(CopyImport.run(store.connect(), copy));
    restartMds();
    run(Duration.ofSeconds(4));
  }

  Disk addDisk(int number, String server) {
    return addDisk(number, server, _ -> {});
  }

  Disk addDisk(int number, String server, Consumer<Disk> beforeStart) {
    Disk disk = new Disk(new StoreId(new UUID(0, number)), server);
    beforeStart.accept(disk);
    disks.put(disk.store, disk);
    beat(disk);
    return disk;
  }

  Disk disk(int number) {
    Disk disk = disks.get(new StoreId(new UUID(0, number)));
    if (disk == null) {
      throw new AssertionError("no disk " + number);
    }
    return disk;
  }

  /** Restarts all disks with this many slots. */
  void resizeDisks(int slots) {
    for (Disk disk : disks.values()) {
      disk.slots = slots;
      restart(disk);
    }
    run(Duration.ofSeconds(3));
  }

  void stop(Disk disk) {
    disk.stopped = true;
    chunkservers.down.add(disk.id.orElseThrow());
  }

  void restart(Disk disk) {
    disk.generation++;
    disk.startId++;
    disk.registering = true;
    disk.stopped = false;
    chunkservers.down.remove(disk.id.orElseThrow());
  }

  private void beat(Disk disk) {
    if (!disk.stopped && disk.unconfirmed.isEmpty()) {
      if (disk.id.isEmpty() || disk.registering) {
        register(disk);
      } else {
        heartbeat(disk);
      }
    }
    loop.schedule(Duration.ofSeconds(1), () -> beat(disk));
  }

  CompletionStage<Registration> register(Disk disk) {
    HostAndPort place = new HostAndPort(disk.server, disk.port);
    return mds.services()
        .chunkservers()
        .register(
            new ChunkserverRegistry.Newcomer(
                CLUSTER,
                disk.store,
                disk.id,
                disk.start(),
                new ChunkserverRegistry.Addresses(place, place, place),
                disk.server,
                "disk-" + disk.store.value().getLeastSignificantBits(),
                capacity(disk),
                seenBy(disk),
                Map.copyOf(disk.durable),
                disk.labels))
        .whenComplete((registration, failure) -> {
          switch (registration) {
            case Registration.Confirmed confirmed -> {
              disk.id = Optional.of(confirmed.id());
              disk.registering = false;
            }
            case Registration.Unconfirmed unconfirmed ->
                disk.unconfirmed = Optional.of(unconfirmed.why());
            case null -> disk.lastError = code(failure);
          }
        });
  }

  CompletionStage<HeartbeatReply> heartbeat(Disk disk) {
    return mds.services()
        .chunkservers()
        .heartbeat(report(disk))
        .whenComplete((reply, failure) -> {
          if (reply == null) {
            disk.lastError = code(failure);
            disk.registering |=
                disk.lastError.equals(Optional.of(ErrorCode.REFUSED))
                    || disk.lastError.equals(Optional.of(ErrorCode.NOT_FOUND));
            return;
          }
          disk.lastError = Optional.empty();
          disk.seen =
              Disk.seen(
                  reply.authority().term().value(),
                  reply.authority().metastoreRevision(),
                  reply.authority().highestId(),
                  disk.seen.highestAttachment().value());
          reply.founding().forEach(chunkservers::found);
          reply
              .successors()
              .forEach(
                  (copyset, next) -> chunkservers.copyset(copyset.id()).heir = Optional.of(next));
        });
  }

  ChunkserverReport report(Disk disk) {
    List<ChunkserverReport.CopysetReport> reports = new ArrayList<>();
    for (FakeChunkservers.FakeCopyset copyset : chunkservers.copysets.values()) {
      boolean neverRan =
          !copyset.membership.voters().contains(disk.replica())
              && disk.outOfService.stream()
                  .anyMatch(failed -> failed.copyset().equals(copyset.key));
      if (copyset.replicas.contains(disk.replica()) && !neverRan) {
        // One that joins has all that the others have, at once.
        disk.durable.computeIfAbsent(copyset.key, this::mostDurable);
        disk.durable.merge(copyset.key, 1L, Long::sum);
        reports.add(
            new ChunkserverReport.CopysetReport(
                copyset.key,
                chunkservers.leader(copyset).filter(disk.replica()::equals).isPresent(),
                1 + chunkservers.down.size(),
                disk.durable.getOrDefault(copyset.key, 0L),
                disk.durable.getOrDefault(copyset.key, 0L),
                copyset.membership,
                List.of(),
                0,
                false,
                caughtUp(copyset, disk),
                new LogPosition(1, disk.durable.getOrDefault(copyset.key, 0L) + disk.inDoubt),
                copyset.extentSlots,
                copyset.layerPercent,
                copyset.layerBytes));
      }
    }
    return new ChunkserverReport(
        disk.replica(),
        disk.start(),
        seenBy(disk),
        capacity(disk),
        disk.failure,
        reports,
        disk.outOfService,
        disk.rebuiltBytes,
        disk.writeLatency,
        Optional.of(disk.server));
  }

  private ChunkserverReport.Seen seenBy(Disk disk) {
    return disk.seen.withCopyRevision(chunkservers.copies.revisionOn(disk.store));
  }

  private List<ReplicaId> caughtUp(FakeChunkservers.FakeCopyset copyset, Disk disk) {
    return chunkservers.leader(copyset).filter(disk.replica()::equals).isEmpty()
        ? List.of()
        : disks.values().stream()
            .filter(other -> other != disk && other.id.isPresent() && !other.lags)
            .map(Disk::replica)
            .filter(copyset.replicas::contains)
            .filter(other -> !chunkservers.down.contains(other.chunkserver()))
            .toList();
  }

  private long mostDurable(CopysetKey copyset) {
    return disks.values().stream()
        .mapToLong(disk -> disk.durable.getOrDefault(copyset, 0L))
        .max()
        .orElse(0);
  }

  private ChunkserverReport.Capacity capacity(Disk disk) {
    int extentSlots =
        chunkservers.copysets.values().stream()
            .filter(copyset -> disk.id.isPresent() && copyset.replicas.contains(disk.replica()))
            .mapToInt(copyset -> copyset.extentSlots)
            .sum();
    return new ChunkserverReport.Capacity(
        disk.slots,
        disk.slotsUsed + extentSlots,
        1 << 30,
        0,
        disk.format,
        extentSlots,
        disk.describableSlots - extentSlots,
        disk.layerBytesLeft);
  }

  void run(Duration time) {
    loop.advance(time);
    assertThat(faults.halts()).isEmpty();
  }

  void until(BooleanSupplier condition) {
    for (int i = 0; i < 3000 && !condition.getAsBoolean(); i++) {
      run(Duration.ofMillis(20));
    }
    assertThat(condition.getAsBoolean()).as("within a virtual minute").isTrue();
  }

  <T> T await(CompletionStage<T> stage) {
    CompletableFuture<T> future = stage.toCompletableFuture();
    until(future::isDone);
    return future.join();
  }

  KurveException refusal(CompletionStage<?> stage) {
    CompletableFuture<?> future = stage.toCompletableFuture();
    until(future::isDone);
    assertThat(future).as("what is to be refused").isCompletedExceptionally();
    Throwable failure = future.exceptionNow();
    return (KurveException)
        (failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure);
  }

  static Optional<ErrorCode> code(Throwable failure) {
    Throwable cause =
        failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    return cause instanceof KurveException known ? Optional.of(known.code()) : Optional.empty();
  }

  ClusterStatus status() {
    return await(mds.services().inspection().status());
  }

  void awaitCurrentCopies() {
    until(() -> status().metadataCopies().current());
  }

  Volume create(String name, long bytes) {
    return await(
        mds.services()
            .volumes()
            .create("create-" + ++requests, VolumeFixture.request(name, bytes)));
  }

  Opened open(String name, String host) {
    return await(
        mds.services().metadata().open(name, host, "open-" + ++requests, AccessMode.EXCLUSIVE));
  }

  /** Empties the store under the running MDS. */
  void deleteAllRecords() {
    List<Transaction.Write> deletions =
        store.contents().stream()
            .map(entry -> entry.key())
            .filter(key -> key.startsWith(Keys.ALL) && !key.equals(Keys.GATE))
            .<Transaction.Write>map(Transaction.Delete::new)
            .toList();
    await(session.commit(new Transaction(List.of(), deletions)));
  }
}

package io.kurve.chunkserver.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.chunkserver.copyset.CommandCodec;
import io.kurve.chunkserver.copyset.CopysetStateMachine;
import io.kurve.chunkserver.copyset.FakeSlotStore;
import io.kurve.chunkserver.copyset.Samples;
import io.kurve.chunkserver.rebuild.RebuildThrottle;
import io.kurve.chunkserver.service.Copysets;
import io.kurve.chunkserver.service.ReadMode;
import io.kurve.chunkserver.service.ReplicaEndpoint;
import io.kurve.chunkserver.service.ServiceLimits;
import io.kurve.chunkserver.service.ServiceMetrics;
import io.kurve.chunkserver.service.ServicePools;
import io.kurve.chunkserver.service.UnreachableReplica;
import io.kurve.chunkserver.store.ChunkStore;
import io.kurve.core.data.ReplicaMessages.FetchBlocks;
import io.kurve.core.disk.Disk;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetGeneration;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.MdsTerm;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreGeneration;
import io.kurve.core.id.StoreId;
import io.kurve.core.id.StoreStart;
import io.kurve.core.log.LogPosition;
import io.kurve.core.log.Membership;
import io.kurve.core.log.ReplicatedLog;
import io.kurve.core.log.ReplicatedStateMachine;
import io.kurve.core.metadata.ChunkserverCommands.Authority;
import io.kurve.core.metadata.ChunkserverRegistry;
import io.kurve.core.metadata.ChunkserverRegistry.HeartbeatReply;
import io.kurve.core.metadata.ChunkserverRegistry.Newcomer;
import io.kurve.core.metadata.ChunkserverRegistry.Registration;
import io.kurve.core.metadata.ChunkserverReport;
import io.kurve.core.metadata.ChunkserverReport.CopysetReport;
import io.kurve.core.metadata.CopysetPlacement;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.testkit.disk.ForwardedDisk;
import io.kurve.testkit.disk.VolatileDisk;
import io.kurve.testkit.failure.HaltingFaultHandler;
import io.kurve.testkit.log.FakeReplicatedLogs;
import io.kurve.testkit.log.ForwardedLogs;
import io.kurve.testkit.time.ManualEventLoop;
import io.kurve.testkit.time.SeededRandom;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class HeartbeatTest {
  private static final ReplicaId SELF =
      new ReplicaId(new ChunkserverId(1), new StoreId(new UUID(0, 1)));
  private static final ReplicaId OTHER =
      new ReplicaId(new ChunkserverId(2), new StoreId(new UUID(0, 2)));
  private static final CopysetKey FIRST = copyset(1);
  private static final CopysetKey SECOND = copyset(2);

  private static CopysetKey copyset(long id) {
    return new CopysetKey(new CopysetId(id), new CopysetGeneration(1));
  }

  private final FakeReplicatedLogs fakes = new FakeReplicatedLogs();
  private final CrampedLogs logs = new CrampedLogs(fakes);
  private final ManualEventLoop loop = new ManualEventLoop();
  private final FakeSlotStore slots = new FakeSlotStore(4);
  private final Mds mds = new Mds();
  private final List<ReplicaId> introduced = new ArrayList<>();
  private final List<ReplicaId> asked = new ArrayList<>();
  private final Copysets copysets =
      new Copysets(
          logs,
          new Copysets.Storage(slots, control -> {}, new HaltingFaultHandler(), "disk-1"),
          new Copysets.Peers(
              SELF,
              id -> {
                asked.add(id);
                return new UnreachableReplica();
              },
              ReadMode.LEASE),
          () -> true,
          new ServicePools(loop, loop, (end, atMost) -> {}, loop::nanoTime),
          ServiceLimits.defaults(),
          new ServiceMetrics(new CollectorRegistry()));
  private Runnable afterDurableWrite = () -> {};
  private final ChunkStore store = openStore();
  private final StoreMemory memory = new StoreMemory(store);
  private final WriteLatency latency = new WriteLatency(loop::nanoTime);
  private final Heartbeat heartbeat =
      new Heartbeat(
          mds,
          () -> newcomer(store),
          new Reporter(
              SELF,
              "host-1",
              new StoreStart(new StoreGeneration(1), 5),
              slots,
              logs::space,
              Optional::empty,
              copysets),
          memory,
          new KnownAddresses(),
          copysets,
          new RebuildTraffic(
              new RebuildThrottle(() -> 0), new ServiceMetrics(new CollectorRegistry())),
          latency,
          introduced::add);

  /** Orders both copysets with each answer. */
  private static final class Mds implements ChunkserverRegistry {
    final List<ChunkserverReport> reports = new ArrayList<>();
    List<ReplicaId> initialMembers = List.of(SELF);
    Optional<ErrorCode> refusal = Optional.empty();
    int registrations;
    boolean caughtUp;

    @Override
    public CompletionStage<Registration> register(Newcomer newcomer) {
      registrations++;
      return CompletableFuture.failedStage(new KurveException(ErrorCode.REFUSED, "still", ""));
    }

    @Override
    public CompletionStage<HeartbeatReply> heartbeat(ChunkserverReport report) {
      if (refusal.isPresent()) {
        return CompletableFuture.failedStage(new KurveException(refusal.get(), "who?", ""));
      }
      reports.add(report);
      Map<CopysetKey, Membership> founding = new TreeMap<>();
      founding.put(FIRST, Membership.ofVoters(initialMembers));
      founding.put(SECOND, Membership.ofVoters(initialMembers));
      return CompletableFuture.completedStage(
          new HeartbeatReply(
              new Authority(new MdsTerm(1), 1, 1),
              founding,
              List.of(
                  new CopysetPlacement(
                      SECOND,
                      List.of(new CopysetPlacement.Member(OTHER, new HostAndPort("h", 1))),
                      Optional.empty())),
              Map.of(),
              caughtUp));
    }
  }

  /** Logs with no room for one group more, for a while. */
  private static final class CrampedLogs extends ForwardedLogs {
    private Optional<ErrorCode> refusal = Optional.empty();

    CrampedLogs(FakeReplicatedLogs logs) {
      super(logs);
    }

    @Override
    public <R> ReplicatedLog<R> open(
        CopysetKey copyset, Membership initial, ReplicatedStateMachine<R> stateMachine) {
      if (copyset.equals(FIRST) && refusal.isPresent()) {
        throw new KurveException(refusal.get(), "no room for " + copyset, "wait");
      }
      return super.open(copyset, initial, stateMachine);
    }
  }

  private static ChunkserverRegistry.Newcomer newcomer(ChunkStore store) {
    HostAndPort place = new HostAndPort("h", 1);
    return new ChunkserverRegistry.Newcomer(
        ChunkserverWorld.CLUSTER,
        SELF.store(),
        Optional.of(SELF.chunkserver()),
        new StoreStart(new StoreGeneration(1), 5),
        new ChunkserverRegistry.Addresses(place, place, place),
        "h",
        "disk-1",
        new ChunkserverReport.Capacity(1, 0, 1, 0),
        new StoreMemory(store).seen(),
        Map.of());
  }

  HeartbeatTest() throws IOException {}

  private ChunkStore openStore() throws IOException {
    VolatileDisk disk = new VolatileDisk("disk-1", 256L << 20, new SeededRandom(1));
    ChunkserverWorld.format(1, disk);
    Disk watched =
        new ForwardedDisk(disk) {
          @Override
          public void writeDurably(long offset, ByteBuffer source) throws IOException {
            super.writeDurably(offset, source);
            afterDurableWrite.run();
          }
        };
    return ChunkStore.open(watched, ChunkserverWorld.CLUSTER, new HaltingFaultHandler());
  }

  @AfterEach
  void close() throws Exception {
    store.close();
  }

  @Test
  void aCopysetThatCannotBeFoundedNowIsFoundedWithALaterBeat() throws Exception {
    for (ErrorCode code : List.of(ErrorCode.OVERLOAD, ErrorCode.NO_SPACE)) {
      logs.refusal = Optional.of(code);
      heartbeat.beat();
      assertThat(copysets.find(FIRST)).isEmpty();
      assertThat(copysets.find(SECOND)).isPresent();
    }
    logs.refusal = Optional.empty();
    heartbeat.beat();
    assertThat(copysets.find(FIRST)).isPresent();
    assertThat(mds.reports).hasSize(3);
    assertThat(introduced).as("once for each answer").containsExactly(OTHER, OTHER, OTHER);
  }

  @Test
  void whoIsRefusedSaysWhoItIsNowAndThen() throws Exception {
    mds.refusal = Optional.of(ErrorCode.UNAVAILABLE);
    heartbeat.beat();
    assertThat(mds.registrations).isZero();
    mds.refusal = Optional.of(ErrorCode.REFUSED);
    for (int i = 0; i < 6; i++) {
      heartbeat.beat();
    }
    assertThat(mds.registrations).isEqualTo(2);
  }

  /** Nobody may read the block again for years. */
  @Test
  void whatIsDamagedIsRepairedAgainAndAgainWithoutARead() throws Exception {
    mds.initialMembers = List.of(SELF, OTHER);
    heartbeat.beat();
    CopysetStateMachine machine = copysets.find(FIRST).orElseThrow().machine();
    long entry = 0;
    for (var command :
        List.of(
            Samples.grant(1, 10),
            Samples.write(Samples.origin(10, 1), Samples.chunk(101), 0, 1, 5))) {
      var unused = machine.apply(new LogPosition(1, ++entry), CommandCodec.encode(command));
    }
    slots.damage(slots.slotOf(101), 0);
    var _ =
        new ReplicaEndpoint(copysets, loop, loop)
            .fetchBlocks(FIRST, new FetchBlocks(Samples.chunk(101).chunk(), new int[] {0}));
    loop.runUntilIdle();
    for (int time = 0; time < 2; time++) {
      assertThat(asked).contains(OTHER);
      asked.clear();
      for (int i = 0; i < 10; i++) {
        heartbeat.beat();
      }
      loop.runUntilIdle();
    }
    assertThat(asked).containsExactly(OTHER);
    assertThat(mds.reports.getLast().copysets())
        .extracting(CopysetReport::damagedBlocks)
        .containsExactly(1L, 0L);
  }

  /** Else a copyset that stands still would look healthy. */
  @Test
  void aLeaderThatHasNotCommittedItsFirstEntryIsReportedAsNone() throws Exception {
    heartbeat.beat();
    fakes.log(FIRST).elect();
    heartbeat.beat();
    assertThat(mds.reports.getLast().copysets()).noneMatch(CopysetReport::leading);
    fakes.log(FIRST).lead();
    heartbeat.beat();
    assertThat(mds.reports.getLast().copysets())
        .filteredOn(CopysetReport::leading)
        .extracting(CopysetReport::copyset)
        .containsExactly(FIRST);
    fakes.log(FIRST).elect();
    heartbeat.beat();
    assertThat(mds.reports.getLast().copysets()).noneMatch(CopysetReport::leading);
  }

  @Test
  void thatItHasCaughtUpIsNotTakenBack() throws InterruptedException {
    heartbeat.beat();
    assertThat(heartbeat.hasCaughtUp()).isFalse();
    for (boolean said : List.of(true, false)) {
      mds.caughtUp = said;
      heartbeat.beat();
      assertThat(heartbeat.hasCaughtUp()).isTrue();
    }
  }

  /** Else the store, killed just then, would come back as one that has lost its memory. */
  @Test
  void itReportsNoRevisionThatAKillWouldTake() throws Exception {
    heartbeat.beat();
    var _ = memory.accept(new Authority(new MdsTerm(1), 5, 1));
    afterDurableWrite =
        () -> {
          var _ = memory.accept(new Authority(new MdsTerm(1), 6, 1));
        };

    heartbeat.beat();

    assertThat(mds.reports.getLast().seen().metastoreRevision()).isEqualTo(5);
  }

  @Test
  void theReportHasTheDisksWriteLatency() throws InterruptedException {
    Duration slow = Duration.ofSeconds(10);
    for (int window = 0; window < 3; window++) {
      latency.writeTook(slow.toNanos());
    }
    heartbeat.beat();
    assertThat(mds.reports.getLast().writeLatency()).isEqualTo(slow);
  }
}

package io.kurve.chunkserver.server;

import io.kurve.chunkserver.rebuild.RebuildThrottle;
import io.kurve.chunkserver.service.CopysetReplica;
import io.kurve.chunkserver.service.Copysets;
import io.kurve.chunkserver.service.DataService;
import io.kurve.chunkserver.service.MdsCommands;
import io.kurve.chunkserver.service.ReadMode;
import io.kurve.chunkserver.service.ReplicaEndpoint;
import io.kurve.chunkserver.service.ServiceLimits;
import io.kurve.chunkserver.service.ServiceMetrics;
import io.kurve.chunkserver.store.ChunkStore;
import io.kurve.chunkserver.store.SlotStore;
import io.kurve.chunkserver.store.SlotStore.CopysetControl;
import io.kurve.consensus.jraft.JraftReplicas;
import io.kurve.consensus.jraft.KernelLeaseClock;
import io.kurve.consensus.jraft.ReplicationSettings;
import io.kurve.core.data.ReplicaService;
import io.kurve.core.failure.FaultHandler;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.Membership;
import io.kurve.core.log.ReplicaStatus;
import io.kurve.core.log.ReplicatedLogs;
import io.kurve.core.metadata.ChunkserverRegistry;
import io.kurve.core.metadata.ChunkserverRegistry.Newcomer;
import io.kurve.core.metadata.ChunkserverRegistry.Registration;
import io.kurve.protocol.data.DataClient;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A chunkserver whose store is confirmed: replicas, heartbeats, checkpoints. */
final class RunningChunkserver {
  private static final Logger log = LoggerFactory.getLogger(RunningChunkserver.class);
  private static final Duration PEER_CALL = Duration.ofSeconds(10);
  private static final Duration HAND_OVER = Duration.ofSeconds(2);
  private static final Duration CHECKPOINT_LOOK = Duration.ofMillis(100);
  private static final Duration IN_USE_INTERVAL = Duration.ofSeconds(5);

  /** At each look: a few milliseconds of a disk (ADR 043). */
  private static final int WRITTEN_BACK_BLOCKS = 100;

  private final ReplicaId self;
  private final DataClient client;
  private final ChunkStore chunks;
  private final ReplicatedLogs logs;
  private final LastReplica lastReplica;
  private final Copysets copysets;
  private final Endpoints.Services services;
  private final RebuildTraffic rebuilds;
  private final Heartbeat heartbeat;
  private final Checkpointer checkpointer;

  /** What it is made of, and who made that closes it. */
  record Parts(
      OpenStore store,
      StoreMemory memory,
      Pools pools,
      PeerTransport transport,
      ServiceMetrics metrics,
      FaultHandler faults,
      String diskName,
      String host) {}

  RunningChunkserver(
      ReplicaId self,
      Parts parts,
      DataClient client,
      ChunkserverRegistry registry,
      Supplier<Newcomer> newcomer,
      ReadMode reads) {
    this.self = self;
    this.client = client;
    this.chunks = parts.store().chunks();
    KnownAddresses addresses = new KnownAddresses();
    parts.transport().open(client.peers(addresses));
    this.logs =
        new BootstrappingLogs(
            parts.store().wal(),
            new JraftReplicas(
                self,
                parts.store().wal(),
                parts.transport(),
                parts.faults(),
                parts.pools().checkpoints(),
                new KernelLeaseClock(),
                ReplicationSettings.defaults()));
    this.lastReplica = new LastReplica(self, parts.store().wal(), parts.store().chunks());
    Map<ReplicaId, ReplicaService> replicas = new ConcurrentHashMap<>();
    RebuildThrottle throttle = new RebuildThrottle(System::nanoTime);
    parts.metrics().onRequestAnswered(throttle::requestTook);
    WriteLatency latency = new WriteLatency(System::nanoTime);
    LongConsumer throttled = throttle::logWriteTook;
    parts.store().disk().onDurableWrite(throttled.andThen(latency::writeTook));
    this.rebuilds = new RebuildTraffic(throttle, parts.metrics());
    ServiceLimits limits = ServiceLimits.forHeap(Runtime.getRuntime().maxMemory());
    this.copysets =
        new Copysets(
            logs,
            new Copysets.Storage(
                parts.store().chunks(),
                new SharedCheckpoints(parts.store().chunks()),
                parts.faults(),
                parts.diskName()),
            new Copysets.Peers(
                self,
                id ->
                    replicas.computeIfAbsent(
                        id,
                        absent ->
                            rebuilds.receivingFrom(
                                client.replica(absent, addresses, PEER_CALL),
                                copyset -> isNew(parts.store().chunks(), copyset))),
                reads),
            () -> true,
            parts.pools().service(),
            limits,
            parts.metrics());
    this.services =
        new Endpoints.Services(
            new DataService(
                parts.store().chunks().identity().cluster(),
                self.store(),
                copysets,
                limits,
                parts.metrics(),
                System::nanoTime),
            rebuilds.sendingFrom(
                new ReplicaEndpoint(
                    copysets, parts.pools().service().io(), parts.pools().digests())),
            new MdsCommands(self, copysets, parts.memory(), () -> true, lastReplica));
    this.heartbeat =
        new Heartbeat(
            registry,
            newcomer,
            new Reporter(
                self,
                parts.host(),
                parts.store().start(),
                parts.store().chunks(),
                logs::space,
                parts.store().disk()::failure,
                copysets),
            parts.memory(),
            addresses,
            copysets,
            rebuilds,
            latency,
            other -> introduce(other, parts.transport()));
    parts.store().disk().onFailedWrite(heartbeat::reportFailureBeforeHalt);
    this.checkpointer = new Checkpointer(copysets, parts.store().wal(), System::nanoTime);
  }

  private static boolean isNew(SlotStore store, CopysetKey copyset) {
    CopysetControl known = store.controls().get(copyset);
    return known == null || known.at().index() == 0;
  }

  /**
   * So that it knows from the first second on that this start of the store is the last one; and
   * again when the connection is lost, since an election passes over a peer without one.
   */
  private void introduce(ReplicaId other, PeerTransport transport) {
    if (!other.equals(self)) {
      var unused = transport.connected(other);
    }
  }

  Endpoints.Services services() {
    return services;
  }

  int copysets() {
    return copysets.all().size();
  }

  /**
   * Starts the replicas that this store is a member of.
   *
   * @param superseded those that may never run again: their copysets went on without them
   */
  void startReplicas(Set<CopysetKey> superseded) {
    lastReplica.settle();
    for (CopysetKey copyset : logs.members()) {
      if (superseded.contains(copyset)) {
        log.warn("{} is not started: its copyset has moved on to a later generation", copyset);
      } else {
        var unused = copysets.open(copyset, Membership.ofVoters(List.of()));
      }
    }
    log.info("{} is running {} replicas", self, copysets());
  }

  boolean hasCaughtUp() {
    return heartbeat.hasCaughtUp();
  }

  /** Until it is told to stop. */
  void beat(Registration.Confirmed confirmed, CountDownLatch stop) throws InterruptedException {
    long interval = confirmed.heartbeatInterval().toMillis();
    do {
      heartbeat.beat();
    } while (!stop.await(interval, TimeUnit.MILLISECONDS));
  }

  /** Until it is told to stop. */
  void checkpoint(CountDownLatch stop) throws InterruptedException {
    long markedNanos = System.nanoTime();
    while (!stop.await(CHECKPOINT_LOOK.toMillis(), TimeUnit.MILLISECONDS)) {
      if (System.nanoTime() - markedNanos >= IN_USE_INTERVAL.toNanos()) {
        chunks.markInUse();
        markedNanos = System.nanoTime();
      }
      checkpointer.run();
      copysets.extents().runOnce();
      chunks.writeSomeBack(WRITTEN_BACK_BLOCKS);
    }
  }

  /** Takes last checkpoints, stops the replicas. */
  void close() throws InterruptedException {
    checkpointer.takeAll();
    copysets.close();
    logs.close();
    client.close();
  }

  /**
   * While it still answers: who asks meanwhile is told the next leader, and goes there at once.
   * Waits until all have taken over, or not for much longer than an election.
   */
  void handOver() throws InterruptedException {
    CompletableFuture<?>[] transfers =
        copysets.all().stream()
            .map(this::handOver)
            .flatMap(Optional::stream)
            .toArray(CompletableFuture<?>[]::new);
    try {
      CompletableFuture.allOf(transfers).get(HAND_OVER.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      log.info("leadership of some copysets was not transferred before the stop: {}", e.toString());
    }
  }

  private Optional<CompletableFuture<Void>> handOver(CopysetReplica replica) {
    ReplicaStatus status = replica.log().status();
    if (status.role() != ReplicaStatus.Role.LEADER) {
      return Optional.empty();
    }
    return status.followers().entrySet().stream()
        .filter(follower -> status.membership().voters().contains(follower.getKey()))
        .max(Map.Entry.comparingByValue(ReplicaStatus.Follower.FITNESS))
        .map(best -> replica.log().transferLeadership(best.getKey()).toCompletableFuture());
  }
}

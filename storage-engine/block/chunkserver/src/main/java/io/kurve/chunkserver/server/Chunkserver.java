package io.kurve.chunkserver.server;

import io.kurve.chunkserver.service.MetadataCopyService;
import io.kurve.chunkserver.service.RequestTraces;
import io.kurve.chunkserver.service.ServiceMetrics;
import io.kurve.chunkserver.store.DiskContent;
import io.kurve.consensus.wal.WalMetrics;
import io.kurve.core.disk.Disk;
import io.kurve.core.disk.FileDisk;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.FaultHandler;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.ChunkserverRegistry.Addresses;
import io.kurve.core.metadata.ChunkserverRegistry.Newcomer;
import io.kurve.core.metadata.ChunkserverRegistry.Registration;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.telemetry.Tracer;
import io.kurve.core.time.SystemRandom;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.ChunkserverHeap;
import io.kurve.protocol.control.ChunkserverServices;
import io.kurve.protocol.control.ControlServer;
import io.kurve.protocol.control.MdsClient;
import io.kurve.protocol.control.MdsClientConfig;
import io.kurve.protocol.data.DataClient;
import io.kurve.protocol.data.DataClientConfig;
import io.kurve.protocol.data.DataServer;
import io.kurve.protocol.data.DataServerConfig;
import io.kurve.protocol.data.PeerServices;
import io.kurve.protocol.data.WireMetrics;
import io.kurve.protocol.handshake.Credentials;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.observability.ObservabilityServer;
import io.kurve.protocol.observability.TlsMetrics;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One chunkserver: one process, one disk.
 *
 * <pre>
 *   store opened ──> servers listen, answer "not yet" ──> registered and confirmed
 *        ──> replicas run ──> endpoints open ──> heartbeats, checkpoints ──> stop:
 *        leaders handed over, endpoints closed, last checkpoints, replicas, servers, store
 * </pre>
 */
public final class Chunkserver implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Chunkserver.class);
  private static final Duration WAL_LOOK = Duration.ofSeconds(1);

  private final ChunkserverConfig config;
  private final FaultHandler faults;
  private final CollectorRegistry registry = new CollectorRegistry();
  private final WireMetrics wireMetrics = new WireMetrics(registry);
  private final ServiceMetrics serviceMetrics;
  private final Identity identity;
  private final OpenStore store;
  private final StoreMemory memory;
  private final Pools pools;
  private final PeerTransport transport = new PeerTransport();
  private final MetadataCopyService copies;
  private final Endpoints endpoints;
  private final DataServer dataServer;
  private final ControlServer controlServer;
  private final ObservabilityServer observability;
  private final MdsClient mds;
  private final Enrolment enrolment;
  private final CountDownLatch stop = new CountDownLatch(1);
  private final CountDownLatch closed = new CountDownLatch(1);
  private final CountDownLatch stopped = new CountDownLatch(2);
  private volatile boolean started;
  private volatile @Nullable RunningChunkserver running;

  /**
   * Opens the store and listens; registers in the background.
   *
   * @throws io.kurve.core.failure.KurveException with cause and cure when it can't start
   */
  public Chunkserver(ChunkserverConfig config, FaultHandler faults, Tracer tracer)
      throws IOException {
    this(config, FileDisk.open(config.store()), faults, tracer);
  }

  /** On a disk that it takes over. */
  Chunkserver(ChunkserverConfig config, Disk disk, FaultHandler faults, Tracer tracer)
      throws IOException {
    this.config = config;
    this.serviceMetrics =
        new ServiceMetrics(
            registry, new RequestTraces(tracer, config.cluster(), config.diskName()));
    this.faults = faults;
    Credentials credentials =
        config.credentials().loadForServer(config.cluster(), CertificateRole.CHUNKSERVER);
    requireExpected(config, disk);
    this.store = OpenStore.open(disk, config.cluster(), faults, new WalMetrics(registry));
    warnOfSmallHeap(disk);
    this.memory = new StoreMemory(store.chunks());
    StoreId storeId = store.chunks().identity().store();
    this.identity =
        Identity.ofStore(config.cluster(), credentials, storeId, store.chunks().generation());
    registry.register(new TlsMetrics(identity::tlsState));
    this.pools = new Pools(faults);
    this.copies = new MetadataCopyService(store.chunks(), memory, pools.checkpoints());
    this.endpoints = new Endpoints(copies);
    ChunkserverConfig.Ports ports = config.ports();
    this.dataServer =
        DataServer.start(
            DataServerConfig.on(new HostAndPort(ports.host(), ports.data())),
            identity,
            endpoints,
            Optional.of(new PeerServices(transport, endpoints)),
            wireMetrics);
    this.controlServer =
        ControlServer.start(
            new HostAndPort(ports.host(), ports.control()),
            identity,
            new ChunkserverServices(endpoints),
            () -> running != null,
            Tracer.OFF);
    StoreGauges.register(registry, store);
    this.mds = new MdsClient(config.mds(), identity, MdsClientConfig.defaults());
    this.enrolment = new Enrolment(mds.chunkservers(), new SystemRandom());
    // Last, because a probe may arrive at once, and reads the fields above.
    this.observability =
        ObservabilityServer.start(
            new HostAndPort(ports.host(), ports.metrics()),
            registry,
            new ObservabilityServer.Probes(Optional::empty, this::notReady, this::notCaughtUp));
  }

  /** Before the store is opened, which writes to it (rule 28). */
  static void requireExpected(ChunkserverConfig config, Disk disk) throws IOException {
    Optional<StoreId> expected = config.expected();
    if (expected.isPresent()
        && DiskContent.store(disk)
            .filter(store -> store.identity().store().isOrSucceeds(expected.get()))
            .isEmpty()) {
      try (disk) {
        throw new KurveException(
            ErrorCode.REFUSED,
            "disk %s should hold store %s, but holds %s"
                .formatted(
                    config.diskName(),
                    expected.get(),
                    DiskContent.describe(disk).orElse("nothing")),
            "check whether disks or their names were swapped; nothing is formatted");
      }
    }
  }

  /** Not a refusal: a disk that is far from full runs in less. */
  private static void warnOfSmallHeap(Disk disk) {
    long heap = Runtime.getRuntime().maxMemory();
    long wanted = ChunkserverHeap.bytesFor(disk.sizeBytes());
    // Some collectors do not count a survivor space.
    if (wanted > ChunkserverHeap.BASE_BYTES && heap < wanted / 10 * 9) {
      log.warn(
          "{}: the heap of {} is too small for this disk: snapshots get less space, and the"
              + " chunkserver may run out of memory as the disk fills; start it with -Xmx{}m",
          disk.name(),
          new ByteSize(heap),
          wanted >> 20);
    }
  }

  public Addresses addresses() {
    return new Addresses(dataServer.address(), controlServer.address(), observability.address());
  }

  /** Where others find it. */
  private Addresses advertised() {
    Addresses own = addresses();
    return config
        .ports()
        .advertised()
        .map(host ->
            new Addresses(
                new HostAndPort(host, own.data().port()),
                new HostAndPort(host, own.control().port()),
                new HostAndPort(host, own.metrics().port())))
        .orElse(own);
  }

  private Optional<String> notReady() {
    return running == null
        ? Optional.of("not registered: " + enrolment.waitsFor())
        : Optional.empty();
  }

  private Optional<String> notCaughtUp() {
    RunningChunkserver server = running;
    return server != null && server.hasCaughtUp()
        ? Optional.empty()
        : notReady()
            .or(() -> Optional.of("not all replicas have caught up since the chunkserver started"));
  }

  /** Registers and runs, on threads of its own, until {@link #close}. */
  public void start() {
    started = true;
    var unused =
        Thread.ofPlatform()
            .name("heartbeat")
            .uncaughtExceptionHandler(this::failed)
            .start(this::enrolAndBeat);
    var _ =
        Thread.ofPlatform()
            .daemon()
            .name("wal-watch")
            .uncaughtExceptionHandler(this::failed)
            .start(this::watchWal);
  }

  private void watchWal() {
    try {
      while (!closed.await(WAL_LOOK.toMillis(), TimeUnit.MILLISECONDS)) {
        store.wal().watch(WAL_LOOK);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void failed(Thread thread, Throwable cause) {
    throw faults.halt(thread.getName() + " of " + config.store() + " failed", cause);
  }

  private void enrolAndBeat() {
    try {
      Optional<Registration.Confirmed> confirmed =
          enrolment.enrol(
              () -> {
                store.chunks().markInUse();
                return newcomer();
              },
              stop);
      if (confirmed.isEmpty()) {
        stopped.countDown();
        return;
      }
      RunningChunkserver server = run(confirmed.get());
      var unused =
          Thread.ofPlatform()
              .name("checkpoints")
              .uncaughtExceptionHandler(this::failed)
              .start(() -> takeCheckpoints(server));
      server.beat(confirmed.get(), stop);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      stopped.countDown();
    }
  }

  private RunningChunkserver run(Registration.Confirmed confirmed) {
    memory.bind(confirmed.id());
    ReplicaId self = new ReplicaId(confirmed.id(), store.chunks().identity().store());
    DataClient client =
        dataServer.client(DataClientConfig.defaults(), identity.registeredAs(confirmed.id()));
    RunningChunkserver server =
        new RunningChunkserver(
            self,
            new RunningChunkserver.Parts(
                store,
                memory,
                pools,
                transport,
                serviceMetrics,
                faults,
                config.diskName(),
                config.host()),
            client,
            mds.chunkservers(),
            this::newcomer,
            config.reads());
    server.startReplicas(confirmed.superseded());
    endpoints.open(server.services());
    running = server;
    return server;
  }

  private void takeCheckpoints(RunningChunkserver server) {
    try {
      server.checkpoint(stop);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      stopped.countDown();
    }
  }

  private Newcomer newcomer() {
    return new Newcomer(
        config.cluster(),
        store.chunks().identity().store(),
        memory.chunkserver(),
        store.start(),
        advertised(),
        config.failureDomain(),
        config.diskName(),
        Reporter.capacity(store.chunks(), store.wal().space(), Runtime.getRuntime().maxMemory()),
        memory.seen(),
        store.durableIndexes(),
        config.labels());
  }

  /** Stops in order; what was acknowledged is in the log anyway. */
  @Override
  public void close() throws IOException {
    log.info("{} is stopping", config.store());
    try {
      stopServing();
      store.close();
    } finally {
      closed.countDown();
    }
  }

  private void stopServing() {
    try {
      RunningChunkserver leading = running;
      if (leading != null) {
        leading.handOver();
      }
      stop.countDown();
      endpoints.close();
      if (running == null) {
        // Ends a registration that is under way.
        mds.close();
      }
      if (started) {
        stopped.await();
      }
      RunningChunkserver server = running;
      if (server != null) {
        server.close();
        mds.close();
      }
      controlServer.close();
      dataServer.close();
      observability.close();
      copies.close();
      pools.close();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}

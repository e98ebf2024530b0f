package io.kurve.mds;

import io.kurve.core.failure.ExitCode;
import io.kurve.core.failure.FaultHandler;
import io.kurve.core.failure.IoFailures;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metastore.MetaStore;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.TlsMode;
import io.kurve.core.telemetry.Tracer;
import io.kurve.core.time.SystemRandom;
import io.kurve.core.time.ThreadEventLoop;
import io.kurve.mds.keystore.FolderKeyStore;
import io.kurve.mds.leadership.MdsPorts;
import io.kurve.mds.leadership.Timings;
import io.kurve.mds.metrics.ClusterMetrics;
import io.kurve.mds.recovery.DiskRecoveryOrder;
import io.kurve.protocol.control.ChunkserverCommandsClient;
import io.kurve.protocol.control.ControlServer;
import io.kurve.protocol.control.NodeCalls;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import io.kurve.protocol.observability.ObservabilityServer;
import io.kurve.protocol.observability.TlsMetrics;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.hotspot.DefaultExports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** {@code kurve mds}: the metadata server, alone on an embedded store or one of some on etcd. */
public final class MdsMain {
  private static final Logger LOG = LoggerFactory.getLogger(MdsMain.class);
  private static final Duration TOKEN_CHECK_INTERVAL = Duration.ofSeconds(10);
  private static final int EXIT_FAULT = 70;
  private static final long STOP_MILLIS = 1_000;

  private MdsMain() {}

  public static void main(String[] arguments, Tracer tracer) {
    if (MdsArguments.SYNTAX.printHelpIfRequested(List.of(arguments))) {
      return;
    }
    try {
      run(MdsArguments.parse(List.of(arguments)), tracer);
    } catch (KurveException refusal) {
      System.err.println("kurve mds: " + refusal.oneLine());
      System.exit(ExitCode.of(refusal.code()).number());
    } catch (IOException failed) {
      System.err.println(
          "kurve mds: the metadata store can't be opened: " + IoFailures.oneLine(failed));
      System.exit(ExitCode.of(failed).number());
    }
  }

  /** A standby renews too, because it may have a token of its own. */
  private static FolderKeyStore openMasterKeys(MdsArguments arguments, FaultHandler faults) {
    FolderKeyStore keys =
        new FolderKeyStore(arguments.masterKeys(), Executors.newVirtualThreadPerTaskExecutor());
    if (arguments.masterKeys().isPresent()) {
      Thread.ofVirtual()
          .name("vault-tokens")
          .uncaughtExceptionHandler((_, failure) -> {
            throw faults.halt("the renewal of Vault tokens failed", failure);
          })
          .start(() -> {
            while (true) {
              keys.renewTokens(System.nanoTime());
              LockSupport.parkNanos(TOKEN_CHECK_INTERVAL.toNanos());
            }
          });
    }
    return keys;
  }

  private static void run(MdsArguments arguments, Tracer tracer) throws IOException {
    FaultHandler faults = MdsMain::halt;
    Identity self =
        Identity.of(
            arguments.cluster(),
            arguments.credentials().loadForServer(arguments.cluster(), CertificateRole.MDS),
            Role.MDS);
    CollectorRegistry registry = new CollectorRegistry();
    DefaultExports.register(registry);
    registry.register(new TlsMetrics(self::tlsState));
    // On a busy machine, a new JVM would only be slower.
    MetastoreOpening opening =
        new MetastoreOpening(arguments.metastore(), arguments.cluster(), Duration.ofMinutes(2));
    MetaStore store = opening.open(faults);
    Optional<DiskRecoveryOrder> fromDisks =
        arguments
            .fromDisks()
            .filter(_ -> opening.patiently(() -> ClusterBootstrap.find(store)).isEmpty());
    if (fromDisks.isEmpty()) {
      opening.check(store, arguments.bootstrap());
    }

    ThreadEventLoop loop = new ThreadEventLoop("mds", faults).start();
    ChunkserverAddresses addresses = new ChunkserverAddresses();
    Timings timings = Timings.standard();
    ChunkserverCommandsClient commands =
        new ChunkserverCommandsClient(addresses::control, self, timings.deadline());
    Mds mds =
        new Mds(
            new MdsPorts(
                loop,
                store,
                commands,
                new SystemRandom(),
                InstantSource.system(),
                faults,
                addresses,
                openMasterKeys(arguments, faults),
                () -> self.tlsState().filter(tls -> tls.mode() == TlsMode.REQUIRED).isPresent()),
            timings,
            arguments.repair(),
            arguments.place().advertised().orElse(arguments.place().listen()),
            new MdsMetrics(registry));
    registry.register(new ClusterMetrics(mds::figures));
    ControlServer control =
        ControlServer.start(
            arguments.place().listen(),
            self,
            arguments.publishedOnly()
                ? mds.servicesForPublished(NodeCalls::current)
                : mds.services(),
            () -> mds.notReady().isEmpty(),
            tracer);
    ObservabilityServer observability =
        ObservabilityServer.start(
            arguments.place().metrics(),
            registry,
            new ObservabilityServer.Probes(Optional::empty, mds::notReady));
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(
                () -> {
                  // Another can lead at once; should the store not answer, its lease ends.
                  awaitBriefly(mds.stop());
                  control.close();
                  observability.close();
                  commands.close();
                  store.close();
                  loop.close();
                },
                "mds-stop"));
    fromDisks.ifPresentOrElse(mds::startFromDisks, mds::start);
    LOG.info("listening on {}, metrics on {}", control.address(), observability.address());
    Stages.await(mds.inPlace());
    if (arguments.readyFile().isPresent()) {
      writeReady(
          arguments.readyFile().get(),
          "pid="
              + ProcessHandle.current().pid()
              + "\n"
              + "address="
              + control.address()
              + "\n"
              + "metrics="
              + observability.address()
              + "\n");
    }
  }

  private static void awaitBriefly(CompletionStage<Void> stopped) {
    try {
      var _ = stopped.toCompletableFuture().get(STOP_MILLIS, TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException late) {
      LOG.warn("can't notify the metadata store that this MDS is stopping: {}", late.toString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Appears whole or not at all. */
  private static void writeReady(Path file, String text) throws IOException {
    Path beside = file.resolveSibling(file.getFileName() + ".new");
    Path _ = Files.writeString(beside, text);
    Path _ = Files.move(beside, file, StandardCopyOption.ATOMIC_MOVE);
  }

  private static Error halt(String what, Throwable cause) {
    LOG.error("halting: {}", what, cause);
    Runtime.getRuntime().halt(EXIT_FAULT);
    return new Error(what, cause);
  }
}

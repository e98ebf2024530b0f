package io.kurve.blockdev.host;

import io.kurve.blockdev.block.AttachmentOpener;
import io.kurve.blockdev.block.AttachmentReleaser;
import io.kurve.blockdev.block.BlockDevices;
import io.kurve.blockdev.block.DescriptorStore;
import io.kurve.blockdev.block.Inheritance;
import io.kurve.blockdev.block.Leftovers;
import io.kurve.blockdev.block.RunDirectory;
import io.kurve.blockdev.block.VolumeHost;
import io.kurve.blockdev.keeper.KeptAttachment;
import io.kurve.blockdev.keeper.RestartedBy;
import io.kurve.blockdev.mount.MountHost;
import io.kurve.blockdev.mount.Mounter;
import io.kurve.client.cluster.KurveClient;
import io.kurve.core.failure.FaultHandler;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.MetadataService;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.telemetry.Tracer;
import io.kurve.core.time.SystemRandom;
import io.kurve.linux.loop.SyncWorker;
import io.kurve.linux.posix.DescriptorOwner;
import io.kurve.linux.posix.MountPoints;
import io.kurve.linux.posix.Posix;
import io.kurve.linux.posix.PosixException;
import io.kurve.protocol.control.ControlServer;
import io.kurve.protocol.control.MdsClient;
import io.kurve.protocol.control.MdsClientConfig;
import io.kurve.protocol.control.VolumeHostServices;
import io.kurve.protocol.handshake.Credentials;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import io.kurve.protocol.observability.ObservabilityServer;
import io.kurve.protocol.observability.TlsMetrics;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A volume host from start to stop. It starts from the kernel upwards and stops in the reverse
 * order: nobody can ask for a device before a dead predecessor's are cleared.
 */
final class VolumeHostProcess implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(VolumeHostProcess.class);
  private static final int OPERATIONS = 32;
  private static final Duration PREDECESSOR_DEADLINE = Duration.ofSeconds(10);

  private static final Duration SUCCESSOR = Duration.ofSeconds(10);
  private static final Duration ASK_AGAIN = Duration.ofSeconds(1);

  /** Not 0: another one is wanted. */
  private static final int EXIT_HANDED_OVER = 75;

  /** Done when the keeper has said what is to become of this host. */
  private final CompletableFuture<@Nullable Void> asked = new CompletableFuture<>();

  /** The keeper said so: nobody is to go on. */
  private volatile boolean stopAsked;

  /** The last one started is closed first. */
  private final Deque<AutoCloseable> parts = new ArrayDeque<>();

  private VolumeHostProcess() {}

  static VolumeHostProcess start(
      VolumeHostArguments arguments, Posix posix, FaultHandler faults, Tracer tracer)
      throws IOException, InterruptedException {
    VolumeHostProcess process = new VolumeHostProcess();
    boolean started = false;
    try {
      process.startParts(arguments, posix, faults, tracer);
      started = true;
      return process;
    } catch (IOException | RuntimeException e) {
      LOG.error("the volume host can't start", e); // closing may be the end of this process
      throw e;
    } finally {
      if (!started) {
        process.close();
      }
    }
  }

  private void startParts(
      VolumeHostArguments arguments, Posix posix, FaultHandler faults, Tracer tracer)
      throws IOException, InterruptedException {
    CollectorRegistry registry = new CollectorRegistry();
    Credentials credentials =
        arguments.credentials().loadForServer(arguments.clusterId(), CertificateRole.NODE);
    Identity identity = Identity.of(arguments.clusterId(), credentials, Role.VOLUME_HOST);
    registry.register(new TlsMetrics(identity::tlsState));
    MdsClient mds = part(new MdsClient(arguments.mds(), identity, MdsClientConfig.defaults()));
    KurveClient client =
        part(
            new KurveClient(
                identity,
                arguments.host(),
                mds.metadata(),
                registry,
                faults,
                arguments.clientThreads(),
                tracer));

    DescriptorOwner descriptors = new DescriptorOwner(posix);
    Optional<KeeperLink> link = keeper(arguments, descriptors);
    List<KeptAttachment> left = link.isPresent() ? link.get().succeed() : List.of();
    RunDirectory run = part(RunDirectory.lock(arguments.places().run()));
    Files.deleteIfExists(arguments.readyFile());
    BlockDevices kernel =
        BlockDevices.in(
            run,
            arguments.places().links(),
            new BlockDevices.Held(descriptors, descriptorStoreOf(link)),
            posix,
            registry,
            faults);
    ExecutorService operations =
        new ThreadPoolExecutor(0, OPERATIONS, 30, TimeUnit.SECONDS, new SynchronousQueue<>());
    part(operations::shutdownNow);
    AttachmentReleaser releaser = new AttachmentReleaser(new SystemRandom());
    AttachmentOpener attachmentOpener =
        new AttachmentOpener(client::open, run, kernel.devices(), releaser);
    VolumeHost host =
        new VolumeHost(
            attachmentOpener,
            kernel.devices(),
            releaser,
            operations,
            VolumeHost.Conditions.STANDARD);
    Served served = new Served(host);
    if (link.isPresent() && arguments.restartedBy() == RestartedBy.SUPERVISOR) {
      part(() -> leaveToKeeper(served, link.get()));
    } else {
      part(() -> shutDown(served, link));
    }
    List<KeptAttachment> devices = left.stream().filter(kept -> !kept.isMount()).toList();
    goOn(devices, run.otherCluster(arguments.clusterId()).isEmpty(), kernel, link, client, host);
    // Only now, because the devices have stalled until here.
    Mounter.Kernel mounting =
        new Mounter.Kernel(
            posix,
            descriptors,
            descriptorStoreOf(link),
            new MountPoints(posix, arguments.places().run()),
            kernel.mounts().buffers(),
            faults);
    MountHost mounts =
        served.add(
            FileSystemSupport.start(
                arguments, identity, mds.fileSystems(), mounting, registry, tracer));
    mounts.inherit(left.stream().filter(KeptAttachment::isMount).toList());
    kernel.leftovers().clear();
    link.ifPresent(this::serveUnder);
    forgetOtherClusters(run, arguments.clusterId(), kernel.leftovers(), attachmentOpener);
    giveUpPredecessors(
        arguments.host(), kernel.leftovers(), attachmentOpener, mds.metadata(), releaser);

    part(
        ControlServer.startOnSocket(
            arguments.places().socket(),
            identity,
            new VolumeHostServices(host, Optional.of(mounts)),
            tracer));
    // A supervisor may wait for a killed host's children, and a sync waits for the next host.
    // On Kubernetes, the CSI node plugin therefore syncs (ADR 159).
    if (arguments.syncsVolumes()) {
      part(SyncWorker.start(arguments.host(), mds.metadata(), host));
    }
    ObservabilityServer observability =
        part(
            ObservabilityServer.start(
                arguments.metrics(),
                registry,
                new ObservabilityServer.Probes(Optional::empty, Optional::empty)));
    Path ready = arguments.readyFile();
    Files.writeString(ready, observability.address() + "\n");
    part(() -> Files.deleteIfExists(ready));
    LOG.info(
        "volume host {} serves on {}, metrics on {}",
        arguments.host(),
        arguments.places().socket(),
        observability.address());
  }

  private static Optional<KeeperLink> keeper(
      VolumeHostArguments arguments, DescriptorOwner descriptors)
      throws IOException, InterruptedException {
    Optional<Path> socket = arguments.places().keeper();
    return socket.isPresent()
        ? Optional.of(KeeperLink.connect(socket.get(), descriptors))
        : Optional.empty();
  }

  private static DescriptorStore descriptorStoreOf(Optional<KeeperLink> link) {
    return link.isPresent() ? link.get() : DescriptorStore.NONE;
  }

  private static void goOn(
      List<KeptAttachment> left,
      boolean ours,
      BlockDevices kernel,
      Optional<KeeperLink> link,
      KurveClient client,
      VolumeHost host)
      throws InterruptedException {
    Inheritance inheritance =
        new Inheritance(
            kernel.mounts(),
            kernel.devices(),
            kernel.descriptors(),
            descriptorStoreOf(link),
            client::resume);
    if (ours) {
      kernel.leftovers().keep(inheritance.goOn(left, host));
    } else {
      inheritance.abandonAll(left);
    }
  }

  private void serveUnder(KeeperLink link) {
    link.serve(
        () -> {
          asked.complete(null);
          exit("hand-over", EXIT_HANDED_OVER);
        },
        () -> {
          stopAsked = true;
          asked.complete(null);
          exit("stop", 0);
        });
  }

  /** On a thread of its own: exiting waits for the shut-down. */
  private static void exit(String name, int code) {
    Thread.ofPlatform().daemon().name(name).start(() -> System.exit(code));
  }

  /** Under a keeper that did not say stop, another process goes on. */
  private void shutDown(Served host, Optional<KeeperLink> link) throws InterruptedException {
    if (link.isEmpty() || stopAsked || !link.get().isConnected()) {
      host.shutDown();
      return;
    }
    awaitSuccessor(link.get());
    if (stopAsked) {
      host.shutDown();
      return;
    }
    handOver(host);
  }

  /**
   * Serves on until a keeper says that it holds all and stays; the supervisor ends the waiting, by
   * a kill, if none ever does (rule 31).
   */
  private void leaveToKeeper(Served host, KeeperLink link) throws InterruptedException {
    // One that failed to start hears nothing; the keeper has what it had.
    while (link.isListening() && !asked.isDone() && link.holdsAny()) {
      try {
        link.askForSuccessor();
        asked.get(ASK_AGAIN.toMillis(), TimeUnit.MILLISECONDS);
      } catch (PosixException | TimeoutException | ExecutionException e) {
        LOG.warn(
            "not stopping until a keeper holds the devices, because they would fail ({})",
            e.toString());
      }
    }
    handOver(host);
  }

  private static void handOver(Served host) throws InterruptedException {
    host.handOver();
    LOG.info("handed over");
    // At once: what is still open here, nobody needs, and I/O stands still until this process ends.
    Runtime.getRuntime().halt(EXIT_HANDED_OVER);
  }

  /** This host serves until the next one is ready, or for so long. */
  private void awaitSuccessor(KeeperLink link) throws InterruptedException {
    try {
      if (!asked.isDone()) {
        link.askForSuccessor();
      }
      asked.get(SUCCESSOR.toMillis(), TimeUnit.MILLISECONDS);
    } catch (PosixException | TimeoutException | ExecutionException e) {
      LOG.warn("no replacement volume host is ready: I/O stalls until one is", e);
    }
  }

  /** In this cluster their ids are somebody else's, or nobody's. */
  private static void forgetOtherClusters(
      RunDirectory run, ClusterId own, Leftovers leftovers, AttachmentOpener attachmentOpener)
      throws IOException {
    Optional<ClusterId> other = run.otherCluster(own);
    if (other.isPresent()) {
      List<AttachmentId> theirs = leftovers.attachments();
      LOG.warn(
          "{} was used by a volume host of another cluster, {}: its attachments {} are"
              + " not released by this host",
          run.mounts(),
          other.get(),
          theirs);
      theirs.forEach(attachment -> forget(leftovers, attachment));
      attachmentOpener.forgetLeftovers();
    }
    run.claim(own);
  }

  /** A killed host's attachments would keep its volumes from being attached again. */
  private static void giveUpPredecessors(
      String host,
      Leftovers leftovers,
      AttachmentOpener attachmentOpener,
      MetadataService metadata,
      AttachmentReleaser releaser)
      throws IOException, InterruptedException {
    List<CompletableFuture<Void>> all =
        new ArrayList<>(attachmentOpener.giveUpLeftovers(host, metadata));
    for (AttachmentId attachment : leftovers.attachments()) {
      all.add(
          releaser
              .start(attachment + " of a killed host", () -> metadata.close(host, attachment))
              .thenRun(() -> forget(leftovers, attachment)));
    }
    try {
      var unused =
          CompletableFuture.allOf(all.toArray(CompletableFuture[]::new))
              .get(PREDECESSOR_DEADLINE.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      LOG.warn(
          "attachments of a killed host are not released yet: their volumes still count"
              + " as attached");
    } catch (ExecutionException e) {
      LOG.warn("could not release the attachments of a killed host", e);
    }
  }

  private static void forget(Leftovers leftovers, AttachmentId attachment) {
    try {
      leftovers.forget(attachment);
    } catch (IOException e) {
      LOG.warn("the directory of {} could not be removed", attachment, e);
    }
  }

  private <T extends AutoCloseable> T part(T part) {
    parts.push(part);
    return part;
  }

  /** Detaches what nobody uses; see {@link VolumeHost#shutDown}. */
  @Override
  public void close() {
    while (!parts.isEmpty()) {
      AutoCloseable part = parts.pop();
      try {
        part.close();
      } catch (Exception e) { // the top of the way down: the other parts must go too
        LOG.warn("stopping: {} did not close", part, e);
      }
    }
  }
}

package io.kurve.blockdev.host;

import io.kurve.blockdev.mount.ClusterBackends;
import io.kurve.blockdev.mount.MountHost;
import io.kurve.blockdev.mount.Mounter;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.telemetry.Tracer;
import io.kurve.core.time.ThreadEventLoop;
import io.kurve.fsclient.mount.CachedMounts;
import io.kurve.fsprotocol.net.MetaserverClient;
import io.kurve.protocol.handshake.Identity;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** The parts of a volume host that serve shared file systems. None is shared with block devices. */
record FileSystemSupport(
    MountHost mounts,
    MetaserverClient metaservers,
    ThreadEventLoop timers,
    ScheduledExecutorService reporter)
    implements AutoCloseable {
  private static final int SALVAGE_RETRY_SECONDS = 30;

  static FileSystemSupport start(
      VolumeHostArguments arguments,
      Identity identity,
      FileSystems mds,
      Mounter.Kernel kernel,
      CollectorRegistry registry,
      Tracer tracer)
      throws IOException {
    // Slice ids and sessions mean something else in another cluster.
    Path cache =
        Files.createDirectories(
                arguments.cache().folder().resolve(arguments.clusterId().toString()))
            .toRealPath();
    ThreadEventLoop timers = new ThreadEventLoop("mounts", kernel.faults()).start();
    MetaserverClient metaservers = new MetaserverClient(identity, mds::locate);
    CachedMounts clients =
        new CachedMounts(
            cache, arguments.cache().limits(), timers, InstantSource.system(), registry, tracer);
    Mounter mounter =
        new Mounter(
            arguments.host(),
            kernel,
            clients,
            new ClusterBackends(arguments.clusterId(), mds, metaservers));
    Executor retries =
        CompletableFuture.delayedExecutor(
            SALVAGE_RETRY_SECONDS, TimeUnit.SECONDS, Thread::startVirtualThread);
    return new FileSystemSupport(
        new MountHost(mounter, cache, retries),
        metaservers,
        timers,
        new HostReporter(() -> clients.inspect(arguments.host()), mds::reportHost).start());
  }

  @Override
  public void close() {
    reporter.shutdown();
    metaservers.close();
    timers.close();
  }
}

package io.kurve.dist;

import io.kurve.admin.ClusterFile;
import io.kurve.blockdev.fuse.TrainingRequests;
import io.kurve.blockdev.mount.Backends;
import io.kurve.blockdev.mount.ClusterBackends;
import io.kurve.core.telemetry.Tracer;
import io.kurve.core.time.ThreadEventLoop;
import io.kurve.fsclient.CacheLimits;
import io.kurve.fsclient.Mount;
import io.kurve.fsclient.MountSettings;
import io.kurve.fsclient.mount.CachedMounts;
import io.kurve.fsprotocol.net.MetaserverClient;
import io.kurve.protocol.control.MdsClient;
import io.kurve.protocol.control.MdsClientConfig;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;

/**
 * Opens a session with a file system as a volume host does, for the training run's work on files.
 */
final class TrainingFiles {
  private TrainingFiles() {}

  static void run(
      ClusterFile cluster, String fileSystem, Path cache, Duration duration, Tracer tracer)
      throws IOException {
    Identity identity =
        Identity.of(
            cluster.cluster(), cluster.credentials().load(cluster.cluster()), Role.VOLUME_HOST);
    try (MdsClient mds = new MdsClient(cluster.mds(), identity, MdsClientConfig.defaults());
        MetaserverClient metaservers = new MetaserverClient(identity, mds.fileSystems()::locate);
        ThreadEventLoop timers = new ThreadEventLoop("mounts", AssertionError::new).start()) {
      Backends backends = new ClusterBackends(cluster.cluster(), mds.fileSystems(), metaservers);
      Backends.Found found = backends.find(fileSystem).toCompletableFuture().join();
      Backends.Backend backend = backends.connect(found.address());
      // The user's disk may be nearly full, and the cache must still be used.
      CacheLimits limits = new CacheLimits(64L << 20, 0);
      Mount mount =
          new CachedMounts(
                  Files.createDirectories(cache),
                  limits,
                  timers,
                  InstantSource.system(),
                  new CollectorRegistry(),
                  tracer)
              .start(
                  new MountSettings(
                      "1", fileSystem, "training", "boot", found.mode(), found.address()),
                  backend.metadata(),
                  backend.slices());
      new TrainingRequests(mount.files()).runFor(duration);
      mount.close();
      backend.close().run();
    }
  }
}

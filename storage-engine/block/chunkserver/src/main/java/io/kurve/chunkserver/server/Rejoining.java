package io.kurve.chunkserver.server;

import io.kurve.core.disk.Disk;
import io.kurve.core.disk.FileDisk;
import io.kurve.core.metadata.ChunkserverRegistry.Addresses;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.time.RandomSource;
import io.kurve.core.time.SystemRandom;
import io.kurve.protocol.control.MdsClient;
import io.kurve.protocol.control.MdsClientConfig;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import io.kurve.protocol.observability.ObservabilityServer;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** What a chunkserver runs while its WAL is damaged: the probes, and requests to the MDS. */
final class Rejoining {
  private static final long PAUSE_MILLIS = 2_000;

  /** Most permits come sooner, and the chunkserver then announces its real addresses only. */
  private static final Duration ANNOUNCED_AFTER = Duration.ofSeconds(15);

  private Rejoining() {}

  /** Is told where the probes are while the chunkserver waits. The other ports are closed. */
  @FunctionalInterface
  interface Announcement {
    void waitsAt(Addresses addresses) throws IOException;
  }

  /**
   * Waits without limit until the WAL is intact again or the MDS permits the erasure.
   *
   * @return false, at once, if the WAL is not what is wrong with the store
   */
  static boolean awaitUsableStore(ChunkserverConfig config, Announcement announcement)
      throws IOException, InterruptedException {
    try (Disk disk = FileDisk.open(config.store())) {
      Chunkserver.requireExpected(config, disk);
      Optional<DamagedWal> damaged = DamagedWal.find(disk, config.cluster());
      if (damaged.isPresent()) {
        await(config, damaged.get(), announcement);
      }
      return damaged.isPresent();
    }
  }

  private static void await(ChunkserverConfig config, DamagedWal damaged, Announcement announcement)
      throws IOException, InterruptedException {
    ChunkserverConfig.Ports ports = config.ports();
    Identity identity =
        Identity.of(
            config.cluster(),
            config.credentials().loadForServer(config.cluster(), CertificateRole.CHUNKSERVER),
            Role.CHUNKSERVER);
    RandomSource random = new SystemRandom();
    try (MdsClient mds = new MdsClient(config.mds(), identity, MdsClientConfig.defaults());
        ObservabilityServer probes =
            ObservabilityServer.start(
                new HostAndPort(ports.host(), ports.metrics()),
                new CollectorRegistry(),
                new ObservabilityServer.Probes(
                    Optional::empty, () -> Optional.of(damaged.state())))) {
      long startedNanos = System.nanoTime();
      boolean announced = false;
      while (!damaged.resolve(mds.chunkservers(), random, Instant.now())) {
        if (!announced && System.nanoTime() - startedNanos >= ANNOUNCED_AFTER.toNanos()) {
          announced = true;
          announcement.waitsAt(
              new Addresses(
                  new HostAndPort(ports.host(), ports.data()),
                  new HostAndPort(ports.host(), ports.control()),
                  probes.address()));
        }
        Thread.sleep(PAUSE_MILLIS / 2 + random.nextLong(PAUSE_MILLIS));
      }
    }
  }
}

package io.kurve.cli;

import io.kurve.admin.ClusterFile;
import io.kurve.admin.Connections;
import io.kurve.client.BlockVolume;
import io.kurve.client.cluster.KurveClient;
import io.kurve.core.metadata.ClusterInspection;
import io.kurve.core.metadata.ClusterRecovery;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.FormatUpgrade;
import io.kurve.core.metadata.Maintenance;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.MountService;
import io.kurve.core.metadata.Pools;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.Scrubbing;
import io.kurve.core.metadata.ServerVersion;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.SpaceUsage;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.security.TlsStatus;
import io.kurve.core.text.ShellWord;
import io.kurve.fsprotocol.FileMetadata;
import io.kurve.fsprotocol.net.MetaserverClient;
import io.kurve.playground.Settings;
import io.kurve.protocol.control.MdsClient;
import io.kurve.protocol.control.MdsClientConfig;
import io.kurve.protocol.control.VersionSurvey;
import io.kurve.protocol.control.VolumeHostClient;
import io.kurve.protocol.handshake.Credentials;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import io.kurve.protocol.tls.TlsCredentials;
import io.prometheus.client.CollectorRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Connections over the network and unix sockets, each made once and kept until the command ends.
 */
final class GrpcConnections implements Connections {
  /** More than a host takes for one operation: its own answer says how that ended. */
  private static final Duration HOST_LIMIT = Duration.ofSeconds(35);

  /** One that is just being started again may take that long. */
  private static final Duration AWAY_LIMIT = Duration.ofMillis(1200);

  /** Less than most commands wait for a call, so that the error names the unresponsive MDS. */
  private static final Duration MAX_CALL_TIMEOUT = Duration.ofSeconds(28);

  private final Map<ClusterFile, GrpcCluster> clusters = new ConcurrentHashMap<>();
  private final long startedAtNanos;

  GrpcConnections() {
    this(System.nanoTime());
  }

  /**
   * @param startedAtNanos when the command started
   */
  GrpcConnections(long startedAtNanos) {
    this.startedAtNanos = startedAtNanos;
  }

  @Override
  public Cluster cluster(ClusterFile file) {
    return clusters.computeIfAbsent(file, GrpcCluster::new);
  }

  @Override
  public void close() {
    clusters.values().forEach(GrpcCluster::close);
    clusters.clear();
  }

  /**
   * The first call loads the classes of gRPC and TLS. A command that was slow to start is short of
   * CPU, and would spend the usual timeout on that alone.
   */
  private Duration callTimeout() {
    return Duration.ofNanos(
        Math.clamp(
            System.nanoTime() - startedAtNanos,
            MdsClientConfig.defaults().callTimeout().toNanos(),
            MAX_CALL_TIMEOUT.toNanos()));
  }

  private final class GrpcCluster implements Cluster {
    private final ClusterFile file;
    private final Credentials credentials;
    private final MdsClient mds;
    private final Map<Path, VolumeHostClient> hosts = new HashMap<>();
    private @Nullable MetaserverClient metaservers;

    GrpcCluster(ClusterFile file) {
      this.file = file;
      this.credentials = file.credentials().load(file.cluster());
      this.mds =
          new MdsClient(
              file.mds(), identity(Role.CLI), config(file).withCallTimeout(callTimeout()));
    }

    private static MdsClientConfig config(ClusterFile file) {
      MdsClientConfig config = MdsClientConfig.defaults().withAwayTimeout(AWAY_LIMIT);
      return Settings.playgroundOf(file)
          .map(directory ->
              config.withCureWhenAway(
                  "start the missing processes with `kurve playground up --dir "
                      + ShellWord.of(directory)
                      + "`"))
          .orElse(config);
    }

    private Identity identity(Role role) {
      return Identity.of(file.cluster(), credentials, role);
    }

    @Override
    public VolumeAdmin volumes() {
      return mds.volumes();
    }

    @Override
    public Provisioning provisioning() {
      return mds.provisioning();
    }

    @Override
    public Snapshots snapshots() {
      return mds.snapshots();
    }

    @Override
    public FormatUpgrade formatUpgrade() {
      return mds.formatUpgrade();
    }

    @Override
    public Scrubbing scrubbing() {
      return mds.scrubbing();
    }

    @Override
    public SpaceUsage spaceUsage() {
      return mds.spaceUsage();
    }

    @Override
    public Pools pools() {
      return mds.pools();
    }

    @Override
    public FileSystems fileSystems() {
      return mds.fileSystems();
    }

    @Override
    public FileMetadata metaserver(long fileSystem) {
      if (metaservers == null) {
        metaservers = new MetaserverClient(identity(Role.CLI), mds.fileSystems()::locate);
      }
      return metaservers.connect(fileSystem);
    }

    @Override
    public ClusterInspection inspection() {
      return mds.inspection();
    }

    @Override
    public CompletionStage<List<ServerVersion>> versions() {
      VersionSurvey survey = new VersionSurvey(identity(Role.CLI));
      return mds.inspection().disks().thenCompose(disks -> survey.collect(file.mds(), disks));
    }

    @Override
    public CompletionStage<TlsStatus> tlsStatus() {
      return mds.tlsStatus();
    }

    @Override
    public ClusterRecovery recovery() {
      return mds.recovery();
    }

    @Override
    public Maintenance maintenance() {
      return mds.maintenance();
    }

    @Override
    public MountService mounts(Path socket) {
      return volumeHost(socket).mounts();
    }

    @Override
    public VolumeHostClient volumeHost(Path socket) {
      return hosts.computeIfAbsent(
          socket, path -> new VolumeHostClient(path, identity(Role.CLI), HOST_LIMIT));
    }

    @Override
    public Client client(String host) {
      return new EmbeddedClient(embedded(host));
    }

    @Override
    public BackupClient backupClient() {
      return new BackupConnection(file.cluster(), mds, embedded("backup"));
    }

    private KurveClient embedded(String host) {
      return new KurveClient(
          identity(Role.CLIENT),
          host,
          mds.metadata(),
          new CollectorRegistry(),
          (what, cause) -> new AssertionError(what, cause));
    }

    void close() {
      if (metaservers != null) {
        metaservers.close();
      }
      hosts.values().forEach(VolumeHostClient::close);
      mds.close();
      credentials.tls().ifPresent(TlsCredentials::stopReloading);
    }
  }

  private record EmbeddedClient(KurveClient client) implements Client {
    @Override
    public CompletionStage<BlockVolume> open(String volume) {
      return client.open(volume, AccessMode.EXCLUSIVE);
    }

    @Override
    public void close() {
      client.close();
    }
  }
}

package io.kurve.operator.engine;

import io.kurve.core.metadata.ClusterInspection;
import io.kurve.core.metadata.DiskAgent;
import io.kurve.core.metadata.FileSystemAccess;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.FormatUpgrade;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.Maintenance;
import io.kurve.core.metadata.Pools;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.Scrubbing;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.SpaceUsage;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.security.TlsStatus;
import io.kurve.fsprotocol.net.MetaserverAccess;
import io.kurve.protocol.control.MdsClient;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;

/** Over the control plane. Its calls are short: a pass must not hang on what is away. */
final class RemoteEngine implements Engine {

  private final SharedConnections connections;
  private final MdsClient mds;
  private final MetaserverAccess metaservers;
  private final AtomicBoolean closed = new AtomicBoolean();

  RemoteEngine(SharedConnections connections) {
    this.connections = connections;
    this.mds = connections.mds();
    this.metaservers = new MetaserverAccess(connections.identity(), mds.fileSystems()::locate);
    connections.retain();
  }

  @Override
  public ClusterInspection inspection() {
    return mds.inspection();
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
  public FileSystems fileSystems() {
    return mds.fileSystems();
  }

  @Override
  public FileSystemAccess fileSystemAccess() {
    return metaservers;
  }

  @Override
  public Maintenance maintenance() {
    return mds.maintenance();
  }

  @Override
  public FormatUpgrade formatUpgrade() {
    return mds.formatUpgrade();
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
  public Scrubbing scrubbing() {
    return mds.scrubbing();
  }

  @Override
  public Snapshots snapshots() {
    return mds.snapshots();
  }

  @Override
  public CompletionStage<TlsStatus> tlsStatus() {
    return mds.tlsStatus();
  }

  @Override
  public CompletionStage<Boolean> supportsBatches() {
    return mds.supportsBatches();
  }

  @Override
  public DiskAgent agent(HostAndPort address) {
    return connections.agent(address);
  }

  @Override
  public void close() {
    if (!closed.getAndSet(true)) {
      metaservers.close();
      connections.release();
    }
  }
}

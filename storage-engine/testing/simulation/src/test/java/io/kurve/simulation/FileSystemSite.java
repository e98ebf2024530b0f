package io.kurve.simulation;

import static io.kurve.core.failure.Stages.await;

import io.kurve.backup.FileSystemBackups;
import io.kurve.backup.FileSystemPrefix;
import io.kurve.backup.Repository;
import io.kurve.backup.spi.FileSystemTarget;
import io.kurve.backup.spi.Slices;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.FileSystemSnapshots;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.object.Bucket;
import io.kurve.core.object.InspectableStore;
import io.kurve.core.security.DataKey;
import io.kurve.core.security.WrappedKey;
import io.kurve.fsprotocol.BucketSlices;
import io.kurve.fsprotocol.net.MetaserverEndpoint;
import io.kurve.metaserver.recovery.PrefixSlices;
import io.kurve.metaserver.server.SimMetaserver;
import io.kurve.testkit.security.FakeMasterKeys;
import io.kurve.testkit.world.SimNetwork;
import io.kurve.testkit.world.SimProcess;
import io.kurve.testkit.world.SimWorld;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** A cluster with two metaservers, and the host on which its user runs commands and mounts. */
final class FileSystemSite implements FileSystemTarget, FileSystemBackups.Buckets {
  static final Duration PATIENCE = Duration.ofMinutes(3);

  private final SimCluster cluster;
  private final SimBucket bucket;
  private final SimHost userHost;
  private final Map<Integer, SimMetaserver> metaservers = new TreeMap<>();
  private SimClient client;

  FileSystemSite(SimWorld world, FormattedDisks disks, SimBucket bucket, FakeMasterKeys keys) {
    this.cluster = new SimCluster(world, disks, 3, false, () -> Adapters.NONE);
    this.bucket = bucket;
    this.userHost = cluster.hosts().getFirst();
    cluster.encryptWith(keys);
    cluster.needCopies();
    for (int index : List.of(1, 2)) {
      SimHost host = cluster.hosts().get(index);
      // The port tells a mount which host to ask.
      HostAndPort address = new HostAndPort(host.process().name(), index);
      host.atStart(() ->
          metaservers.put(
              index,
              new SimMetaserver(
                  new SimClient(cluster, host, Duration.ofSeconds(10)), bucket, address)));
    }
    cluster.start();
    this.client = new SimClient(cluster, userHost, PATIENCE);
  }

  SimCluster simulated() {
    return cluster;
  }

  List<SimProcess> servers() {
    return cluster.processes().stream().filter(one -> !one.equals(userHost.process())).toList();
  }

  void killCommands() {
    userHost.process().kill("its commands are interrupted");
    userHost.start();
    client = new SimClient(cluster, userHost, PATIENCE);
  }

  FileSystems mds() {
    return client.fileSystems();
  }

  <T> CompletionStage<T> askMetaserver(
      long fileSystem, Function<MetaserverEndpoint.Served, CompletionStage<T>> call) {
    return client
        .threads()
        .retrying(
            PATIENCE,
            () ->
                mds()
                    .locate(fileSystem)
                    .thenCompose(address ->
                        cluster
                            .network()
                            .ask(
                                userHost.process(),
                                cluster.hosts().get(address.port()).process(),
                                SimNetwork.Kind.ONCE,
                                "file system " + fileSystem,
                                () ->
                                    call.apply(
                                        Objects.requireNonNull(metaservers.get(address.port()))
                                            .served()))));
  }

  InspectableStore objects() {
    return bucket.connect(client.threads(), PATIENCE, () -> false);
  }

  /**
   * @param ahead of the simulated clock
   */
  Repository repositoryAt(Duration ahead) {
    return new Repository(
        objects(),
        "",
        client.threads(),
        InstantSource.offset(client.threads().clock(), ahead),
        client.random()::nextLong);
  }

  @Override
  public Repository repository(Bucket url) {
    return repositoryAt(Duration.ZERO);
  }

  @Override
  public SimClient cluster() {
    return client;
  }

  @Override
  public int clusterFormat() {
    return ClusterFormat.NEWEST;
  }

  @Override
  public List<SharedFileSystem> fileSystems() {
    return await(mds().listFileSystems());
  }

  @Override
  public DataKey unwrap(WrappedKey key) {
    return await(mds().unwrapKey(key));
  }

  @Override
  public SharedFileSystem adopt(FileSystemSnapshots.Adoption adoption) {
    return await(mds().adoptFileSystem(client.newRequestId(), adoption));
  }

  @Override
  public Slices slicesOf(SharedFileSystem fileSystem) {
    return slicesIn(SimBucket.URL, new FileSystemPrefix(client.id(), fileSystem.uuid()));
  }

  @Override
  public Slices slicesIn(Bucket url, FileSystemPrefix prefix) {
    return new PrefixSlices(
        objects(), BucketSlices.prefix(url, prefix.cluster(), prefix.uuid()), client.threads());
  }
}

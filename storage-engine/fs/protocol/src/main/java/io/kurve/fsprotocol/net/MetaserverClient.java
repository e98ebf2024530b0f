package io.kurve.fsprotocol.net;

import io.kurve.core.metadata.HostAndPort;
import io.kurve.protocol.data.DataClient;
import io.kurve.protocol.data.DataClientConfig;
import io.kurve.protocol.data.WireMetrics;
import io.kurve.protocol.handshake.Identity;
import io.prometheus.client.CollectorRegistry;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** The connections of one process to metaservers. */
public final class MetaserverClient implements AutoCloseable {
  /** After three such periods without a reply to a ping, the client looks for a successor. */
  private static final Duration PING_PERIOD = Duration.ofSeconds(2);

  private final DataClient metadata;
  private final DataClient slices;
  private final Function<Long, CompletionStage<HostAndPort>> locate;
  private final Set<MetaserverConnection> connections = ConcurrentHashMap.newKeySet();

  /**
   * @param locate asks the MDS for the address of a file system's metaserver
   */
  public MetaserverClient(Identity identity, Function<Long, CompletionStage<HostAndPort>> locate) {
    DataClientConfig defaults = DataClientConfig.defaults();
    DataClientConfig config =
        new DataClientConfig(
            1,
            defaults.maxInFlight(),
            defaults.connectTime(),
            defaults.firstBackOff(),
            defaults.longestBackOff(),
            PING_PERIOD);
    // The process's registry already has these names, for its connections to chunkservers.
    WireMetrics unreported = new WireMetrics(new CollectorRegistry());
    this.metadata = new DataClient(config, identity, unreported);
    // A second thread and socket, so that a lookup never waits behind megabytes of data.
    this.slices = new DataClient(config, identity, unreported);
    this.locate = locate;
  }

  public MetaserverConnection connect(long fileSystem) {
    MetaserverConnection connection =
        new MetaserverConnection(
            fileSystem, metadata, slices, () -> locate.apply(fileSystem), connections::remove);
    connections.add(connection);
    return connection;
  }

  @Override
  public void close() {
    connections.forEach(MetaserverConnection::close);
    metadata.close();
    slices.close();
  }
}

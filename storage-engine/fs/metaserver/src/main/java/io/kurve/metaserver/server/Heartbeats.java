package io.kurve.metaserver.server;

import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.MetaserverRegistry;
import io.kurve.core.metadata.MetaserverRegistry.Heartbeat;
import io.kurve.core.metadata.SharedFileSystem;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports to the MDS and follows its assignments. File systems stay open while the MDS is down. */
final class Heartbeats {
  private static final Logger LOG = LoggerFactory.getLogger(Heartbeats.class);

  /** For closing the journals and telling the MDS. After that, a failover does the same. */
  private static final Duration STOP_DEADLINE = Duration.ofSeconds(5);

  private final SharedFileSystem.Metaserver self;
  private final Optional<String> host;
  private final MetaserverRegistry mds;
  private final Assignments assignments;
  private final ProcessPorts ports;
  private final CompletableFuture<Boolean> stopping = new CompletableFuture<>();
  private final CompletableFuture<Boolean> stopped = new CompletableFuture<>();
  private boolean reachable = true;
  private volatile boolean registered;

  Heartbeats(
      SharedFileSystem.Metaserver self,
      Optional<String> host,
      MetaserverRegistry mds,
      Assignments assignments,
      ProcessPorts ports) {
    this.self = self;
    this.host = host;
    this.mds = mds;
    this.assignments = assignments;
    this.ports = ports;
  }

  /** Returns after {@link #stop}. */
  void run() {
    do {
      beat(false);
    } while (!ports.ends(stopping, MetaserverRegistry.HEARTBEAT_INTERVAL));
    assignments.closeAll();
    beat(true);
    stopped.complete(true);
  }

  /** Empty once the MDS has answered a heartbeat, and can assign file systems to this process. */
  Optional<String> unregistered() {
    return registered ? Optional.empty() : Optional.of("the MDS has not answered a heartbeat yet");
  }

  void stop() {
    stopping.complete(true);
    assignments.stopAll();
    var _ = ports.ends(stopped, STOP_DEADLINE);
  }

  private void beat(boolean last) {
    try {
      var assigned =
          Stages.await(
              mds.metaserverHeartbeat(
                  new Heartbeat(
                      self, assignments.reports(), last, SharedFileSystem.NEWEST_FORMAT, host)));
      if (!stopping.isDone()) {
        assignments.follow(assigned);
      }
      if (!reachable) {
        LOG.info("the MDS answers again");
      }
      reachable = true;
      registered = true;
    } catch (KurveException e) {
      if (reachable) {
        LOG.warn("the MDS does not answer heartbeats: {}", e.oneLine());
      }
      reachable = false;
    }
  }
}

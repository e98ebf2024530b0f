package io.kurve.operator.engine;

import io.kurve.core.metadata.DiskAgent;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.protocol.control.ClusterContact;
import io.kurve.protocol.control.DiskAgentClient;
import io.kurve.protocol.control.MdsClient;
import io.kurve.protocol.control.MdsClientConfig;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * The connections to a cluster's MDS and disk agents. They close when their last user has released
 * them.
 */
final class SharedConnections {
  private static final Duration MDS_DOWN_AFTER = Duration.ofSeconds(2);
  private static final Duration AGENT_TIMEOUT = Duration.ofSeconds(5);

  private final Identity identity;
  private final MdsClient mds;
  private final Map<HostAndPort, DiskAgentClient> agents = new HashMap<>();
  private int users = 1;

  /** The caller is the first user. */
  SharedConnections(ClusterContact contact) {
    identity = contact.identity(Role.CLI);
    mds =
        new MdsClient(
            contact.mds(), identity, MdsClientConfig.defaults().withAwayTimeout(MDS_DOWN_AFTER));
  }

  Identity identity() {
    return identity;
  }

  MdsClient mds() {
    return mds;
  }

  synchronized DiskAgent agent(HostAndPort address) {
    return agents.computeIfAbsent(
        address, _ -> new DiskAgentClient(address, identity, AGENT_TIMEOUT));
  }

  synchronized void retain() {
    users++;
  }

  synchronized void release() {
    if (--users == 0) {
      mds.close();
      agents.values().forEach(DiskAgentClient::close);
    }
  }
}

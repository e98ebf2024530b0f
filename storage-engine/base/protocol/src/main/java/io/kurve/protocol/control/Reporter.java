package io.kurve.protocol.control;

import io.kurve.core.metadata.HostAndPort;
import io.kurve.protocol.handshake.Role;
import io.kurve.protocol.v1.Address;
import io.kurve.protocol.v1.HeartbeatRequest;
import io.kurve.protocol.v1.MetaserverHeartbeatRequest;
import io.kurve.protocol.v1.RenewRequest;
import io.kurve.protocol.v1.ReportHostRequest;
import java.util.Optional;

/**
 * A process that names itself in a periodic call to the MDS.
 *
 * @param name a chunkserver's id, a metaserver's address, or a host's name
 */
record Reporter(String role, String name) {
  static final String CHUNKSERVER = "chunkserver";
  static final String METASERVER = "metaserver";
  static final String VOLUME_HOST = "volume-host";
  static final String CLIENT = "client";

  /** Only within a call that has passed the session's guard. */
  static Optional<Reporter> of(Object request) {
    return switch (request) {
      case HeartbeatRequest heartbeat ->
          Optional.of(
              new Reporter(CHUNKSERVER, Long.toString(heartbeat.getReplica().getChunkserverId())));
      case MetaserverHeartbeatRequest heartbeat -> {
        Address address = heartbeat.getMetaserver().getAddress();
        String name = new HostAndPort(address.getHost(), address.getPort()).toString();
        yield Optional.of(new Reporter(METASERVER, name));
      }
      case ReportHostRequest report -> Optional.of(new Reporter(VOLUME_HOST, report.getHost()));
      // Embedded clients and metaservers renew attachments too.
      case RenewRequest renewal ->
          Optional.of(
              new Reporter(
                  ServerSession.isCalledBy(Role.VOLUME_HOST) ? VOLUME_HOST : CLIENT,
                  renewal.getHost()));
      default -> Optional.empty();
    };
  }

  boolean isServer() {
    return !role.equals(CLIENT);
  }
}

package io.kurve.operator.cluster;

import io.kurve.core.id.ClusterId;
import io.kurve.protocol.control.ClusterContact;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Opens connections to clusters, several times a second. It keeps each cluster's identity, because
 * a TLS context holds native memory until the garbage collector finds it.
 */
public final class RemoteEngines implements Function<ClusterContact, Engine> {
  private final Map<ClusterId, Known> known = new ConcurrentHashMap<>();

  private record Known(ClusterContact contact, Identity identity) {}

  @Override
  public Engine apply(ClusterContact contact) {
    Known current = known.get(contact.cluster());
    if (current == null || !current.contact().equals(contact)) {
      current = new Known(contact, contact.identity(Role.CLI));
      known.put(contact.cluster(), current);
    }
    return new RemoteEngine(contact.mds(), current.identity());
  }
}

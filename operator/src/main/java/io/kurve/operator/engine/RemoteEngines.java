package io.kurve.operator.engine;

import io.kurve.core.id.ClusterId;
import io.kurve.protocol.control.ClusterContact;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Opens engines, several times a second. They share their connections, because a TLS handshake on a
 * busy machine can take longer than a pass waits.
 */
public final class RemoteEngines implements Function<ClusterContact, Engine> {
  /** Ends the connections to deleted clusters and to former addresses of agents. */
  private static final int MAX_AGE_MINUTES = 10;

  private final Map<ClusterId, Known> known = new HashMap<>();

  private record Known(ClusterContact contact, SharedConnections connections) {}

  @Override
  public synchronized Engine apply(ClusterContact contact) {
    Known current = known.get(contact.cluster());
    if (current != null && current.contact().equals(contact)) {
      return new RemoteEngine(current.connections());
    }
    if (current != null) {
      retire(current);
    }
    Known opened = new Known(contact, new SharedConnections(contact));
    known.put(contact.cluster(), opened);
    CompletableFuture.delayedExecutor(MAX_AGE_MINUTES, TimeUnit.MINUTES)
        .execute(() -> retire(opened));
    return new RemoteEngine(opened.connections());
  }

  private synchronized void retire(Known old) {
    if (known.remove(old.contact().cluster(), old)) {
      old.connections().release();
    }
  }
}

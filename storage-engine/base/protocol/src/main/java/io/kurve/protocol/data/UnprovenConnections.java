package io.kurve.protocol.data;

import io.netty.channel.Channel;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Limits the connections whose peers have not yet proven their identity. At the limit, a new
 * connection closes the oldest one, so idle connections cannot lock out peers that have the key.
 */
public final class UnprovenConnections {
  private static final int DEFAULT_LIMIT = 128;

  private final int limit;

  /** Oldest first; guarded by this. */
  private final Set<Channel> waiting = new LinkedHashSet<>();

  UnprovenConnections() {
    this(DEFAULT_LIMIT);
  }

  public UnprovenConnections(int limit) {
    this.limit = limit;
  }

  public void add(Channel channel) {
    Channel displaced = null;
    synchronized (this) {
      waiting.add(channel);
      if (waiting.size() > limit) {
        Iterator<Channel> oldest = waiting.iterator();
        displaced = oldest.next();
        oldest.remove();
      }
    }
    if (displaced != null) {
      var _ = displaced.close();
    }
  }

  /** Call this when the peer has proven its identity, or the connection is closed. */
  public synchronized void remove(Channel channel) {
    waiting.remove(channel);
  }
}

package io.kurve.protocol.data;

import io.netty.channel.Channel;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Connections that have not proven yet who they are. There is room for so many, and whoever comes
 * then takes the place of the oldest: silent ones can't keep those out that have the key.
 */
public final class Strangers {
  private static final int MOST = 128;

  private final int limit;

  /** In the order in which they came; guarded by this. */
  private final Set<Channel> waiting = new LinkedHashSet<>();

  Strangers() {
    this(MOST);
  }

  public Strangers(int limit) {
    this.limit = limit;
  }

  public void enters(Channel channel) {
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

  /** It has proven who it is, or is closed. */
  public synchronized void leaves(Channel channel) {
    waiting.remove(channel);
  }
}

package io.kurve.protocol.data;

import io.netty.channel.Channel;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Connections that have not proven yet who they are. There is room for so many, and whoever comes
 * then takes the place of the oldest: silent ones can't keep those out that have the key.
 */
final class Strangers {
  private static final int MOST = 128;

  /** In the order in which they came; guarded by this. */
  private final Set<Channel> waiting = new LinkedHashSet<>();

  void enters(Channel channel) {
    Channel displaced = null;
    synchronized (this) {
      waiting.add(channel);
      if (waiting.size() > MOST) {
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
  synchronized void leaves(Channel channel) {
    waiting.remove(channel);
  }
}

package io.kurve.metaserver.server;

import io.kurve.core.time.EventLoop;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/** A metaserver's event loops. A file system stays on one loop for as long as it is assigned. */
record Loops(List<EventLoop> all) {
  private static final int MAX_LOOPS = 8;

  /** Makes a loop with the given thread name. */
  interface Starter {
    EventLoop start(String name);
  }

  /** One for each processor. The first also keeps the limits that all share. */
  static Loops start(int processors, Starter starter) {
    List<EventLoop> all = new ArrayList<>();
    for (int i = 0; i < Math.min(processors, MAX_LOOPS); i++) {
      all.add(starter.start("file-systems-" + i));
    }
    return new Loops(List.copyOf(all));
  }

  /**
   * @param inUse the loop of each assigned file system
   */
  EventLoop leastUsed(Collection<EventLoop> inUse) {
    return Collections.min(all, Comparator.comparingInt(one -> Collections.frequency(inUse, one)));
  }
}

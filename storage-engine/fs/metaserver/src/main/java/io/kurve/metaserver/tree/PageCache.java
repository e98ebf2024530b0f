package io.kurve.metaserver.tree;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The most recently used pages of all stores of a process. Safe for use by several threads. */
public final class PageCache {
  private final long capacityBytes;
  private final Map<Key, Page> pages = new LinkedHashMap<>(16, 0.75f, true);
  private long bytes;

  public PageCache(long capacityBytes) {
    this.capacityBytes = capacityBytes;
  }

  public synchronized long usedBytes() {
    return bytes;
  }

  synchronized @Nullable Page get(Pages owner, PageRef ref) {
    return pages.get(new Key(owner, ref));
  }

  synchronized void put(Pages owner, PageRef ref, Page page) {
    remove(owner, ref);
    pages.put(new Key(owner, ref), page);
    bytes += page.heapBytes();
    Iterator<Page> oldestFirst = pages.values().iterator();
    while (bytes > capacityBytes) {
      bytes -= oldestFirst.next().heapBytes();
      oldestFirst.remove();
    }
  }

  synchronized void remove(Pages owner, PageRef ref) {
    Page removed = pages.remove(new Key(owner, ref));
    if (removed != null) {
      bytes -= removed.heapBytes();
    }
  }

  synchronized void removeAll(Pages owner) {
    List<Key> owned = pages.keySet().stream().filter(key -> key.owner().equals(owner)).toList();
    owned.forEach(key -> remove(owner, key.ref()));
  }

  private record Key(Pages owner, PageRef ref) {}
}

package io.kurve.metaserver.tree;

import io.kurve.core.time.EventLoop;
import io.kurve.metaserver.memory.MemtableBudget;
import io.kurve.metaserver.memory.TaskLimit;

/**
 * The heap that all stores of a metaserver share (ADR 131).
 *
 * @param starts each holds a complete journal
 */
public record StoreMemory(PageCache pages, MemtableBudget memtables, TaskLimit starts) {
  public static StoreMemory forHeap(EventLoop loop, long heapBytes) {
    return new StoreMemory(
        new PageCache(heapBytes / 4), new MemtableBudget(heapBytes / 16), new TaskLimit(loop));
  }

  /** The same memory, for the stores on another loop. */
  public StoreMemory usedOn(EventLoop loop) {
    return new StoreMemory(pages, memtables, starts.usedOn(loop));
  }
}

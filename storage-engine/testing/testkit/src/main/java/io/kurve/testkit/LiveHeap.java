package io.kurve.testkit;

import java.lang.management.ManagementFactory;
import java.util.stream.IntStream;

/** Measures the heap that reachable objects take in this JVM. */
public final class LiveHeap {
  private LiveHeap() {}

  public static long bytes() {
    // The serial collector removes all garbage only in every fourth full collection.
    IntStream.range(0, 4).forEach(_ -> ManagementFactory.getMemoryMXBean().gc());
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }
}

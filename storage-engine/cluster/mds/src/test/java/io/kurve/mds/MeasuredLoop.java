package io.kurve.mds;

import com.sun.management.ThreadMXBean;
import io.kurve.core.time.EventLoop;
import java.lang.management.ManagementFactory;
import java.time.Duration;

/**
 * Measures the turns of a loop. Allocation stands for work, because it does not depend on the
 * machine's load.
 */
final class MeasuredLoop implements EventLoop {
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  private final EventLoop loop;
  private Turns turns = Turns.NONE;
  private int callsInTurn;

  /** The most of any one turn, and the time of all. */
  record Turns(long mostBytes, int mostCalls, long longestNanos, long totalNanos) {
    static final Turns NONE = new Turns(0, 0, 0, 0);

    @Override
    public String toString() {
      return "%d ms of CPU; in one turn at most %d ms, %d KiB allocated and %d calls"
          .formatted(totalNanos / 1_000_000, longestNanos / 1_000_000, mostBytes >> 10, mostCalls);
    }
  }

  MeasuredLoop(EventLoop loop) {
    this.loop = loop;
  }

  /** Those since the last call. */
  Turns takeTurns() {
    Turns taken = turns;
    turns = Turns.NONE;
    return taken;
  }

  void countCall() {
    callsInTurn++;
  }

  @Override
  public long nanoTime() {
    return loop.nanoTime();
  }

  @Override
  public boolean inLoop() {
    return loop.inLoop();
  }

  @Override
  public void execute(Runnable task) {
    loop.execute(() -> measure(task));
  }

  @Override
  public Timer schedule(Duration delay, Runnable task) {
    // Cancelling in the manual loop is linear in its timers, unlike in the real loop.
    boolean[] cancelled = {false};
    Timer _ =
        loop.schedule(
            delay,
            () -> {
              if (!cancelled[0]) {
                measure(task);
              }
            });
    return () -> cancelled[0] = true;
  }

  private void measure(Runnable task) {
    long bytes = THREADS.getCurrentThreadAllocatedBytes();
    long nanos = THREADS.getCurrentThreadCpuTime();
    callsInTurn = 0;
    task.run();
    long took = THREADS.getCurrentThreadCpuTime() - nanos;
    turns =
        new Turns(
            Math.max(turns.mostBytes(), THREADS.getCurrentThreadAllocatedBytes() - bytes),
            Math.max(turns.mostCalls(), callsInTurn),
            Math.max(turns.longestNanos(), took),
            turns.totalNanos() + took);
  }
}

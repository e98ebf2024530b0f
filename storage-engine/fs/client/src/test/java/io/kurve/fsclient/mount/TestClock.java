package io.kurve.fsclient.mount;

import io.kurve.core.time.EventLoop;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** Timers that fire in real time, on a clock that a test can also move forward. */
final class TestClock implements EventLoop {
  private final EventLoop loop;
  private final AtomicLong skippedNanos = new AtomicLong();
  private final Map<Runnable, Long> due = new ConcurrentHashMap<>();
  private volatile OptionalLong stoppedAt = OptionalLong.empty();

  TestClock(EventLoop loop) {
    this.loop = loop;
  }

  /** From now on, only {@link #skip} moves the time. Timers still fire in real time. */
  void stop() {
    stoppedAt = OptionalLong.of(loop.nanoTime());
  }

  void skip(Duration time) {
    skippedNanos.addAndGet(time.toNanos());
    due.forEach((task, nanos) -> {
      if (nanos - nanoTime() <= 0) {
        fire(task);
      }
    });
  }

  @Override
  public long nanoTime() {
    return stoppedAt.orElseGet(loop::nanoTime) + skippedNanos.get();
  }

  @Override
  public Timer schedule(Duration delay, Runnable task) {
    due.put(task, nanoTime() + delay.toNanos());
    Timer timer = loop.schedule(delay, () -> fire(task));
    return () -> {
      due.remove(task);
      timer.cancel();
    };
  }

  private void fire(Runnable task) {
    if (due.remove(task) != null) {
      task.run();
    }
  }

  @Override
  public boolean inLoop() {
    return loop.inLoop();
  }

  @Override
  public void execute(Runnable task) {
    loop.execute(task);
  }
}

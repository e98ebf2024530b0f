package io.kurve.dist.harness;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A time in which clients work and things go wrong; its threads, its end, its first failure. */
final class Round {
  private static final Duration LOOK = Duration.ofSeconds(1);

  interface Work {
    void run() throws Exception;
  }

  private final CountDownLatch over = new CountDownLatch(1);
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
  private final List<Thread> threads = new ArrayList<>();

  synchronized Thread start(String name, Work work) {
    Thread thread =
        Thread.ofVirtual()
            .name(name)
            .start(() -> {
              try {
                work.run();
              } catch (Throwable e) {
                failure.compareAndSet(null, e);
                end();
              }
            });
    threads.add(thread);
    return thread;
  }

  void end() {
    over.countDown();
  }

  boolean isOver() {
    return over.getCount() == 0;
  }

  /** True when it is over before that time. */
  boolean awaitEnd(Duration limit) throws InterruptedException {
    return over.await(limit.toNanos(), TimeUnit.NANOSECONDS);
  }

  /**
   * Waits until all threads have ended, those too that others start meanwhile.
   *
   * @param alarm is run each second, and throws when there is nothing to wait for
   */
  void join(Duration limit, Runnable alarm) throws InterruptedException {
    long end = System.nanoTime() + limit.toNanos();
    try {
      for (int i = 0; i < all().size(); i++) {
        Thread thread = all().get(i);
        while (!thread.join(LOOK)) {
          alarm.run();
          if (System.nanoTime() >= end) {
            throw new Trouble(
                "%s still waits %d s after all is mended%s, at %s"
                    .formatted(
                        thread.getName(),
                        limit.toSeconds(),
                        failure.get() == null ? "" : " and after " + failure.get(),
                        ownFrames(thread)));
          }
        }
      }
    } catch (Trouble trouble) {
      all().forEach(Thread::interrupt);
      throw trouble;
    }
    Throwable first = failure.get();
    if (first != null) {
      throw new AssertionError(first.toString(), first);
    }
  }

  private static List<String> ownFrames(Thread thread) {
    return Stream.of(thread.getStackTrace())
        .filter(frame -> frame.getClassName().startsWith("io.kurve."))
        .map(frame -> frame.getFileName() + ":" + frame.getLineNumber())
        .toList();
  }

  private synchronized List<Thread> all() {
    return List.copyOf(threads);
  }
}

package io.kurve.consensus.jraft;

import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * Where leaders read their logs for followers that are behind. jraft reads thousands of entries in
 * one go; a virtual thread would keep its carrier from all replicas for that long.
 *
 * <p>A replica keeps to one thread, for more would only wait for its lock. What is queued are
 * answers, no more than messages may be unanswered. Threads end by themselves when they are idle.
 */
final class CatchUpThreads {
  static final int THREADS = 4;
  private static final int IDLE_SECONDS = 2;

  private final List<Executor> threads =
      IntStream.range(0, THREADS).mapToObj(CatchUpThreads::thread).toList();
  private final AtomicInteger given = new AtomicInteger();

  private static Executor thread(int number) {
    return new ThreadPoolExecutor(
        0,
        1,
        IDLE_SECONDS,
        TimeUnit.SECONDS,
        new LinkedBlockingQueue<>(),
        Thread.ofPlatform().daemon().name("raft-catch-up-" + number).factory());
  }

  Executor next() {
    return threads.get(Math.floorMod(given.getAndIncrement(), THREADS));
  }
}

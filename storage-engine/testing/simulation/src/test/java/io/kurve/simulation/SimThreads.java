package io.kurve.simulation;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.time.EventLoop;
import io.kurve.testkit.world.SimWorld;
import java.lang.reflect.Constructor;
import java.time.Duration;
import java.time.InstantSource;
import java.util.EnumSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.function.Supplier;

/**
 * The threads of one life of a simulated process. They are virtual threads whose scheduler is the
 * process's event loop, so code that blocks runs unchanged, in the seed's order, and stops for good
 * when the process dies. Such code must not wait for real time, or for a monitor.
 */
public final class SimThreads implements Executor, ThreadFactory {
  private final SimWorld world;
  private final EventLoop loop;
  private final ThreadFactory factory;

  SimThreads(SimWorld world, EventLoop loop) {
    this.world = world;
    this.loop = loop;
    this.factory =
        builderOn(loop).uncaughtExceptionHandler((_, failure) -> failRun(failure)).factory();
  }

  /** The JDK has no public way to choose the scheduler. */
  private static Thread.Builder builderOn(Executor scheduler) {
    try {
      Constructor<?> constructor =
          Thread.ofVirtual().getClass().getDeclaredConstructor(Executor.class);
      constructor.setAccessible(true);
      return (Thread.Builder) constructor.newInstance(scheduler);
    } catch (ReflectiveOperationException changed) {
      throw new LinkageError("this JDK's virtual threads take no scheduler", changed);
    }
  }

  private void failRun(Throwable failure) {
    world.schedule(
        Duration.ZERO,
        "a thread has failed",
        () -> {
          throw new AssertionError(failure.toString(), failure);
        });
  }

  @Override
  public Thread newThread(Runnable task) {
    return factory.newThread(task);
  }

  @Override
  public void execute(Runnable task) {
    newThread(task).start();
  }

  public EventLoop loop() {
    return loop;
  }

  public InstantSource clock() {
    return () -> SimCluster.BIRTH.plusNanos(world.nanoTime());
  }

  /** Waits, and returns whether the stage has ended by the deadline. */
  public boolean ends(CompletionStage<?> stage, Duration deadline) {
    CompletableFuture<Boolean> ended = stage.handle((_, _) -> true).toCompletableFuture();
    EventLoop.Timer timer = loop.schedule(deadline, () -> ended.complete(false));
    boolean inTime = ended.join();
    timer.cancel();
    return inTime;
  }

  CompletableFuture<Boolean> after(Duration delay) {
    CompletableFuture<Boolean> due = new CompletableFuture<>();
    var _ = loop.schedule(delay, () -> due.complete(true));
    return due;
  }

  /** Repeats a call after failures that may pass, as the real clients do. */
  <T> CompletionStage<T> retrying(Duration limit, Supplier<CompletionStage<T>> call) {
    long begin = loop.nanoTime();
    return call.get()
        .exceptionallyCompose(failure ->
            limit.isPositive()
                    && Stages.cause(failure) instanceof KurveException known
                    && EnumSet.of(
                            ErrorCode.NOT_LEADER,
                            ErrorCode.UNAVAILABLE,
                            ErrorCode.UNKNOWN_OUTCOME,
                            ErrorCode.OVERLOAD)
                        .contains(known.code())
                ? after(Duration.ofMillis(100))
                    .thenCompose(_ -> retrying(limit.minusNanos(loop.nanoTime() - begin), call))
                : CompletableFuture.failedStage(failure));
  }
}

package io.kurve.metaserver.memory;

import io.kurve.core.time.EventLoop;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Runs a few tasks at a time, in the order of arrival. A task that stalls while others wait loses
 * its place, so that one file system cannot stop the others. Small tasks share a place. Calls and
 * completions are on the loop.
 */
public final class TaskLimit {
  public static final int MAX_RUNNING = 8;

  /** The heap that the largest task takes. */
  public static final long PLACE_BYTES = 20 << 20;

  public static final Duration STALL_TIME = Duration.ofSeconds(30);

  private final EventLoop loop;

  /** The limit whose queue and places this one uses; for most, itself. */
  private final TaskLimit owner;

  private final Deque<Task> waiting = new ArrayDeque<>();
  private final Map<Task, EventLoop.Timer> running = new HashMap<>();
  private long runningBytes;

  private record Task(CompletableFuture<Boolean> admitted, long bytes, Runnable whenDisplaced) {}

  public TaskLimit(EventLoop loop) {
    this.loop = loop;
    this.owner = this;
  }

  private TaskLimit(EventLoop loop, TaskLimit owner) {
    this.loop = loop;
    this.owner = owner;
  }

  /** The same limit, for calls and completions on another loop. */
  public TaskLimit usedOn(EventLoop other) {
    return new TaskLimit(other, owner);
  }

  /**
   * @param whenDisplaced runs if the work loses its place; the work itself is not stopped
   */
  public <T> CompletionStage<T> run(Supplier<CompletionStage<T>> work, Runnable whenDisplaced) {
    return run(PLACE_BYTES, work, whenDisplaced);
  }

  /** Runs a task that takes only so much of a place. */
  public <T> CompletionStage<T> run(
      long bytes, Supplier<CompletionStage<T>> work, Runnable whenDisplaced) {
    Task task =
        new Task(
            new CompletableFuture<>(), Math.min(bytes, PLACE_BYTES), () -> onLoop(whenDisplaced));
    owner.onLoop(() -> owner.enqueue(task));
    return task.admitted()
        .thenComposeAsync(_ -> work.get(), this::onLoop)
        .whenCompleteAsync((_, _) -> owner.onLoop(() -> owner.release(task)), loop);
  }

  private void onLoop(Runnable step) {
    if (loop.inLoop()) {
      step.run();
    } else {
      loop.execute(step);
    }
  }

  private void enqueue(Task task) {
    waiting.add(task);
    admitNext();
  }

  private void admitNext() {
    while (!waiting.isEmpty()
        && runningBytes + waiting.element().bytes() <= MAX_RUNNING * PLACE_BYTES) {
      Task task = waiting.remove();
      runningBytes += task.bytes();
      watch(task);
      task.admitted().complete(true);
    }
  }

  private void watch(Task task) {
    running.put(
        task,
        loop.schedule(
            STALL_TIME,
            () -> {
              if (waiting.isEmpty()) {
                watch(task);
              } else {
                task.whenDisplaced().run();
                release(task);
              }
            }));
  }

  private void release(Task task) {
    EventLoop.Timer timer = running.remove(task);
    if (timer != null) {
      timer.cancel();
      runningBytes -= task.bytes();
      admitNext();
    }
  }
}

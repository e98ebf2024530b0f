package io.kurve.fsclient;

import io.kurve.core.failure.Errno;
import io.kurve.core.failure.Stages;
import io.kurve.core.telemetry.Span;
import io.kurve.core.time.EventLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A mount's state, clock and threads. Every wait goes through it, and so ends with the mount. */
public final class Lifetime {
  private static final Logger LOG = LoggerFactory.getLogger(Lifetime.class);

  private record End(MountStatus.State state, Optional<String> problem) {}

  /** Work on the mount's folder. */
  public interface FolderWork<T> {
    T run() throws IOException;
  }

  private final String name;
  private final EventLoop timers;
  private final CompletableFuture<End> end = new CompletableFuture<>();
  private final Set<CompletableFuture<?>> waiting = ConcurrentHashMap.newKeySet();
  private final ReadWriteLock folder = new ReentrantReadWriteLock();
  private volatile boolean fenceExpected;

  public Lifetime(String name, EventLoop timers) {
    this.name = name;
    this.timers = timers;
  }

  public MountStatus.State state() {
    return end.isDone() ? end.join().state() : MountStatus.State.SERVING;
  }

  public Optional<String> problem() {
    return end.isDone() ? end.join().problem() : Optional.empty();
  }

  public boolean hasEnded() {
    return end.isDone();
  }

  /** Only the first end counts. */
  public void end(MountStatus.State state) {
    end(new End(state, Optional.empty()));
  }

  private boolean end(End how) {
    boolean first = end.complete(how);
    waiting.forEach(wait -> wait.cancel(false));
    return first;
  }

  /** The mount is closing its own session, and has nothing left to lose. */
  public void expectFence() {
    fenceExpected = true;
  }

  public void fail(String problem) {
    if (fenceExpected) {
      end(MountStatus.State.CLOSED);
    } else if (end(new End(MountStatus.State.FENCED, Optional.of(problem)))) {
      LOG.error("The mount of {} answers EIO from now on; mount it again. {}", name, problem);
    }
  }

  public void whenEnded(Runnable action) {
    var _ = end.thenRun(action);
  }

  /** Throws what calls fail with once the mount has ended. */
  public void check() {
    if (end.isDone()) {
      throw state() == MountStatus.State.SUSPENDED
          ? new SuspendedException()
          : new ErrnoException(Errno.EIO);
    }
  }

  public long nanoTime() {
    return timers.nanoTime();
  }

  public boolean hasPassed(Duration span, long sinceNanos) {
    return nanoTime() - sinceNanos >= span.toNanos();
  }

  public <T extends @Nullable Object> T await(CompletionStage<T> stage) {
    CompletableFuture<T> wait = stage.toCompletableFuture().copy();
    waiting.add(wait);
    try {
      check();
      return Stages.await(wait);
    } catch (RuntimeException e) {
      check();
      throw e;
    } finally {
      waiting.remove(wait);
    }
  }

  /** The same, as a step of the current operation's trace. */
  public <T extends @Nullable Object> T await(String step, CompletionStage<T> stage) {
    Span span = Span.current().child(step);
    try {
      return await(stage);
    } finally {
      span.end();
    }
  }

  public void pause(Duration span) {
    pause(span, new CompletableFuture<>());
  }

  /** Ends early if {@code over} is completed. */
  public void pause(Duration span, CompletableFuture<Boolean> over) {
    EventLoop.Timer timer = timers.schedule(span, () -> over.complete(true));
    try {
      await(over);
    } finally {
      timer.cancel();
    }
  }

  /** Runs background work. An unexpected exception fails the mount, since data may hang on it. */
  public void spawn(String job, Runnable work) {
    Thread.ofVirtual()
        .name(job)
        .start(() -> {
          try {
            work.run();
          } catch (RuntimeException | Error e) {
            if (!hasEnded()) {
              LOG.error("The {} of {} has failed", job, name, e);
              fail("Its " + job + " has failed: " + e);
            }
          }
        });
  }

  /** The work must not wait for anything but the disk. */
  public <T> T inFolder(FolderWork<T> work) throws IOException {
    folder.readLock().lock();
    try {
      check();
      return work.run();
    } finally {
      folder.readLock().unlock();
    }
  }

  /** Adds to the read cache, unless the mount has ended: a successor may own the cache by then. */
  public void inCache(Runnable addition) {
    folder.readLock().lock();
    try {
      if (!hasEnded()) {
        addition.run();
      }
    } finally {
      folder.readLock().unlock();
    }
  }

  /** After the end: runs the last step when no other thread of the mount uses its folder. */
  public void leaveFolder(Runnable lastStep) {
    folder.writeLock().lock();
    try {
      lastStep.run();
    } finally {
      folder.writeLock().unlock();
    }
  }
}

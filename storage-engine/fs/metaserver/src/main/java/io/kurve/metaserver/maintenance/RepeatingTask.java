package io.kurve.metaserver.maintenance;

import io.kurve.core.metadata.SharedFileSystem.Problem;
import io.kurve.core.time.EventLoop;
import io.kurve.metaserver.namespace.Namespace;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A background task that repeats one step on the event loop. Steps never overlap. The next step
 * starts at once while there is work, and after a pause if there is none or a step has failed.
 */
final class RepeatingTask {
  private static final Logger LOG = LoggerFactory.getLogger(RepeatingTask.class);

  private final String name;
  private final EventLoop loop;
  private final Duration pause;
  private final Supplier<CompletionStage<Boolean>> step;
  private Optional<EventLoop.Timer> timer = Optional.empty();
  private Optional<Problem> problem = Optional.empty();
  private boolean running;
  private boolean wokenMeanwhile;
  private boolean stopped;

  /**
   * @param step ends, on any thread, with whether there may be more work
   */
  RepeatingTask(
      String name, EventLoop loop, Duration pause, Supplier<CompletionStage<Boolean>> step) {
    this.name = name;
    this.loop = loop;
    this.pause = pause;
    this.step = step;
  }

  /** Ends the pause, unless it follows a failure. */
  void wake() {
    if (running) {
      wokenMeanwhile = true;
    } else if (problem.isEmpty()) {
      run();
    }
  }

  void stop() {
    stopped = true;
    timer.ifPresent(EventLoop.Timer::cancel);
  }

  /** Why the last step failed. */
  Optional<Problem> problem() {
    return problem;
  }

  private void run() {
    if (stopped) {
      return;
    }
    timer.ifPresent(EventLoop.Timer::cancel);
    running = true;
    wokenMeanwhile = false;
    var _ =
        CompletableFuture.completedFuture(step)
            .thenCompose(Supplier::get)
            .whenCompleteAsync(
                (more, failure) -> {
                  running = false;
                  boolean wasWorking = problem.isEmpty();
                  problem = Optional.ofNullable(failure).map(why -> describe(name, why));
                  if (wasWorking && !stopped) {
                    problem.map(Problem::line).ifPresent(LOG::warn);
                  }
                  if (failure == null && (more || wokenMeanwhile)) {
                    run();
                  } else if (!stopped) {
                    timer = Optional.of(loop.schedule(pause, this::run));
                  }
                },
                loop);
  }

  static Problem describe(String work, Throwable failure) {
    return Problem.of(Namespace.explained(failure)).during(work);
  }

  static CompletionStage<Void> all(Stream<? extends CompletionStage<?>> stages) {
    return CompletableFuture.allOf(
        stages.map(CompletionStage::toCompletableFuture).toArray(CompletableFuture<?>[]::new));
  }
}

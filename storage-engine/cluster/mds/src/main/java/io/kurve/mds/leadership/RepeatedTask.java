package io.kurve.mds.leadership;

import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Background work that repeats until the leader's term ends, with a pause after each run. */
public final class RepeatedTask {
  private final LeaderContext context;
  private final Duration pause;
  private final Supplier<CompletionStage<?>> work;
  private boolean started;

  public RepeatedTask(LeaderContext context, Duration pause, Supplier<CompletionStage<?>> work) {
    this.context = context;
    this.pause = pause;
    this.work = work;
  }

  public void start() {
    startWith(this::run);
  }

  public void startAfterPause() {
    startWith(this::runAfterPause);
  }

  /** Only the first call has an effect, because a leader may read its image more than once. */
  private void startWith(Runnable first) {
    if (!started) {
      started = true;
      first.run();
    }
  }

  private void run() {
    if (!context.gate().ended()) {
      context.background(work.get().whenComplete((_, _) -> runAfterPause()));
    }
  }

  private void runAfterPause() {
    context.background(context.after(pause).thenRun(this::run));
  }
}

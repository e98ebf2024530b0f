package io.kurve.cli.command;

import io.kurve.core.failure.ExitCode;
import io.kurve.core.failure.Stages;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Lets a command that runs until SIGINT or SIGTERM clean up, and then exit with 0. */
final class StopSignal implements AutoCloseable {
  /** Longer than the retries of a request to the bucket. */
  private static final Duration MAX_CLEANUP = Duration.ofMinutes(3);

  private final CompletableFuture<Boolean> requested = new CompletableFuture<>();
  private final CompletableFuture<Boolean> succeeded = new CompletableFuture<>();

  StopSignal() {
    Runtime.getRuntime().addShutdownHook(new Thread(this::awaitCleanup, "stop"));
  }

  private void awaitCleanup() {
    if (!succeeded.isDone()) {
      request();
      if (Stages.ends(succeeded, MAX_CLEANUP) && succeeded.join()) {
        Runtime.getRuntime().halt(ExitCode.OK.number());
      }
    }
  }

  void request() {
    requested.complete(true);
  }

  boolean isRequestedWithin(Duration time) {
    return Stages.ends(requested, time);
  }

  void succeed() {
    succeeded.complete(true);
  }

  @Override
  public void close() {
    succeeded.complete(false);
  }
}

package io.kurve.metaserver.tree;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.metaserver.volume.LoopVolume;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Ends a store at its first failure. Nothing that was waiting continues afterwards. */
final class Lifetime {
  private final String volumeName;
  private final CompletableFuture<KurveException> ended = new CompletableFuture<>();
  private final List<Runnable> cleanUps = new ArrayList<>();
  private boolean over;

  Lifetime(String volumeName) {
    this.volumeName = volumeName;
  }

  boolean isOver() {
    return over;
  }

  CompletionStage<KurveException> ended() {
    return ended.minimalCompletionStage();
  }

  void atEnd(Runnable cleanUp) {
    cleanUps.add(cleanUp);
  }

  void end(Throwable failure) {
    if (over) {
      return;
    }
    over = true;
    cleanUps.forEach(Runnable::run);
    Throwable cause = LoopVolume.cause(failure);
    ended.complete(
        cause instanceof KurveException known
            ? known
            : new KurveException(
                ErrorCode.INTERNAL,
                "the store on metadata volume '%s' failed: %s".formatted(volumeName, cause),
                "report this as a bug, with the metaserver's log",
                cause));
  }

  /** Continues after a stage that ends on the loop. A failure of either ends the store. */
  void after(CompletionStage<?> stage, Runnable next) {
    var unused =
        stage.whenComplete((_, failure) -> {
          if (failure == null) {
            run(next);
          } else {
            end(failure);
          }
        });
  }

  void run(Runnable step) {
    if (!over) {
      try {
        step.run();
      } catch (RuntimeException | Error failure) {
        // A stage would swallow even an Error, and leave every caller waiting.
        end(failure);
      }
    }
  }

  /** What callers are told once the store is closing or has ended. */
  KurveException notServing() {
    return KurveException.notLeader(
        "this metaserver no longer serves the file system on volume '%s'".formatted(volumeName),
        "ask the MDS for the file system's metaserver",
        Optional.empty());
  }
}

package io.kurve.metaserver.server;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.metaserver.namespace.Namespace;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * One try at an assignment's task. Volumes without a quorum never answer, so every wait also ends
 * when the attempt is called off.
 */
record Attempt(CompletableFuture<Boolean> over) {
  /**
   * @throws KurveException the stage's failure, or NOT_LEADER if the attempt is over
   */
  <T extends @Nullable Object> T await(CompletionStage<T> stage) {
    CompletableFuture<T> result = stage.toCompletableFuture();
    var _ = CompletableFuture.anyOf(result, over).handle((_, _) -> true).join();
    if (!result.isDone()) {
      throw new KurveException(
          ErrorCode.NOT_LEADER, "the file system's assignment has changed", "");
    }
    return Stages.await(
        result.exceptionally(failure -> {
          throw Namespace.explained(failure);
        }));
  }

  boolean isOver() {
    return over.isDone();
  }

  void awaitEnd() {
    var _ = over.join();
  }

  void pause(Duration span) {
    var _ = Stages.ends(over, span);
  }
}

package io.kurve.metaserver.server;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.metaserver.namespace.Namespace;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One try at an assignment's task. Volumes without a quorum never answer, so every wait also ends
 * when the attempt is called off.
 */
record Attempt(CompletableFuture<Boolean> over) {
  private static final Logger LOG = LoggerFactory.getLogger(Attempt.class);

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

  /**
   * As {@link #await}, for a result that must be closed. A volume that opens after the attempt is
   * over would otherwise renew its lease for ever, and lock out every later attempt.
   *
   * @param close gets a result that comes too late, on any thread; must not block
   */
  <T> T acquire(CompletionStage<T> opening, Function<T, CompletionStage<Void>> close) {
    try {
      return await(opening);
    } catch (KurveException failure) {
      var _ =
          opening.thenAccept(late -> {
            var _ =
                close
                    .apply(late)
                    .whenComplete((_, unclosed) -> {
                      if (unclosed != null) {
                        LOG.info(
                            "what an ended attempt had opened was not closed: {}",
                            Stages.cause(unclosed).getMessage());
                      }
                    });
          });
      throw failure;
    }
  }

  boolean isOver() {
    return over.isDone();
  }

  void awaitEnd() {
    var _ = over.join();
  }
}

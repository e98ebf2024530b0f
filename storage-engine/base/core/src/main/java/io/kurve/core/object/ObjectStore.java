package io.kurve.core.object;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * A bucket. Nothing blocks, and stages end on any thread.
 *
 * <p>Stages fail with a {@link io.kurve.core.failure.KurveException}: NOT_FOUND for a missing
 * object, BAD_STORE for an archived one, REFUSED for wrong keys or a missing bucket, and
 * UNAVAILABLE where a retry may succeed. A put or delete that has failed may still take effect
 * later.
 */
public interface ObjectStore {
  /**
   * Stores the buffer's remaining bytes, which must stay unchanged. The buffer's position does not
   * move.
   */
  CompletionStage<Void> put(String key, ByteBuffer content);

  /** Returns fewer bytes than asked for only if the object ends earlier. */
  CompletionStage<ByteBuffer> get(String key, long offset, int length);

  /** Succeeds also if the object is missing. */
  CompletionStage<Void> delete(String key);

  /**
   * Lists keys in ascending order.
   *
   * @param after only greater keys are listed; empty to start at the first
   * @return at most {@code limit} keys; none at the end
   */
  CompletionStage<List<String>> list(String prefix, String after, int limit);
}

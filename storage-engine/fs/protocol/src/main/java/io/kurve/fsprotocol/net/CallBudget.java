package io.kurve.fsprotocol.net;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Bounds the bytes of the calls in progress. A file system may hold at most twice what it leaves
 * free, so one whose volumes stall does not stop the others.
 */
final class CallBudget {
  private static final int BYTES = 48 << 20;
  private static final int SMALLEST_CALL_BYTES = 4 << 10;

  private final Map<Long, Integer> held = new HashMap<>();
  private int free = BYTES;

  /** Throws OVERLOAD if the call does not fit. */
  <T> CompletionStage<T> run(long fileSystem, int bytes, Supplier<CompletionStage<T>> call) {
    int charged = Math.max(bytes, SMALLEST_CALL_BYTES);
    take(fileSystem, charged);
    return CompletableFuture.completedStage(call)
        .thenCompose(Supplier::get)
        .whenComplete((_, _) -> giveBack(fileSystem, charged));
  }

  private synchronized void take(long fileSystem, int bytes) {
    if (held.getOrDefault(fileSystem, 0) > 2L * (free - bytes)) {
      throw new KurveException(
          ErrorCode.OVERLOAD, "the metaserver has too many calls in progress", "try again later");
    }
    held.merge(fileSystem, bytes, Integer::sum);
    free -= bytes;
  }

  private synchronized void giveBack(long fileSystem, int bytes) {
    held.computeIfPresent(fileSystem, (_, before) -> before == bytes ? null : before - bytes);
    free += bytes;
  }
}

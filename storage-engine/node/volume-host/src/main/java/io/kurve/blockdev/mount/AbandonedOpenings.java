package io.kurve.blockdev.mount;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Counts the sessions that are still opening although their mount has timed out. Each keeps a
 * thread, a folder and a connection until a metaserver answers, and a script may repeat its mount
 * for days.
 */
final class AbandonedOpenings {
  static final int MAX_PER_FILE_SYSTEM = 8;

  private final Map<Long, Integer> counts = new ConcurrentHashMap<>();

  void add(long fileSystemId, CompletionStage<?> opening) {
    counts.merge(fileSystemId, 1, Integer::sum);
    var _ =
        opening.whenComplete((_, _) ->
            counts.computeIfPresent(fileSystemId, (_, count) -> count == 1 ? null : count - 1));
  }

  /**
   * @throws KurveException UNAVAILABLE
   */
  void requireBelowLimit(long fileSystemId, String name) {
    int count = counts.getOrDefault(fileSystemId, 0);
    if (count >= MAX_PER_FILE_SYSTEM) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE,
          "no metaserver of file system %s has answered %d earlier mounts".formatted(name, count),
          "see `kurve cluster status`, then mount again");
    }
  }
}

package io.kurve.mds.filesystem;

import io.kurve.core.time.EventLoop;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;

/**
 * Why creations failed, by request id, once their records are gone. A failure is kept until a
 * caller has been told, and a little longer in case that answer is lost. After that the same
 * request tries again, since the bucket may have been fixed.
 */
final class CreationFailures {
  private static final int MOST = 1000;
  private static final Duration KEEP_ONCE_TOLD = Duration.ofSeconds(5);

  private final EventLoop loop;
  private final SequencedMap<String, String> reasons = new LinkedHashMap<>();

  CreationFailures(EventLoop loop) {
    this.loop = loop;
  }

  void put(String requestId, String reason) {
    reasons.put(requestId, reason);
    if (reasons.size() > MOST) {
      reasons.pollFirstEntry();
    }
  }

  /** The caller must pass the reason on. */
  Optional<String> tell(String requestId) {
    Optional<String> reason = Optional.ofNullable(reasons.get(requestId));
    if (reason.isPresent()) {
      EventLoop.Timer _ = loop.schedule(KEEP_ONCE_TOLD, () -> reasons.remove(requestId));
    }
    return reason;
  }
}

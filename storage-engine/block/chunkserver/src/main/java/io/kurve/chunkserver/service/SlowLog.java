package io.kurve.chunkserver.service;

import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.RequestId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.telemetry.SlowLines;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/** Counts all slow requests, and logs a few of them. */
final class SlowLog {
  private static final Logger log = LoggerFactory.getLogger(SlowLog.class);

  private final long limitNanos;
  private final ServiceMetrics metrics;
  private final SlowLines lines = new SlowLines();

  SlowLog(Duration limit, ServiceMetrics metrics) {
    this.limitNanos = limit.toNanos();
    this.metrics = metrics;
  }

  boolean isSlow(long nanos) {
    return nanos >= limitNanos;
  }

  /**
   * @param what took the time, in words
   * @return false when there were too many
   */
  boolean say(RequestId id, CopysetKey copyset, String what, long nowNanos) {
    return say(log.atWarn(), id, copyset, what, nowNanos);
  }

  /** The same at the leader, which knows the request's volume. */
  boolean say(RequestId id, VolumeId volume, CopysetKey copyset, String what, long nowNanos) {
    return say(log.atWarn().addKeyValue("volume", volume), id, copyset, what, nowNanos);
  }

  private boolean say(
      LoggingEventBuilder line, RequestId id, CopysetKey copyset, String what, long nowNanos) {
    metrics.slowRequest();
    Optional<String> leftOut = lines.admit(nowNanos);
    leftOut.ifPresent(more -> line.log("slow request {} in {}: {}{}", id, copyset, what, more));
    return leftOut.isPresent();
  }
}

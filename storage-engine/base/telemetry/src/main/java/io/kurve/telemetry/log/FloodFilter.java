package io.kurve.telemetry.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import io.kurve.core.telemetry.LogMarkers;
import io.kurve.core.telemetry.TokenBucket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Marker;
import org.slf4j.event.KeyValuePair;

/**
 * Limits each kind of line, so that no log statement can flood the log. A kind is a logger, a level
 * and a message template. What is left out is counted, and summed up with the latest such line.
 */
final class FloodFilter extends Filter<ILoggingEvent> {
  /** Enough for one line about each volume of a node. */
  private static final int BURST = 100;

  private static final Duration PROBLEM_INTERVAL = Duration.ofSeconds(10);
  private static final Duration INFO_INTERVAL = Duration.ofSeconds(1);
  private static final long SUMMARY_NANOS = Duration.ofSeconds(10).toNanos();
  private static final int MOST_KINDS = 1024;
  private static final String LEFT_OUT = "left_out";

  private final LoggerContext loggers;
  private final LongSupplier nanoTime;

  /** Guarded by this. */
  private final Map<Kind, Limit> limits = new HashMap<>();

  private record Kind(String logger, Level level, String template) {}

  private static final class Limit {
    private final TokenBucket bucket;
    private @Nullable ILoggingEvent lastLeftOut;
    private long firstLeftOutNanos;

    Limit(Kind kind) {
      boolean problem = kind.level().isGreaterOrEqual(Level.WARN);
      this.bucket = new TokenBucket(BURST, problem ? PROBLEM_INTERVAL : INFO_INTERVAL);
    }
  }

  private record Summary(ILoggingEvent last, long count) {}

  FloodFilter(LoggerContext loggers, LongSupplier nanoTime) {
    this.loggers = loggers;
    this.nanoTime = nanoTime;
  }

  @Override
  public FilterReply decide(ILoggingEvent event) {
    // Now, because the arguments may change before a summary is written; and not under this
    // filter's lock, because their toString may take locks.
    var _ = event.getFormattedMessage();
    boolean passes =
        isSummary(event)
            || isExempt(event)
            || loggers.getLogger(event.getLoggerName()).isDebugEnabled()
            || admit(event);
    return passes ? FilterReply.NEUTRAL : FilterReply.DENY;
  }

  private static boolean isSummary(ILoggingEvent event) {
    @Nullable List<KeyValuePair> pairs = event.getKeyValuePairs();
    return pairs != null && pairs.stream().anyMatch(pair -> pair.key.equals(LEFT_OUT));
  }

  private static boolean isExempt(ILoggingEvent event) {
    @Nullable List<Marker> markers = event.getMarkerList();
    return markers != null
        && markers.stream().map(Marker::getName).anyMatch(LogMarkers.ALWAYS::equals);
  }

  private synchronized boolean admit(ILoggingEvent event) {
    long now = nanoTime.getAsLong();
    Limit limit = limits.computeIfAbsent(kindOf(event), Limit::new);
    if (limit.bucket.tryTake(now)) {
      return true;
    }
    if (limit.lastLeftOut == null) {
      limit.firstLeftOutNanos = now;
    }
    limit.lastLeftOut = event;
    return false;
  }

  /** A message without arguments may have been concatenated, so its text is no template. */
  private Kind kindOf(ILoggingEvent event) {
    Kind own =
        new Kind(event.getLoggerName(), event.getLevel(), String.valueOf(event.getMessage()));
    boolean isTemplate = event.getArgumentArray() != null && event.getArgumentArray().length > 0;
    return isTemplate && (limits.size() < MOST_KINDS || limits.containsKey(own))
        ? own
        : new Kind(own.logger(), own.level(), "");
  }

  /** Logs the summaries that are due. Call this about once a second. */
  void summarize() {
    for (Summary summary : takeDue()) {
      ILoggingEvent last = summary.last();
      loggers
          .getLogger(last.getLoggerName())
          .atLevel(org.slf4j.event.Level.valueOf(last.getLevel().toString()))
          .addKeyValue(LEFT_OUT, summary.count())
          .log("left out {} similar lines; the last one: {}", summary.count(), withCause(last));
    }
  }

  /** The exception may be all that tells this line from those that were logged. */
  private static String withCause(ILoggingEvent event) {
    @Nullable IThrowableProxy thrown = event.getThrowableProxy();
    return event.getFormattedMessage()
        + (thrown == null ? "" : ": " + thrown.getClassName() + ": " + thrown.getMessage());
  }

  private synchronized List<Summary> takeDue() {
    long now = nanoTime.getAsLong();
    List<Summary> due = new ArrayList<>();
    for (Limit limit : limits.values()) {
      if (limit.lastLeftOut != null && now - limit.firstLeftOutNanos >= SUMMARY_NANOS) {
        due.add(new Summary(limit.lastLeftOut, limit.bucket.drainRefused()));
        limit.lastLeftOut = null;
      }
    }
    limits.values().removeIf(limit -> limit.lastLeftOut == null && limit.bucket.isFull(now));
    return due;
  }
}

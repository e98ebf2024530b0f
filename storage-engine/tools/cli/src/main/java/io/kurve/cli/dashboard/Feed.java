package io.kurve.cli.dashboard;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One part of the page's data, such as the list of disks. It is read only on demand, and at most
 * once in its interval, however many browsers ask. The last good answer outlives a failure.
 */
final class Feed {
  private static final Logger LOG = LoggerFactory.getLogger(Feed.class);

  /** So that a feed with a long interval recovers soon after its source. */
  private static final Duration LONGEST_PAUSE_AFTER_FAILURE = Duration.ofSeconds(4);

  /**
   * @param reader blocks for a limited time, and returns what becomes JSON
   */
  record Source(String name, Duration interval, Supplier<Object> reader) {}

  /**
   * What the page gets.
   *
   * @param version changes with each answer of the source; absent before the first one
   * @param data absent also if the page has this version already
   * @param waitingMs how long the running attempt has taken; 0 without one
   * @param problem why the latest attempt failed
   */
  record State(
      Optional<String> version,
      Optional<Object> data,
      Optional<Long> ageMs,
      long intervalMs,
      long waitingMs,
      Optional<Problem> problem) {}

  record Problem(ErrorCode code, String text, String cure) {}

  private record Answer(String version, Object data, long askedNanos) {}

  private final Source source;
  private final LongSupplier clock;
  private CompletableFuture<Void> attempt = CompletableFuture.completedFuture(null);
  private long attemptNanos;
  private long dueNanos;
  private Optional<Answer> answer = Optional.empty();
  private Optional<KurveException> failure = Optional.empty();

  /**
   * @param clock monotonic, in nanoseconds
   */
  Feed(Source source, LongSupplier clock) {
    this.source = source;
    this.clock = clock;
    this.dueNanos = clock.getAsLong();
  }

  String name() {
    return source.name();
  }

  /** Ends, and always normally, when no attempt runs any more. */
  synchronized CompletableFuture<Void> refreshIfDue() {
    long now = clock.getAsLong();
    if (attempt.isDone() && now - dueNanos >= 0) {
      attemptNanos = now;
      attempt = CompletableFuture.runAsync(() -> read(now), Thread::startVirtualThread);
    }
    return attempt;
  }

  private void read(long askedNanos) {
    try {
      answered(new Answer(UUID.randomUUID().toString(), source.reader().get(), askedNanos));
    } catch (KurveException refusal) {
      failed(refusal, askedNanos);
    } catch (RuntimeException bug) {
      LOG.error("reading the {} for the dashboard failed", name(), bug);
      failed(
          new KurveException(
              ErrorCode.INTERNAL,
              "internal error in Kurve: " + bug,
              "report it with the dashboard's output",
              bug),
          askedNanos);
    }
  }

  private synchronized void answered(Answer latest) {
    answer = Optional.of(latest);
    failure = Optional.empty();
    dueNanos = latest.askedNanos() + source.interval().toNanos();
  }

  private synchronized void failed(KurveException why, long askedNanos) {
    failure = Optional.of(why);
    dueNanos =
        askedNanos + Math.min(source.interval().toNanos(), LONGEST_PAUSE_AFTER_FAILURE.toNanos());
  }

  /**
   * @param known the versions that the page has
   * @param commands completes the commands in a remedy
   */
  synchronized State state(Set<String> known, UnaryOperator<String> commands) {
    return new State(
        answer.map(Answer::version),
        answer.filter(last -> !known.contains(last.version())).map(Answer::data),
        answer.map(last -> millisSince(last.askedNanos())),
        source.interval().toMillis(),
        attempt.isDone() ? 0 : millisSince(attemptNanos),
        failure.map(why -> new Problem(why.code(), why.text(), commands.apply(why.cure()))));
  }

  private long millisSince(long nanos) {
    return Duration.ofNanos(clock.getAsLong() - nanos).toMillis();
  }
}

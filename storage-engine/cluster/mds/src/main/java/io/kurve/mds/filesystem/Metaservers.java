package io.kurve.mds.filesystem;

import io.kurve.core.metadata.MetaserverRegistry;
import io.kurve.core.metadata.MetaserverRegistry.Heartbeat;
import io.kurve.core.time.EventLoop;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** What this leader has heard from metaservers, on its monotonic clock. Nothing here is stored. */
final class Metaservers {
  /** A metaserver needs about this long to find a new leader when the old one hangs. */
  private static final Duration START_GRACE = Duration.ofSeconds(5);

  /** One that has missed more heartbeats than this gets no new assignment. */
  private static final Duration RECENT = MetaserverRegistry.HEARTBEAT_INTERVAL.multipliedBy(3);

  private static final Duration FORGET_AFTER = Duration.ofMinutes(10);

  /**
   * For a metaserver that keeps coming back late. It is only slow, and each failover would add to
   * the load.
   */
  private static final Duration FAILOVER_WHEN_SLOW = Duration.ofSeconds(15);

  /** An overloaded node may be punctual for minutes between two stalls. */
  private static final long CALM_HEARTBEATS =
      Duration.ofMinutes(5).dividedBy(MetaserverRegistry.HEARTBEAT_INTERVAL);

  private final EventLoop loop;
  private final Map<String, Heard> heard = new TreeMap<>();
  private long listeningSinceNanos;

  /**
   * @param count of the metaserver's heartbeats
   * @param late the numbers of the recent heartbeats that came after the time for a failover
   */
  record Heard(Heartbeat last, long atNanos, long count, List<Long> late) {
    private Heard followedBy(Heartbeat next, long nowNanos) {
      boolean isLate = nowNanos - atNanos >= MetaserverRegistry.FAILOVER_AFTER.toNanos();
      return new Heard(
          next,
          nowNanos,
          count + 1,
          Stream.concat(
                  late.stream().filter(number -> count - number < CALM_HEARTBEATS),
                  isLate ? Stream.of(count + 1) : Stream.empty())
              .toList());
    }

    private Duration failoverAfter() {
      return late.size() > 1 ? FAILOVER_WHEN_SLOW : MetaserverRegistry.FAILOVER_AFTER;
    }
  }

  Metaservers(EventLoop loop) {
    this.loop = loop;
    this.listeningSinceNanos = loop.nanoTime();
  }

  /** The MDS could not take heartbeats until now, so their absence proves nothing. */
  void restart() {
    listeningSinceNanos = loop.nanoTime();
  }

  void note(Heartbeat heartbeat) {
    heard.values().removeIf(known -> since(known.atNanos()).compareTo(FORGET_AFTER) > 0);
    heard.merge(
        heartbeat.metaserver().name(),
        new Heard(heartbeat, loop.nanoTime(), 1, List.of()),
        // A heartbeat from before the stop may arrive late.
        (before, now) ->
            before.last().stopping() && !heartbeat.stopping()
                ? before
                : before.followedBy(heartbeat, now.atNanos()));
  }

  Optional<Heard> heard(String name) {
    return Optional.ofNullable(heard.get(name));
  }

  boolean isStarting() {
    return since(listeningSinceNanos).compareTo(START_GRACE) < 0;
  }

  boolean isUnresponsive(String name) {
    return !isStarting()
        && heard(name)
            .map(known -> since(known.atNanos()).compareTo(known.failoverAfter()) >= 0)
            .orElse(true);
  }

  /** Those that can take a file system, by name. */
  List<String> available() {
    return heard.values().stream()
        .filter(known -> !known.last().stopping() && since(known.atNanos()).compareTo(RECENT) <= 0)
        .map(known -> known.last().metaserver().name())
        .toList();
  }

  boolean supports(String name, int format) {
    return heard(name).filter(known -> known.last().newestFormat() >= format).isPresent();
  }

  private Duration since(long nanos) {
    return Duration.ofNanos(loop.nanoTime() - nanos);
  }
}

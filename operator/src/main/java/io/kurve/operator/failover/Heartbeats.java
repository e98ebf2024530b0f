package io.kurve.operator.failover;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * When the operator last saw each kubelet's Lease change. All times are readings of the operator's
 * monotonic clock, because the clock of a node can be wrong.
 *
 * @param observed the time of the last observation
 */
record Heartbeats(Duration observed, Map<String, Heartbeat> nodes) {

  static final Heartbeats NONE = new Heartbeats(Duration.ZERO, Map.of());

  /** After a longer gap the API server may have been down, when no kubelet can renew. */
  private static final Duration LONGEST_GAP = Duration.ofSeconds(8);

  /** Covers the kubelet's jitter and the time between two observations. */
  private static final Duration SLACK = Duration.ofSeconds(3);

  /** One kubelet's Lease. The version changes with every renewal. */
  record Renewal(String version, Duration interval) {}

  /**
   * @param since when this renewal was first seen
   * @param renewed false until the operator has seen the Lease change
   */
  record Heartbeat(Renewal renewal, Duration since, boolean renewed) {}

  Heartbeats next(Map<String, Renewal> leases, Duration now) {
    Map<String, Heartbeat> before = isCurrent(now) ? nodes : Map.of();
    return new Heartbeats(
        now,
        leases.entrySet().stream()
            .collect(
                Collectors.toUnmodifiableMap(
                    Map.Entry::getKey,
                    lease -> {
                      Heartbeat last = before.get(lease.getKey());
                      return last != null && last.renewal().equals(lease.getValue())
                          ? last
                          : new Heartbeat(lease.getValue(), now, last != null);
                    })));
  }

  boolean isCurrent(Duration now) {
    return now.minus(observed).compareTo(LONGEST_GAP) <= 0;
  }

  Optional<String> version(String node) {
    return heartbeat(node).map(beat -> beat.renewal().version());
  }

  boolean isSilent(String node, Duration timeout) {
    return heartbeat(node)
        .filter(beat -> observed.minus(beat.since()).compareTo(timeout) >= 0)
        .isPresent();
  }

  Set<String> silentNodes(Duration timeout) {
    return nodes.keySet().stream()
        .filter(node -> isSilent(node, timeout))
        .collect(Collectors.toUnmodifiableSet());
  }

  /** Whether the Lease was seen to change, and its next renewal is not overdue. */
  boolean isAlive(String node) {
    return heartbeat(node)
        .filter(beat -> beat.renewed() && observed.compareTo(overdue(beat)) <= 0)
        .isPresent();
  }

  /**
   * Whether more than half of all nodes have renewed after this node missed its renewal. Nodes that
   * fail together reach the timeout up to one interval apart, so counting the silent nodes would
   * take the first of them for a single failure.
   */
  boolean majorityOutlived(String node) {
    return heartbeat(node)
        .map(suspect ->
            nodes.entrySet().stream()
                .filter(other -> isAlive(other.getKey()))
                .filter(other -> other.getValue().since().compareTo(overdue(suspect)) > 0)
                .count())
        .filter(alive -> 2 * alive > nodes.size())
        .isPresent();
  }

  private static Duration overdue(Heartbeat beat) {
    return beat.since().plus(beat.renewal().interval()).plus(SLACK);
  }

  private Optional<Heartbeat> heartbeat(String node) {
    return Optional.ofNullable(nodes.get(node));
  }
}

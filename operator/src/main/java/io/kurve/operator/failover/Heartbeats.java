package io.kurve.operator.failover;

import io.kurve.operator.api.FailoverSpec;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * When the operator last saw each kubelet's Lease change. All times are readings of the operator's
 * monotonic clock, because the clock of a node can be wrong.
 *
 * <p>Kubernetes deletes a Lease with its Node. A node without a Lease counts as silent since its
 * last renewal or, if the operator saw none, since the observations began.
 *
 * @param began the time of the first observation after the last gap
 * @param observed the time of the last observation
 * @param nodes the nodes that have a Lease
 * @param vanished the last heartbeats of Leases that have been deleted
 */
record Heartbeats(
    Duration began,
    Duration observed,
    Map<String, Heartbeat> nodes,
    Map<String, Heartbeat> vanished) {

  static final Heartbeats NONE = new Heartbeats(Duration.ZERO, Duration.ZERO, Map.of(), Map.of());

  private static final Renewal NEVER_SEEN = new Renewal("", Duration.ofSeconds(10));

  /** After this time, every timeout has passed. */
  private static final Duration MAX_VANISHED_AGE =
      Duration.ofSeconds(FailoverSpec.MAX_TIMEOUT_SECONDS);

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
    boolean continues = isCurrent(now) && !nodes.isEmpty();
    Map<String, Heartbeat> before = new HashMap<>();
    if (continues) {
      before.putAll(vanished);
      before.putAll(nodes);
    }
    Map<String, Heartbeat> deleted = new HashMap<>(before);
    deleted.keySet().removeAll(leases.keySet());
    deleted.values().removeIf(beat -> now.minus(beat.since()).compareTo(MAX_VANISHED_AGE) > 0);
    return new Heartbeats(
        continues ? began : now,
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
                    })),
        Map.copyOf(deleted));
  }

  boolean isCurrent(Duration now) {
    return now.minus(observed).compareTo(LONGEST_GAP) <= 0;
  }

  String version(String node) {
    return heartbeat(node).renewal().version();
  }

  boolean isSilent(String node, Duration timeout) {
    return observed.minus(heartbeat(node).since()).compareTo(timeout) >= 0;
  }

  /** The silent nodes among those that have a Lease. */
  Set<String> silentNodes(Duration timeout) {
    return nodes.keySet().stream()
        .filter(node -> isSilent(node, timeout))
        .collect(Collectors.toUnmodifiableSet());
  }

  /** Whether the Lease was seen to change, and its next renewal is not overdue. */
  boolean isAlive(String node) {
    Heartbeat beat = heartbeat(node);
    return beat.renewed() && observed.compareTo(overdue(beat)) <= 0;
  }

  /**
   * Whether more than half of all nodes have renewed after this node missed its renewal. Nodes that
   * fail together reach the timeout up to one interval apart, so counting the silent nodes would
   * take the first of them for a single failure. Deleted nodes do not count, because an autoscaler
   * may remove most nodes at once.
   */
  boolean majorityOutlived(String node) {
    Duration missed = overdue(heartbeat(node));
    long alive =
        nodes.entrySet().stream()
            .filter(other -> isAlive(other.getKey()))
            .filter(other -> other.getValue().since().compareTo(missed) > 0)
            .count();
    return 2 * alive > nodes.size();
  }

  private static Duration overdue(Heartbeat beat) {
    return beat.since().plus(beat.renewal().interval()).plus(SLACK);
  }

  private Heartbeat heartbeat(String node) {
    return nodes.getOrDefault(
        node, vanished.getOrDefault(node, new Heartbeat(NEVER_SEEN, began, false)));
  }
}

package io.kurve.operator.reconcile;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * How long nodes, disks or a pool's replicas have been missing. A restart of the operator only
 * makes the wait longer.
 */
public final class AbsenceTimers {
  /** A kubelet that is restarted registers its Node again within this time. */
  public static final Duration GRACE = Duration.ofMinutes(1);

  private final Duration grace;
  private final Map<String, Instant> since = new HashMap<>();

  public AbsenceTimers() {
    this(GRACE);
  }

  public AbsenceTimers(Duration grace) {
    this.grace = grace;
  }

  /** Takes all names that are missing now, and returns the names that count as gone. */
  public Set<String> gone(Set<String> missing, Instant now) {
    since.keySet().retainAll(missing);
    return missing.stream()
        .filter(name -> !now.isBefore(since.computeIfAbsent(name, _ -> now).plus(grace)))
        .collect(Collectors.toSet());
  }
}

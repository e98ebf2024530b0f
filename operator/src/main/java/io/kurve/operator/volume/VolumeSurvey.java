package io.kurve.operator.volume;

import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ClusterInspection.ClusterStatus;
import io.kurve.core.metadata.ClusterInspection.Health;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.SpaceUsage;
import io.kurve.operator.engine.Answer;
import io.kurve.operator.reconcile.AbsenceTimers;
import io.kurve.operator.reconcile.Reconciliation;
import io.kurve.operator.reconcile.SurveyTimer;
import io.kurve.operator.volume.PoolHealth.Trouble;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The health of one cluster's pools and the space that its volumes use. Each round of {@link
 * Mirrors} refreshes the survey, and any thread may read it.
 */
final class VolumeSurvey {
  /** Longer than the election after a leader's disk has gone. */
  private static final Duration STALL_DELAY = Duration.ofSeconds(30);

  /** Longer than the restart of a chunkserver or a node. */
  private static final Duration DEGRADATION_DELAY = Duration.ofMinutes(3);

  /** Before the first round, a volume keeps the health that it shows. */
  private static final PoolHealth UNKNOWN = new PoolHealth(Trouble.RECENT, Trouble.RECENT);

  private final AbsenceTimers stalls = new AbsenceTimers(STALL_DELAY);
  private final AbsenceTimers degradations = new AbsenceTimers(DEGRADATION_DELAY);
  private final SurveyTimer usageTimer = new SurveyTimer(Duration.ZERO);
  private volatile Map<String, PoolHealth> health = Map.of();
  private volatile Map<VolumeId, SpaceUsage.OfVolume> usage = Map.of();

  PoolHealth healthOf(String pool) {
    return health.getOrDefault(pool, UNKNOWN);
  }

  /** Empty if the volume is new, or one of its copysets did not answer the last survey. */
  Optional<Long> usedBytes(VolumeId volume) {
    return Optional.ofNullable(usage.get(volume)).map(SpaceUsage.OfVolume::heldBytes);
  }

  /** The MDS asks every copyset, so a large cluster is asked seldom. */
  void refreshUsage(Reconciliation reconciliation, int volumes) {
    Instant now = reconciliation.context().clock().instant();
    if (usageTimer.isDue(now)) {
      usageTimer.surveyed(now, volumes);
      Answer.of(reconciliation.engine().spaceUsage().usage())
          .value()
          .ifPresent(report -> usage = report.volumes());
    }
  }

  /**
   * @param pools empty if the MDS is of a release without pools
   */
  void refreshHealth(ClusterStatus status, List<Pool> pools, Instant now) {
    Map<String, Health> byPool = new HashMap<>(Map.of(Pool.DEFAULT, status.health()));
    pools.forEach(pool -> byPool.put(pool.name(), pool.health()));
    // A pool is also degraded when it is nearly full.
    boolean lacksReplica =
        status.reasons().stream().anyMatch(reason -> reason.code().equals("COPYSET_DEGRADED"));
    Predicate<Health> isStalled = own -> own == Health.STALLED && status.health() == Health.STALLED;
    Set<String> stalled = names(byPool, isStalled);
    Set<String> degraded = names(byPool, isStalled.or(own -> own != Health.OK && lacksReplica));
    Set<String> longStalled = stalls.gone(stalled, now);
    Set<String> longDegraded = degradations.gone(degraded, now);
    health =
        byPool.keySet().stream()
            .collect(
                Collectors.toUnmodifiableMap(
                    pool -> pool,
                    pool ->
                        new PoolHealth(
                            trouble(pool, stalled, longStalled),
                            trouble(pool, degraded, longDegraded))));
  }

  private static Set<String> names(Map<String, Health> byPool, Predicate<Health> test) {
    return byPool.entrySet().stream()
        .filter(pool -> test.test(pool.getValue()))
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }

  private static Trouble trouble(String pool, Set<String> present, Set<String> lasting) {
    if (lasting.contains(pool)) {
      return Trouble.LASTING;
    }
    return present.contains(pool) ? Trouble.RECENT : Trouble.NONE;
  }
}

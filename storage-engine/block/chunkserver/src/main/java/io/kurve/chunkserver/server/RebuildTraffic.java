package io.kurve.chunkserver.server;

import io.kurve.chunkserver.rebuild.RebuildThrottle;
import io.kurve.chunkserver.service.CopysetReplica;
import io.kurve.chunkserver.service.ServiceMetrics;
import io.kurve.core.data.ReplicaService;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.log.ReplicaStatus;
import java.time.Duration;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Puts the first install of each new replica under the {@link RebuildThrottle}, on both of its
 * ends. Any other install fetches what was written meanwhile, and would never end under steady
 * writes if it yielded to them.
 */
final class RebuildTraffic {
  private final RebuildThrottle throttle;
  private final ServiceMetrics metrics;
  private final AtomicLong receivedBytes = new AtomicLong();
  private volatile Set<CopysetKey> withNewLearner = Set.of();

  RebuildTraffic(RebuildThrottle throttle, ServiceMetrics metrics) {
    this.throttle = throttle;
    this.metrics = metrics;
  }

  /**
   * @param isNew whether the replica here has never been complete
   */
  ReplicaService receivingFrom(ReplicaService peer, Predicate<CopysetKey> isNew) {
    return new RateLimitedReplica(
        peer,
        isNew,
        bytes -> {
          receivedBytes.addAndGet(bytes);
          return counted(ServiceMetrics.Direction.RECEIVE, throttle.beforeReceiving(bytes));
        });
  }

  ReplicaService sendingFrom(ReplicaService endpoint) {
    return new RateLimitedReplica(
        endpoint,
        copyset -> withNewLearner.contains(copyset),
        bytes -> counted(ServiceMetrics.Direction.SEND, throttle.beforeSending(bytes)));
  }

  private Duration counted(ServiceMetrics.Direction direction, Duration wait) {
    metrics.rebuildWaits(direction, wait);
    return wait;
  }

  /** Called once a second, because the network thread must not wait for a replica's status. */
  void findNewLearners(Collection<CopysetReplica> replicas) {
    withNewLearner =
        replicas.stream()
            .filter(replica -> hasNewLearner(replica.log().status()))
            .map(CopysetReplica::copyset)
            .collect(Collectors.toUnmodifiableSet());
  }

  /** A learner needs the first log entry until its first install has ended. */
  private static boolean hasNewLearner(ReplicaStatus status) {
    return status.membership().learners().stream()
        .map(status.followers()::get)
        .anyMatch(learner -> learner != null && learner.next() == 1);
  }

  void limitReceiving(long bytesPerSecond) {
    throttle.limitReceiving(bytesPerSecond);
  }

  long receivedBytes() {
    return receivedBytes.get();
  }
}

package io.kurve.operator.failover;

import io.fabric8.kubernetes.api.model.coordination.v1.Lease;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.operator.failover.Heartbeats.Renewal;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Polls the kubelets' Leases. A watch would not do: it is also quiet when the API server is gone.
 * One thread observes, and any thread may read.
 */
public final class KubeletLeases {

  private static final String NAMESPACE = "kube-node-lease";
  private static final int DEFAULT_DURATION_SECONDS = 40;
  private static final int RENEWALS_PER_DURATION = 4;

  private final KubernetesClient client;
  private final Supplier<Duration> clock;
  private volatile Heartbeats heartbeats = Heartbeats.NONE;

  /**
   * @param clock monotonic
   */
  public KubeletLeases(KubernetesClient client, Supplier<Duration> clock) {
    this.client = client;
    this.clock = clock;
  }

  public void observe() {
    heartbeats =
        heartbeats.next(
            Pages.stream(client.leases().inNamespace(NAMESPACE))
                .collect(Collectors.toMap(Owned::name, KubeletLeases::renewal)),
            clock.get());
  }

  /** Knows no node while the API server does not answer. */
  Heartbeats heartbeats() {
    Heartbeats last = heartbeats;
    return last.isCurrent(clock.get()) ? last : Heartbeats.NONE;
  }

  /** Asks the API server, because the last observation may be seconds old. */
  boolean hasRenewed(String node, String version) {
    return Optional.ofNullable(client.leases().inNamespace(NAMESPACE).withName(node).get())
        .filter(lease -> !renewal(lease).version().equals(version))
        .isPresent();
  }

  private static Renewal renewal(Lease lease) {
    int seconds =
        Objects.requireNonNullElse(
            lease.getSpec().getLeaseDurationSeconds(), DEFAULT_DURATION_SECONDS);
    return new Renewal(
        lease.getMetadata().getResourceVersion(),
        Duration.ofSeconds(seconds).dividedBy(RENEWALS_PER_DURATION));
  }
}

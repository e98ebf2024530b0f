package io.kurve.protocol.observability;

import io.kurve.core.security.TlsState;
import io.kurve.core.security.TlsStatus;
import io.prometheus.client.Collector;
import io.prometheus.client.GaugeMetricFamily;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** A process's TLS state. Without a TLS folder, the metrics have no series. */
public final class TlsMetrics extends Collector {
  private final Supplier<Optional<TlsState>> state;

  public TlsMetrics(Supplier<Optional<TlsState>> state) {
    this.state = state;
  }

  @Override
  public List<MetricFamilySamples> collect() {
    GaugeMetricFamily mode =
        new GaugeMetricFamily("kurve_tls_mode", "1 for this process's TLS mode.", List.of("mode"));
    GaugeMetricFamily authorities =
        new GaugeMetricFamily("kurve_tls_trusted_authorities", "Trusted CAs.", List.of());
    GaugeMetricFamily expiry =
        new GaugeMetricFamily(
            "kurve_tls_certificate_expiry_timestamp_seconds",
            "When this process's certificate expires.",
            List.of());
    GaugeMetricFamily overdue =
        new GaugeMetricFamily(
            "kurve_tls_certificate_overdue",
            "1 if this process's certificate should have been renewed.",
            List.of());
    state
        .get()
        .ifPresent(now -> {
          mode.addMetric(List.of(now.mode().word()), 1);
          authorities.addMetric(List.of(), now.authorities().size());
          expiry.addMetric(List.of(), (double) now.expiry().getEpochSecond());
          overdue.addMetric(List.of(), TlsStatus.isOverdue(now, Instant.now()) ? 1 : 0);
        });
    return List.of(mode, authorities, expiry, overdue);
  }
}

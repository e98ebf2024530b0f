package io.kurve.protocol.observability;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.security.TlsMode;
import io.kurve.core.security.TlsState;
import io.prometheus.client.CollectorRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TlsMetricsTest {
  @ParameterizedTest
  @CsvSource({"-1, 1", "20, 1", "22, 0"})
  void aCertificateIsOverdueInItsLastThreeWeeks(int daysLeft, double overdue) {
    Instant expiry = Instant.now().plus(Duration.ofDays(daysLeft));
    TlsState state = new TlsState(TlsMode.DIAL, List.of("aa", "bb"), "aa", expiry);
    CollectorRegistry registry = new CollectorRegistry();
    registry.register(new TlsMetrics(() -> Optional.of(state)));

    assertThat(registry.getSampleValue("kurve_tls_certificate_overdue")).isEqualTo(overdue);
    assertThat(registry.getSampleValue("kurve_tls_certificate_expiry_timestamp_seconds"))
        .isEqualTo((double) expiry.getEpochSecond());
    assertThat(registry.getSampleValue("kurve_tls_trusted_authorities")).isEqualTo(2);
    assertThat(
            registry.getSampleValue("kurve_tls_mode", new String[] {"mode"}, new String[] {"dial"}))
        .isOne();
  }

  @Test
  void withoutTlsThereAreNoSeries() {
    assertThat(new TlsMetrics(Optional::empty).collect())
        .isNotEmpty()
        .allMatch(family -> family.samples.isEmpty());
  }
}

package io.kurve.playground;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.admin.ClusterFile;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.security.TlsMode;
import io.kurve.pki.CertificateFolder.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PlaygroundCertificatesTest {
  private static final Instant NOW = Instant.parse("2030-01-01T00:00:00Z");
  private static final ClusterId CLUSTER = new ClusterId(new UUID(1, 2));

  private final Layout layout;
  private final PlaygroundCertificates certificates;

  PlaygroundCertificatesTest(@TempDir Path directory) throws IOException {
    layout = new Layout(directory);
    certificates = new PlaygroundCertificates(layout, CLUSTER);
    new ClusterFile(List.of(HostAndPort.parse("127.0.0.1:1")), CLUSTER, layout.keyFile())
        .write(layout.clusterFile());
  }

  @Test
  void withoutTlsNothingIsCreated() throws IOException {
    assertThat(certificates.prepare(Optional.empty(), NOW)).isEmpty();
    assertThat(certificates.prepare(Optional.of(TlsSetting.OFF), NOW)).isEmpty();
    assertThat(layout.directory().toFile().list()).containsExactly("kurve.yaml");
  }

  @Test
  void aPlaygroundThatHasServedStartsByAcceptingBoth() throws IOException {
    Files.createFile(layout.bootstrappedFile());
    String plain = Files.readString(layout.clusterFile());
    assertThat(prepare(NOW).mode()).isEqualTo(TlsMode.ACCEPT);
    assertThat(TlsSwitch.stepTowards(TlsMode.ACCEPT, TlsMode.REQUIRED)).isEqualTo(TlsMode.DIAL);
    certificates.setMode(TlsMode.DIAL, NOW);
    certificates.setMode(TlsMode.REQUIRED, NOW);
    assertThat(layout.clusterFile()).content().contains("tls: tls/admin");
    certificates.setMode(TlsMode.OPTIONAL, NOW);
    assertThat(layout.clusterFile()).hasContent(plain);
  }

  @Test
  void expiredCertificatesAndAnExpiredCaAreReplaced() throws IOException {
    prepare(NOW);
    for (int days : List.of(400, 4000)) {
      Instant later = NOW.plus(Duration.ofDays(days));
      Result renewed = certificates.prepare(Optional.empty(), later).orElseThrow();
      assertThat(renewed.expiry()).isAfter(later);
      assertThat(renewed.mode()).isEqualTo(TlsMode.REQUIRED);
      assertThat(renewed.nextStep()).isEmpty();
    }
  }

  @Test
  void lostFilesNeitherTurnTlsOffNorReplaceTheMasterKey() throws IOException {
    prepare(NOW);
    Files.delete(layout.masterKeys().resolve("default.1"));
    prepare(NOW);
    Files.move(layout.tls(), layout.directory().resolve("elsewhere"));
    assertThat(certificates.prepare(Optional.empty(), NOW).map(Result::mode))
        .contains(TlsMode.REQUIRED);
    assertThat(layout.masterKeys()).isEmptyDirectory();
  }

  @Test
  void aServerLagsUntilItReportsTheModeAndTheCertificate() throws IOException {
    Result files = prepare(NOW);
    String metrics =
        "kurve_tls_mode{mode=\"%s\",} 1.0\nkurve_tls_certificate_expiry_timestamp_seconds %s\n";
    double expiry = (double) files.expiry().getEpochSecond();
    assertThat(TlsReport.lag(metrics.formatted("required", expiry), files)).isEmpty();
    assertThat(TlsReport.lag(metrics.formatted("dial", expiry), files)).isPresent();
    assertThat(TlsReport.lag(metrics.formatted("required", expiry - 1), files)).isPresent();
  }

  private Result prepare(Instant now) throws IOException {
    return certificates.prepare(Optional.of(TlsSetting.REQUIRED), now).orElseThrow();
  }
}

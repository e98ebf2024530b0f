package io.kurve.playground;

import io.kurve.core.metadata.HostAndPort;
import io.kurve.pki.CertificateFolder.Result;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** Reads from a server's metrics which TLS files it has loaded. That needs no working MDS. */
final class TlsReport {
  private static final int TIMEOUT_MILLIS = 5000;

  private TlsReport() {}

  /** Returns how the server differs from the files, or nothing. */
  static Optional<String> lag(HostAndPort metrics, Result files) {
    try {
      URLConnection connection =
          URI.create("http://" + metrics + "/metrics").toURL().openConnection(Proxy.NO_PROXY);
      connection.setConnectTimeout(TIMEOUT_MILLIS);
      connection.setReadTimeout(TIMEOUT_MILLIS);
      try (InputStream in = connection.getInputStream()) {
        return lag(new String(in.readAllBytes(), StandardCharsets.UTF_8), files);
      }
    } catch (IOException e) {
      return Optional.of("its metrics can't be read: " + e.getMessage());
    }
  }

  static Optional<String> lag(String metrics, Result files) {
    if (value(metrics, "kurve_tls_mode{mode=\"" + files.mode().word() + "\"") != 1) {
      return Optional.of("it is not in the mode " + files.mode().word());
    }
    long expiry = (long) value(metrics, "kurve_tls_certificate_expiry_timestamp_seconds");
    return expiry < files.expiry().getEpochSecond()
        ? Optional.of("it still has its old certificate")
        : Optional.empty();
  }

  private static double value(String metrics, String series) {
    return metrics
        .lines()
        .filter(line -> line.startsWith(series))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
        .sum();
  }
}

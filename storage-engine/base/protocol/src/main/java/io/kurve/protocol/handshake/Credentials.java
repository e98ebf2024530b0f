package io.kurve.protocol.handshake;

import io.kurve.protocol.tls.TlsCredentials;
import java.util.Optional;

/** What a process authenticates with: the cluster key, a certificate, or both. */
public record Credentials(Optional<ClusterKey> key, Optional<TlsCredentials> tls) {
  public Credentials {
    if (key.isEmpty() && tls.isEmpty()) {
      throw new IllegalArgumentException("credentials need the cluster key or a certificate");
    }
  }

  public static Credentials of(ClusterKey key) {
    return new Credentials(Optional.of(key), Optional.empty());
  }

  public static Credentials of(TlsCredentials tls) {
    return new Credentials(Optional.empty(), Optional.of(tls));
  }
}

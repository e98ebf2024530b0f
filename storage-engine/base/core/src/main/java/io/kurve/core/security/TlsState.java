package io.kurve.core.security;

import java.time.Instant;
import java.util.List;

/**
 * The TLS files that a process uses at one moment. A fingerprint is the SHA-256 of a certificate's
 * DER encoding, as 64 lower-case hex digits.
 *
 * @param authorities the fingerprints of the trusted CAs, sorted
 * @param issuer the fingerprint of the CA that signed the process's own certificate
 * @param expiry when the process's own certificate expires
 */
public record TlsState(TlsMode mode, List<String> authorities, String issuer, Instant expiry) {
  public TlsState {
    authorities = authorities.stream().sorted().toList();
  }
}

package io.kurve.playground;

import io.kurve.core.security.TlsMode;

/** The values of {@code playground up --tls}. */
public enum TlsSetting {
  /** Servers that have used TLS keep their certificates, but nobody dials TLS. */
  OFF(TlsMode.ACCEPT),
  OPTIONAL(TlsMode.OPTIONAL),
  REQUIRED(TlsMode.REQUIRED);

  private final TlsMode mode;

  TlsSetting(TlsMode mode) {
    this.mode = mode;
  }

  TlsMode mode() {
    return mode;
  }
}

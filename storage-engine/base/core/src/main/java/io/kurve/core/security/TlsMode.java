package io.kurve.core.security;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** The steps from plain connections to TLS, in order. */
public enum TlsMode {
  /** Servers accept both transports, and every process dials without TLS. */
  ACCEPT,
  /** Every process dials TLS, and servers still accept any plain caller with the cluster key. */
  DIAL,
  /** Servers accept plain clients with the cluster key, but no plain servers. */
  OPTIONAL,
  /** Servers accept only TLS. */
  REQUIRED;

  /** Returns the constant whose {@link #word} is the given text. */
  public static Optional<TlsMode> parse(String word) {
    return Arrays.stream(values()).filter(value -> value.word().equals(word)).findFirst();
  }

  /** The spelling in the file {@link TlsFiles#MODE}. */
  public String word() {
    return name().toLowerCase(Locale.ROOT);
  }
}

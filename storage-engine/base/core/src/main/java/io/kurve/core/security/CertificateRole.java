package io.kurve.core.security;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** The role in a certificate's URI, {@code spiffe://CLUSTER-ID/ROLE}. */
public enum CertificateRole {
  ADMIN,
  MDS,
  CHUNKSERVER,
  METASERVER,
  NODE,
  CLIENT,
  DISK_AGENT;

  /** Returns the constant whose {@link #word} is the given text. */
  public static Optional<CertificateRole> parse(String word) {
    return Arrays.stream(values()).filter(value -> value.word().equals(word)).findFirst();
  }

  /** The spelling in certificates and in the names of folders and Secrets. */
  public String word() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}

package io.kurve.operator.api;

/** How far a cluster is on the way from plain connections to TLS. Adjacent steps work together. */
public enum TlsStep {
  /** No pod has a certificate. */
  Disabled,
  /** Servers accept both transports, and every process dials without TLS. */
  Accepting,
  /** Every process dials TLS. */
  Dialing,
  /** Plain servers are refused, and only the servers' pods have the cluster key. */
  Optional,
  /** Plain clients are refused too. */
  Required;

  public boolean isAtLeast(TlsStep other) {
    return compareTo(other) >= 0;
  }
}

package io.kurve.protocol.convert;

import io.kurve.core.security.TlsMode;
import io.kurve.core.security.TlsState;
import io.kurve.protocol.v1.TlsReport;
import java.time.Instant;
import java.util.Optional;

/** A process's TLS state on the wire. */
public final class TlsMessages {
  private TlsMessages() {}

  public static TlsReport report(TlsState state) {
    return TlsReport.newBuilder()
        .setMode(state.mode().word())
        .addAllAuthorities(state.authorities())
        .setIssuer(state.issuer())
        .setExpiryEpochMillis(state.expiry().toEpochMilli())
        .build();
  }

  /** Empty for an absent report, and for a mode that this release does not know. */
  public static Optional<TlsState> state(TlsReport report) {
    return TlsMode.parse(report.getMode())
        .map(mode ->
            new TlsState(
                mode,
                report.getAuthoritiesList(),
                report.getIssuer(),
                Instant.ofEpochMilli(report.getExpiryEpochMillis())));
  }
}

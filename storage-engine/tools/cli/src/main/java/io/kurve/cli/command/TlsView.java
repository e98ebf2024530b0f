package io.kurve.cli.command;

import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.security.TlsMode;
import io.kurve.core.security.TlsState;
import io.kurve.core.security.TlsStatus;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The state of TLS as {@code cluster status} shows it.
 *
 * @param modes the distinct ones of the servers
 */
record TlsView(
    List<String> modes,
    boolean clusterKeyGivesAccess,
    List<ServerView> servers,
    List<String> plainClients) {
  private static final String OFF = "off";

  record ServerView(
      String role,
      String name,
      String mode,
      List<String> authorities,
      Optional<String> issuer,
      Optional<String> expiry,
      boolean overdue) {}

  static TlsView of(TlsStatus status, Instant now) {
    List<ServerView> servers = status.servers().stream().map(server -> view(server, now)).toList();
    List<String> modes =
        servers.isEmpty()
            ? List.of(OFF)
            : servers.stream().map(ServerView::mode).distinct().sorted().toList();
    return new TlsView(
        modes, !modes.equals(List.of(TlsMode.REQUIRED.word())), servers, status.plainClients());
  }

  private static ServerView view(TlsStatus.Server server, Instant now) {
    Optional<TlsState> state = server.state();
    return new ServerView(
        server.role(),
        server.name(),
        state.map(known -> known.mode().word()).orElse(OFF),
        state.map(TlsState::authorities).orElse(List.of()),
        state.map(TlsState::issuer),
        state.map(known -> known.expiry().toString()),
        state.filter(known -> TlsStatus.isOverdue(known, now)).isPresent());
  }

  String summary() {
    return String.join(", ", modes)
        + (clusterKeyGivesAccess
            ? " (until TLS is required, the cluster key gives full access)"
            : "");
  }

  /** Not reasons: all volumes work, and a rolling restart waits for a healthy cluster. */
  List<Reason> notices() {
    List<Reason> notices = new ArrayList<>();
    List<ServerView> overdue = servers.stream().filter(ServerView::overdue).toList();
    if (!overdue.isEmpty()) {
      String first =
          overdue.stream()
              .flatMap(server -> server.expiry().stream())
              .sorted()
              .findFirst()
              .orElseThrow();
      notices.add(
          new Reason(
              "CERTIFICATE_OVERDUE",
              ClusterVersions.abbreviate(
                  overdue.stream().map(server -> server.role() + " " + server.name()).toList()),
              "certificates have not been renewed; the first is valid until "
                  + first
                  + ", and I/O stops without it",
              "on Kubernetes, check the operator and the expiry of the CA, whose cert-manager Certificate needs a renewBefore of at least 720h (docs/operate/tls.md); otherwise renew them with `kurve cluster make-certificates`"));
    }
    if (!plainClients.isEmpty()) {
      notices.add(
          new Reason(
              "PLAIN_CLIENTS",
              ClusterVersions.abbreviate(plainClients),
              "these hosts use volumes and are not known to use TLS",
              "before you require TLS, upgrade them and give them a TLS folder"));
    }
    return notices;
  }
}

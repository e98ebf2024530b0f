package io.kurve.core.security;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * How far a cluster has come with TLS. Servers that are down are left out.
 *
 * @param servers sorted by role and name
 * @param plainClients the hosts that hold attachments or mounts and are not known to use TLS,
 *     sorted; empty while no MDS has a TLS folder
 */
public record TlsStatus(List<Server> servers, List<String> plainClients) {
  /** Shorter than the 30 days that cert-manager leaves when it renews a CA by default. */
  public static final Duration OVERDUE_BEFORE_EXPIRY = Duration.ofDays(21);

  public static final TlsStatus OFF = new TlsStatus(List.of(), List.of());

  /** The role of an MDS in {@link Server}. */
  public static final String MDS = "mds";

  /**
   * @param role the command that starts the server, such as {@code volume-host}
   * @param name the address of an MDS or metaserver, a chunkserver's {@code SERVER/DISK}, or a
   *     volume host's name
   * @param state empty if the server has no TLS folder, or has not reported yet
   */
  public record Server(String role, String name, Optional<TlsState> state) {}

  public TlsStatus {
    servers = List.copyOf(servers);
    plainClients = List.copyOf(plainClients);
  }

  /** Whether the certificate should have been renewed by now. */
  public static boolean isOverdue(TlsState state, Instant now) {
    return now.plus(OVERDUE_BEFORE_EXPIRY).isAfter(state.expiry());
  }
}

package io.kurve.metastore.etcd;

import io.kurve.core.metadata.HostAndPort;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The addresses of an etcd cluster, and the credentials for it.
 *
 * @param members any member can serve; the next is used when one does not respond
 * @param namespace the prefix of every key, so that several clusters can share one etcd
 * @param callTimeout the deadline of each call
 * @param historyRevisions how many revisions back a scan or watch may start; writers compact the
 *     history when it is twice as long
 */
public record EtcdAccess(
    List<HostAndPort> members,
    String namespace,
    Duration callTimeout,
    int historyRevisions,
    Optional<Tls> tls,
    Optional<Login> login) {
  public EtcdAccess {
    members = List.copyOf(members);
    if (members.isEmpty()) {
      throw new IllegalArgumentException("at least one etcd member is required");
    }
    if (namespace.isEmpty()) {
      throw new IllegalArgumentException(
          "the namespace must not be empty, because etcd has no empty key");
    }
    if (historyRevisions < 1) {
      throw new IllegalArgumentException(
          "the history must be at least 1 revision, not " + historyRevisions);
    }
  }

  /**
   * PEM files.
   *
   * @param trusted the CA certificates that the members' certificates are checked against
   * @param own the client certificate and its key (PKCS 8), if etcd requires one
   */
  public record Tls(Path trusted, Optional<Own> own) {}

  public record Own(Path certificate, Path key) {}

  public record Login(String user, String password) {
    @Override
    public String toString() {
      return "user " + user;
    }
  }
}

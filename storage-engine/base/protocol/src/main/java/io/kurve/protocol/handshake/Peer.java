package io.kurve.protocol.handshake;

import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreGeneration;
import io.kurve.core.security.CertificateRole;
import java.util.Optional;

/**
 * Who is at the other end of a connection, as it proved with the cluster's key or a certificate.
 *
 * @param replica of a registered chunkserver
 * @param certificate the role in its verified certificate; empty without TLS
 */
public record Peer(
    Role role,
    Optional<ReplicaId> replica,
    Optional<StoreGeneration> generation,
    String address,
    Optional<CertificateRole> certificate) {
  public boolean isTls() {
    return certificate.isPresent();
  }

  @Override
  public String toString() {
    return replica.map(r -> role + " " + r).orElse(role.toString()) + " at " + address;
  }
}

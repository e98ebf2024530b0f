package io.kurve.protocol.control;

import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.TlsMode;
import io.kurve.pki.CertificateAuthority;
import io.kurve.pki.Issued;
import io.kurve.protocol.handshake.Credentials;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import io.kurve.protocol.tls.TlsCredentials;
import io.kurve.protocol.tls.TlsMaterial;
import java.time.Instant;
import java.util.Optional;

/** Adds a CA, and identities that have the cluster key and a certificate. */
abstract class RolesFixture extends ControlFixture {
  private final CertificateAuthority authority = CertificateAuthority.create("test", Instant.now());

  Identity certified(CertificateRole certificate, TlsMode mode) {
    Issued issued = authority.issue(Samples.CLUSTER, certificate, Instant.now());
    TlsMaterial material =
        new TlsMaterial(authority.certificatePem(), issued.certificatePem(), issued.keyPem(), mode);
    Role role =
        switch (certificate) {
          case ADMIN -> Role.CLI;
          case MDS -> Role.MDS;
          case CHUNKSERVER -> Role.CHUNKSERVER;
          case METASERVER, CLIENT -> Role.CLIENT;
          case NODE -> Role.VOLUME_HOST;
          case DISK_AGENT -> Role.DISK_AGENT;
        };
    return Identity.of(
        Samples.CLUSTER,
        new Credentials(
            Optional.of(key), Optional.of(TlsCredentials.of(Samples.CLUSTER, material))),
        role);
  }
}

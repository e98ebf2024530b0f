package io.kurve.operator.etcd;

import io.kurve.pki.CertificateAuthority;
import io.kurve.pki.Issued;
import java.time.Instant;
import java.util.List;
import java.util.function.Predicate;

/**
 * Decides the certificates of an etcd's members and clients (rule S6, ADR 183). A new CA takes
 * three steps, and the pods restart one by one after each:
 *
 * <pre>
 *   old ─> trust both CAs ─> present the new CA's certificates ─> trust only the new CA
 * </pre>
 *
 * Neighbouring steps accept each other, so etcd keeps its quorum. The step follows from the
 * certificates themselves, so it does not matter which of the two Secrets was written last.
 */
record EtcdCertificates(EtcdCredentials member, EtcdCredentials client) {

  /**
   * The current CA, and what it needs to issue certificates.
   *
   * @param hosts of the members
   */
  record Issuer(CertificateAuthority authority, List<String> hosts, Instant now) {
    EtcdCertificates first() {
      return new EtcdCertificates(
          new EtcdCredentials(forMembers(), authority.certificatePem()),
          new EtcdCredentials(forClients(), authority.certificatePem()));
    }

    private Issued forMembers() {
      return authority.issue("etcd member", hosts, now);
    }

    private Issued forClients() {
      return authority.issue("etcd client", List.of(), now);
    }
  }

  /** Earlier releases gave members and clients one self-signed certificate. */
  static EtcdCertificates shared(Issued certificate) {
    EtcdCredentials both = new EtcdCredentials(certificate, certificate.certificatePem());
    return new EtcdCertificates(both, both);
  }

  /**
   * @param mayAdvance all pods run with these certificates, and nothing needs the old CA
   */
  EtcdCertificates next(Issuer issuer, boolean mayAdvance) {
    CertificateAuthority authority = issuer.authority();
    if (!both(one -> one.trusts(authority))) {
      return new EtcdCertificates(member.alsoTrusting(authority), client.alsoTrusting(authority));
    }
    if (!areSignedBy(authority)) {
      // No pod gets ready with an expired certificate, so there is nothing to wait for.
      boolean expired = !both(one -> one.own().facts().isValidAt(issuer.now()));
      return mayAdvance || expired ? renewed(issuer) : this;
    }
    return (mayAdvance ? trustingOnly(authority) : this).renewed(issuer);
  }

  boolean areSignedBy(CertificateAuthority authority) {
    return both(one -> authority.signed(one.own().certificatePem()));
  }

  private EtcdCertificates trustingOnly(CertificateAuthority authority) {
    return new EtcdCertificates(
        new EtcdCredentials(member.own(), authority.certificatePem()),
        new EtcdCredentials(client.own(), authority.certificatePem()));
  }

  private EtcdCertificates renewed(Issuer issuer) {
    return new EtcdCertificates(
        issuer.authority().shouldReplace(member.own(), issuer.now())
            ? new EtcdCredentials(issuer.forMembers(), member.trusted())
            : member,
        issuer.authority().shouldReplace(client.own(), issuer.now())
            ? new EtcdCredentials(issuer.forClients(), client.trusted())
            : client);
  }

  private boolean both(Predicate<EtcdCredentials> test) {
    return test.test(member) && test.test(client);
  }
}

package io.kurve.operator.tls;

import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.TlsFiles;
import io.kurve.pki.CertificateAuthority;
import io.kurve.pki.CertificateFacts;
import io.kurve.pki.Issued;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/**
 * The content of a role's Secret. It depends on the plan and the clock but not on the MDS, so a
 * cluster whose certificates have expired gets new ones.
 */
final class RoleFiles {
  private RoleFiles() {}

  /** Keeps the certificate of the present files, unless it has to be replaced. */
  static Map<String, String> of(
      TlsPlan plan,
      CertificateAuthority signer,
      ClusterId cluster,
      CertificateRole role,
      Map<String, String> present,
      Instant now) {
    Issued own =
        new Issued(
            present.getOrDefault(TlsFiles.CERTIFICATE, ""), present.getOrDefault(TlsFiles.KEY, ""));
    // Until all processes trust the signer, only a certificate that is useless anyway is replaced.
    boolean replace =
        plan.rotation() == TlsPlan.Rotation.TRUSTING
            ? own.keyPem().isEmpty() || facts(present).filter(one -> one.isValidAt(now)).isEmpty()
            : signer.shouldReplace(own, now);
    Issued issued = replace ? signer.issue(cluster, role, now) : own;
    return Map.of(
        TlsFiles.AUTHORITIES, String.join("", plan.trusted()),
        TlsFiles.CERTIFICATE, issued.certificatePem(),
        TlsFiles.KEY, issued.keyPem(),
        TlsFiles.MODE, TlsPlan.modeOf(plan.step()).orElseThrow().word());
  }

  /** Empty if the certificate is missing or damaged. */
  static Optional<CertificateFacts> facts(Map<String, String> files) {
    try {
      return Optional.of(CertificateFacts.of(files.getOrDefault(TlsFiles.CERTIFICATE, "")));
    } catch (KurveException _) {
      return Optional.empty();
    }
  }
}

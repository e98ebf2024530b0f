package io.kurve.protocol.handshake;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.option.CommandLine;
import io.kurve.core.option.Option;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.TlsMode;
import io.kurve.protocol.tls.TlsCredentials;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Where a process's {@link Credentials} are stored.
 *
 * @param key the file with the cluster key
 * @param tls the TLS folder of the process's role
 */
public record CredentialFiles(Optional<Path> key, Optional<Path> tls) {
  private static final Logger log = LoggerFactory.getLogger(CredentialFiles.class);

  public static final Option<Path> TLS_DIR =
      Option.path(
              "--tls-dir",
              "DIR",
              "the folder with this role's ca.crt, tls.crt, tls.key and mode; reloaded when it changes")
          .notBlank();
  public static final Option<Path> KEY_FILE =
      Option.path("--key-file", "FILE", "the file with the cluster's key")
          .notBlank()
          .requiredWithout(TLS_DIR);

  /** The servers that plain callers reach for as long as TLS is not required. */
  private static final Set<CertificateRole> SERVING_PLAIN_CALLERS =
      Set.of(CertificateRole.MDS, CertificateRole.CHUNKSERVER, CertificateRole.METASERVER);

  public static CredentialFiles of(CommandLine line) {
    return new CredentialFiles(line.find(KEY_FILE), line.find(TLS_DIR));
  }

  /**
   * @throws KurveException as {@link ClusterKey#load} and {@link TlsCredentials#watch}
   */
  public Credentials load(ClusterId cluster) {
    return new Credentials(
        key.map(ClusterKey::load), tls.map(folder -> TlsCredentials.watch(cluster, folder)));
  }

  /** As {@link #load}, and checks that the files suit a server of the given role. */
  public Credentials loadForServer(ClusterId cluster, CertificateRole role) {
    Credentials credentials = load(cluster);
    credentials.tls().ifPresent(loaded -> check(loaded, role));
    return credentials;
  }

  private void check(TlsCredentials loaded, CertificateRole role) {
    Path folder = tls.orElseThrow();
    if (loaded.role() != role) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "the certificate in " + folder + " has the role " + loaded.role().word(),
          "give --tls-dir the folder of the role " + role.word());
    }
    if (key.isEmpty()
        && loaded.mode() != TlsMode.REQUIRED
        && SERVING_PLAIN_CALLERS.contains(role)) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "the TLS mode in %s is %s, which needs the cluster's key for plain callers"
              .formatted(folder, loaded.mode().word()),
          "add --key-file, or set the mode to required");
    }
    log.info("using {}", loaded);
  }
}

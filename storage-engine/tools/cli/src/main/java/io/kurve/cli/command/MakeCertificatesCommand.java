package io.kurve.cli.command;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.TlsMode;
import io.kurve.pki.CertificateAuthority;
import io.kurve.pki.CertificateFolder;
import io.kurve.pki.CertificateFolder.Change;
import io.kurve.pki.CertificateFolder.Result;
import io.kurve.pki.CertificateFolder.Step;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kurve cluster make-certificates}. */
@Command(
    name = "make-certificates",
    description = {
      "Creates or updates a CA and a folder for each role, which the role's processes get as"
          + " --tls-dir. For clusters without Kubernetes.",
      "Each run renews the certificates that are due. Copy the roles' folders to the machines"
          + " afterwards: running processes reload them. Keep FOLDER/authority secret."
    },
    mixinStandardHelpOptions = true)
public final class MakeCertificatesCommand implements Callable<Integer> {
  private static final int MAX_PEM_BYTES = 1 << 20;

  private final Session session;

  @Parameters(paramLabel = "FOLDER", description = "holds the CA and the roles' folders")
  Path folder = Path.of("");

  @Option(
      names = "--cluster-id",
      paramLabel = "ID",
      description = "the cluster's id; needed for the first run")
  @Nullable String cluster;

  @Option(
      names = "--mode",
      paramLabel = "MODE",
      description = "accept, dial, optional or required (default: as before; at first, required)")
  @Nullable TlsMode mode;

  @Option(names = "--renew", description = "also renew the certificates that are not due")
  boolean renew;

  @Option(
      names = "--replace-ca",
      paramLabel = "STEP",
      description = "take a step of replacing the CA: trust, then reissue, then drop")
  @Nullable Step step;

  @Option(
      names = "--ca-cert",
      paramLabel = "FILE",
      description = "your own CA's certificate, for the first run or --replace-ca trust")
  @Nullable Path authorityCertificate;

  @Option(
      names = "--ca-key",
      paramLabel = "FILE",
      description = "that CA's unencrypted EC or RSA key, which is copied into FOLDER/authority")
  @Nullable Path authorityKey;

  @Mixin final OutputOption output = new OutputOption();

  public MakeCertificatesCommand(Session session) {
    this.session = session;
  }

  record CertificatesView(
      String folder,
      String cluster,
      String mode,
      String caFingerprint,
      String caExpires,
      List<String> issued,
      String expires,
      Optional<String> nextStep) {}

  @Override
  public Integer call() throws IOException {
    if (Files.exists(folder) && !Files.isDirectory(folder)) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          folder + " is not a folder",
          "name a folder; a missing folder is created");
    }
    Change change =
        new Change(
            Optional.ofNullable(cluster).map(StoreCommand::clusterId),
            Optional.ofNullable(mode),
            authority(),
            Optional.ofNullable(step),
            renew);
    Result result = new CertificateFolder(folder).update(change, Instant.now());
    CertificatesView view =
        new CertificatesView(
            folder.toString(),
            result.cluster().toString(),
            result.mode().word(),
            result.authority().fingerprint(),
            result.authority().expiry().toString(),
            result.issued().stream().map(CertificateRole::word).toList(),
            result.expiry().toString(),
            result.nextStep().map(Step::word));
    session.print(output, view, () -> text(view));
    return 0;
  }

  private Optional<CertificateAuthority> authority() throws IOException {
    if (authorityCertificate == null && authorityKey == null) {
      return Optional.empty();
    }
    if (authorityCertificate == null || authorityKey == null) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "only one of --ca-cert and --ca-key is given",
          "give both, or omit both for a CA that Kurve creates");
    }
    String certificate = read(authorityCertificate);
    String key = read(authorityKey);
    try {
      return Optional.of(CertificateAuthority.parse(certificate, key));
    } catch (KurveException e) {
      throw new KurveException(
          e.code(), authorityCertificate + " and " + authorityKey + ": " + e.text(), e.cure(), e);
    }
  }

  private static String read(Path file) throws IOException {
    if (!Files.exists(file) || Files.isDirectory(file)) {
      throw new KurveException(ErrorCode.NOT_FOUND, "there is no file " + file, "name a PEM file");
    }
    try (InputStream in = Files.newInputStream(file)) {
      return new String(in.readNBytes(MAX_PEM_BYTES), StandardCharsets.ISO_8859_1);
    }
  }

  private static String text(CertificatesView view) {
    return """
    CA: %s, until %s
    mode: %s
    new certificates: %s
    the certificates last until %s
    Copy each role's folder in %s to the machines that run the role.%s\
    """
        .formatted(
            view.caFingerprint(),
            view.caExpires(),
            view.mode(),
            view.issued().isEmpty() ? "none" : String.join(", ", view.issued()),
            view.expires(),
            view.folder(),
            view.nextStep()
                .map(next ->
                    "\nWhen every machine has them, continue with --replace-ca " + next + ".")
                .orElse(""));
  }
}

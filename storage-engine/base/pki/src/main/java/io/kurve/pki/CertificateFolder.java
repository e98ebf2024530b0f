package io.kurve.pki;

import io.kurve.core.disk.OwnersFile;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.TlsMode;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The CA of a cluster without Kubernetes, and the folders of its roles.
 *
 * <pre>
 *   authority/cluster-id     the cluster that the certificates name
 *   authority/mode           the mode of every role
 *   authority/current.pem    the certificate and key of the CA that signs
 *   authority/next.pem       the same of its successor, from TRUST until REISSUE
 *   authority/previous.crt   the certificate of its predecessor, from REISSUE until DROP
 *   ROLE/                    a {@link RoleFolder} for each role
 * </pre>
 *
 * An update changes {@code authority/} first, and then derives the roles' folders from it. An
 * interrupted update can therefore be repeated.
 */
public final class CertificateFolder {
  /** The steps that replace the CA. Every process must have one step's files before the next. */
  public enum Step {
    /** Every role trusts the old and the new CA. */
    TRUST,
    /** The new CA signs every certificate. */
    REISSUE,
    /** No role trusts the old CA. */
    DROP;

    /** The spelling on the command line. */
    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * What an update changes, besides the certificates that are due.
   *
   * @param cluster needed for a new folder
   * @param mode empty: as before, or REQUIRED for a new folder
   * @param authority the administrator's CA, for a new folder or the step TRUST
   * @param renewAll also renews the certificates that are not due
   */
  public record Change(
      Optional<ClusterId> cluster,
      Optional<TlsMode> mode,
      Optional<CertificateAuthority> authority,
      Optional<Step> step,
      boolean renewAll) {}

  /**
   * The folder after an update.
   *
   * @param issued the roles that got a new certificate
   * @param expiry of the first certificate that expires
   * @param nextStep present while the CA is being replaced
   */
  public record Result(
      ClusterId cluster,
      TlsMode mode,
      CertificateFacts authority,
      List<CertificateRole> issued,
      Instant expiry,
      Optional<Step> nextStep) {}

  private static final String AUTHORITY_NAME = "Kurve CA";
  private static final String RESTORE = "restore the folder `authority` from its backup";

  private final Path directory;
  private final Path state;
  private final Path clusterFile;
  private final Path modeFile;
  private final Path currentFile;
  private final Path nextFile;
  private final Path previousFile;

  public CertificateFolder(Path directory) {
    this.directory = directory;
    this.state = directory.resolve("authority");
    this.clusterFile = state.resolve("cluster-id");
    this.modeFile = state.resolve("mode");
    this.currentFile = state.resolve("current.pem");
    this.nextFile = state.resolve("next.pem");
    this.previousFile = state.resolve("previous.crt");
  }

  /** The folder to pass as {@code --tls-dir}. */
  public Path of(CertificateRole role) {
    return directory.resolve(role.word());
  }

  /** Empty until the folder has a CA. */
  public Optional<TlsMode> mode() throws IOException {
    if (!Files.exists(currentFile)) {
      return Optional.empty();
    }
    return Optional.of(
        PrivateFiles.read(modeFile)
            .flatMap(text -> TlsMode.parse(text.strip()))
            .orElseThrow(() -> damaged(modeFile)));
  }

  /** Creates or updates the folder. A refused change changes nothing. */
  public Result update(Change change, Instant now) throws IOException {
    change.authority().ifPresent(authority -> authority.requireValid(now));
    if (!Files.exists(currentFile)) {
      requireNew(change);
    }
    PrivateFiles.createFolder(state);
    try (FileChannel lock =
        OwnersFile.open(
            state.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      if (lock.tryLock() == null) {
        throw new KurveException(
            ErrorCode.IN_USE, "another command is changing " + directory, "wait, and try again");
      }
      if (!Files.exists(currentFile)) {
        create(change, now);
      }
      ClusterId cluster = cluster(change);
      TlsMode mode = nextMode(change);
      checkAuthority(change, now);
      if (change.step().isPresent()) {
        take(change.step().get(), change.authority(), now);
      }
      PrivateFiles.write(modeFile, mode.word() + "\n");
      return writeRoles(cluster, mode, change.renewAll(), now);
    }
  }

  /** A lost CA must not be replaced silently: running processes would refuse the new one. */
  private void requireNew(Change change) {
    if (Arrays.stream(CertificateRole.values()).map(this::of).anyMatch(Files::exists)) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          directory + " has folders of roles, but its CA, " + currentFile + ", is missing",
          RESTORE + ", or start with an empty folder and restart every process");
    }
    if (change.cluster().isEmpty() || change.step().isPresent()) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          directory + " has no CA",
          "name the folder with the cluster's CA, or create one with --cluster-id and without"
              + " --replace-ca");
    }
  }

  private void create(Change change, Instant now) throws IOException {
    PrivateFiles.write(clusterFile, change.cluster().orElseThrow() + "\n");
    PrivateFiles.write(modeFile, change.mode().orElse(TlsMode.REQUIRED).word() + "\n");
    write(currentFile, change.authority(), now);
  }

  private ClusterId cluster(Change change) throws IOException {
    ClusterId cluster;
    try {
      cluster = ClusterId.parse(PrivateFiles.read(clusterFile).orElse("").strip());
    } catch (IllegalArgumentException _) {
      throw damaged(clusterFile);
    }
    if (!change.cluster().orElse(cluster).equals(cluster)) {
      throw new KurveException(
          ErrorCode.ALREADY_EXISTS,
          directory + " has the certificates of cluster " + cluster,
          "use a separate folder for each cluster");
    }
    return cluster;
  }

  /** Processes get their files at different times, and only DIAL works with every other mode. */
  private TlsMode nextMode(Change change) throws IOException {
    TlsMode before = mode().orElseThrow();
    TlsMode after = change.mode().orElse(before);
    if ((before == TlsMode.ACCEPT || after == TlsMode.ACCEPT)
        && Math.abs(before.compareTo(after)) > 1) {
      throw new KurveException(
          ErrorCode.REFUSED,
          "going from mode %s straight to %s would disconnect running servers"
              .formatted(before.word(), after.word()),
          "use --mode dial first, and copy the folders to every machine");
    }
    return after;
  }

  private void checkAuthority(Change change, Instant now) throws IOException {
    CertificateAuthority current = read(currentFile);
    if (change.step().isEmpty()) {
      current.requireValid(now);
    }
    Optional<CertificateAuthority> next = next();
    Optional<CertificateFacts> given = change.authority().map(CertificateAuthority::facts);
    boolean isCurrent = given.equals(Optional.of(current.facts()));
    if (next.isEmpty() && change.step().equals(Optional.of(Step.TRUST))) {
      if (isCurrent) {
        throw new KurveException(
            ErrorCode.INVALID_ARGUMENT,
            "the " + current + " already signs the certificates in " + directory,
            "name the new CA's files");
      }
    } else if (given.isPresent()
        && !isCurrent
        && !given.equals(next.map(CertificateAuthority::facts))) {
      throw new KurveException(
          ErrorCode.ALREADY_EXISTS,
          directory + " already has the " + next.orElse(current),
          next.isEmpty()
              ? "to replace the CA, add --replace-ca trust"
              : "finish the replacement with --replace-ca reissue and --replace-ca drop");
    }
  }

  private void take(Step step, Optional<CertificateAuthority> given, Instant now)
      throws IOException {
    Step due = nextStep().orElse(Step.TRUST);
    if (step != due) {
      if (following(step) == due) {
        return; // The last step is repeated, perhaps after an interruption.
      }
      throw new KurveException(
          ErrorCode.REFUSED,
          "the step %s is out of order for the CA in %s".formatted(step.word(), directory),
          "the next step is --replace-ca " + due.word());
    }
    switch (step) {
      case TRUST -> write(nextFile, given, now);
      case REISSUE -> {
        read(nextFile).requireValid(now);
        PrivateFiles.write(previousFile, read(currentFile).certificatePem());
        Files.move(nextFile, currentFile, StandardCopyOption.ATOMIC_MOVE);
      }
      case DROP -> Files.delete(previousFile);
    }
    PrivateFiles.sync(state);
  }

  private static Step following(Step step) {
    return switch (step) {
      case TRUST -> Step.REISSUE;
      case REISSUE -> Step.DROP;
      case DROP -> Step.TRUST;
    };
  }

  private Optional<Step> nextStep() {
    if (Files.exists(nextFile)) {
      return Optional.of(Step.REISSUE);
    }
    return Files.exists(previousFile) ? Optional.of(Step.DROP) : Optional.empty();
  }

  private Result writeRoles(ClusterId cluster, TlsMode mode, boolean renewAll, Instant now)
      throws IOException {
    CertificateAuthority current = read(currentFile);
    Optional<CertificateAuthority> next = next();
    // Nothing trusts an expired CA, so its successor may sign at once.
    CertificateAuthority signer = current.facts().isValidAt(now) ? current : next.orElse(current);
    String trusted =
        String.join(
            "",
            Stream.of(
                    PrivateFiles.read(previousFile),
                    Optional.of(current.certificatePem()),
                    next.map(CertificateAuthority::certificatePem))
                .flatMap(Optional::stream)
                .distinct()
                .toList());
    List<CertificateRole> issued = new ArrayList<>();
    List<Instant> expiries = new ArrayList<>();
    for (CertificateRole role : CertificateRole.values()) {
      RoleFolder folder = new RoleFolder(of(role));
      Issued certificate = folder.read();
      if (renewAll || signer.shouldReplace(certificate, now)) {
        certificate = signer.issue(cluster, role, now);
        issued.add(role);
      }
      folder.write(trusted, certificate, mode);
      expiries.add(certificate.facts().expiry());
    }
    Instant expiry = expiries.stream().min(Comparator.naturalOrder()).orElseThrow();
    return new Result(cluster, mode, signer.facts(), List.copyOf(issued), expiry, nextStep());
  }

  private Optional<CertificateAuthority> next() throws IOException {
    return Files.exists(nextFile) ? Optional.of(read(nextFile)) : Optional.empty();
  }

  private static CertificateAuthority read(Path file) throws IOException {
    String text = PrivateFiles.read(file).orElse("");
    try {
      return CertificateAuthority.parse(text, text);
    } catch (KurveException e) {
      throw new KurveException(ErrorCode.BAD_STORE, file + ": " + e.text(), RESTORE, e);
    }
  }

  /** One file for both, so that a crash leaves no certificate without its key. */
  private static void write(Path file, Optional<CertificateAuthority> given, Instant now)
      throws IOException {
    CertificateAuthority authority =
        given.orElseGet(() -> CertificateAuthority.create(AUTHORITY_NAME, now));
    PrivateFiles.write(file, authority.certificatePem() + authority.keyPem());
  }

  private static KurveException damaged(Path file) {
    return new KurveException(ErrorCode.BAD_STORE, file + " is missing or damaged", RESTORE);
  }
}

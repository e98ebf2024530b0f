package io.kurve.playground;

import io.kurve.admin.ClusterFile;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.MasterKeyFolder;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.security.TlsMode;
import io.kurve.pki.CertificateFolder;
import io.kurve.pki.CertificateFolder.Change;
import io.kurve.pki.CertificateFolder.Result;
import io.kurve.pki.CertificateFolder.Step;
import io.kurve.protocol.handshake.CredentialFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.Optional;

/**
 * A playground's certificates, mode and master key. {@code kurve.yaml} names a certificate only
 * while TLS is required, because earlier releases refuse a file with that key.
 */
final class PlaygroundCertificates {
  private static final MasterKeyName MASTER_KEY = new MasterKeyName("default");

  private final Layout layout;
  private final ClusterId cluster;
  private final CertificateFolder folder;

  PlaygroundCertificates(Layout layout, ClusterId cluster) {
    this.layout = layout;
    this.cluster = cluster;
    this.folder = new CertificateFolder(layout.tls());
  }

  /**
   * Creates or renews the certificates before servers start. Returns nothing for a playground that
   * has never had TLS and does not get it now.
   */
  Optional<Result> prepare(Optional<TlsSetting> wanted, Instant now) throws IOException {
    Optional<TlsMode> mode = folder.mode();
    if (mode.isPresent()) {
      return Optional.of(setMode(mode.get(), now));
    }
    if (ClusterFile.read(layout.clusterFile()).credentials().tls().isPresent()) {
      // The certificates were removed. That must not turn TLS off.
      return Optional.of(setMode(TlsMode.REQUIRED, now));
    }
    if (wanted.isEmpty()
        && PlaygroundRecovery.isPending(layout)
        && Files.exists(layout.masterKeys())) {
      // Encrypted volumes open only while TLS is required.
      return Optional.of(setMode(TlsMode.REQUIRED, now));
    }
    TlsSetting setting = wanted.orElse(TlsSetting.OFF);
    if (setting == TlsSetting.OFF && !Files.exists(layout.tls())) {
      return Optional.empty();
    }
    // Only now: a second key under the name of a lost one would hide the loss.
    MasterKeyFolder keys = new MasterKeyFolder(layout.masterKeys());
    if (!PlaygroundRecovery.isPending(layout) && !keys.list().containsKey(MASTER_KEY)) {
      keys.create(MASTER_KEY);
    }
    boolean hasServed = Files.exists(layout.bootstrappedFile());
    return Optional.of(setMode(hasServed ? TlsMode.ACCEPT : setting.mode(), now));
  }

  /** Also renews what is due, and replaces an expired CA. */
  Result setMode(TlsMode mode, Instant now) throws IOException {
    Result result;
    try {
      result = update(mode, Optional.empty(), now);
    } catch (KurveException e) {
      if (e.code() != ErrorCode.REFUSED) {
        throw e;
      }
      update(mode, Optional.of(Step.TRUST), now);
      update(mode, Optional.of(Step.REISSUE), now);
      result = update(mode, Optional.of(Step.DROP), now);
    }
    updateClusterFile(mode);
    return result;
  }

  private Result update(TlsMode mode, Optional<Step> step, Instant now) throws IOException {
    return folder.update(
        new Change(Optional.of(cluster), Optional.of(mode), Optional.empty(), step, false), now);
  }

  private void updateClusterFile(TlsMode mode) throws IOException {
    ClusterFile file = ClusterFile.read(layout.clusterFile());
    Optional<Path> tls =
        Optional.of(folder.of(CertificateRole.ADMIN)).filter(_ -> mode == TlsMode.REQUIRED);
    if (tls.isPresent() != file.credentials().tls().isPresent()) {
      Path unfinished = layout.clusterFile().resolveSibling(ClusterFile.NAME + ".new");
      new ClusterFile(file.mds(), cluster, new CredentialFiles(Optional.of(layout.keyFile()), tls))
          .write(unfinished);
      Files.move(unfinished, layout.clusterFile(), StandardCopyOption.ATOMIC_MOVE);
    }
  }
}

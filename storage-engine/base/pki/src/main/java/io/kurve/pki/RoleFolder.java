package io.kurve.pki;

import io.kurve.core.security.TlsFiles;
import io.kurve.core.security.TlsMode;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Writes the folder that a process gets as {@code --tls-dir}. Each file is replaced atomically. A
 * running process keeps its last valid files while the key and the certificate do not match.
 */
public record RoleFolder(Path path) {
  /**
   * Creates the folder or updates it.
   *
   * @param authoritiesPem the certificates of the trusted CAs, one after the other
   */
  public void write(String authoritiesPem, Issued issued, TlsMode mode) throws IOException {
    PrivateFiles.write(path.resolve(TlsFiles.AUTHORITIES), authoritiesPem);
    PrivateFiles.write(path.resolve(TlsFiles.KEY), issued.keyPem());
    PrivateFiles.write(path.resolve(TlsFiles.CERTIFICATE), issued.certificatePem());
    writeMode(mode);
  }

  public void writeMode(TlsMode mode) throws IOException {
    PrivateFiles.write(path.resolve(TlsFiles.MODE), mode.word() + "\n");
  }

  /** A missing file reads as an empty one. */
  Issued read() throws IOException {
    return new Issued(
        PrivateFiles.read(path.resolve(TlsFiles.CERTIFICATE)).orElse(""),
        PrivateFiles.read(path.resolve(TlsFiles.KEY)).orElse(""));
  }
}

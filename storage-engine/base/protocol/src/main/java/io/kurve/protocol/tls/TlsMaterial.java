package io.kurve.protocol.tls;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.security.TlsFiles;
import io.kurve.core.security.TlsMode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * The contents of one role's TLS folder, not yet validated.
 *
 * @param authorities the trusted CAs, as PEM
 * @param certificate the role's certificate, followed by any intermediate CAs, as PEM
 * @param key the certificate's private key, as PKCS#8 in PEM
 */
public record TlsMaterial(String authorities, String certificate, String key, TlsMode mode) {
  private static final long MAX_FILE_BYTES = 1 << 20;

  /**
   * @throws KurveException NOT_FOUND when a file is missing, REFUSED when a file can't be read,
   *     INVALID_ARGUMENT for an unknown mode
   */
  public static TlsMaterial read(Path folder) {
    Path mode = folder.resolve(TlsFiles.MODE);
    return new TlsMaterial(
        text(folder.resolve(TlsFiles.AUTHORITIES)),
        text(folder.resolve(TlsFiles.CERTIFICATE)),
        text(folder.resolve(TlsFiles.KEY)),
        Files.notExists(mode) ? TlsMode.REQUIRED : parseMode(text(mode), "TLS file " + mode));
  }

  /**
   * @param origin names the text in errors
   * @throws KurveException INVALID_ARGUMENT
   */
  public static TlsMode parseMode(String text, String origin) {
    return TlsMode.parse(text.strip())
        .orElseThrow(() ->
            new KurveException(
                ErrorCode.INVALID_ARGUMENT,
                origin + " does not name a TLS mode",
                "write one of accept, dial, optional and required"));
  }

  private static String text(Path file) {
    try {
      if (Files.size(file) > MAX_FILE_BYTES || !Files.isRegularFile(file)) {
        throw new KurveException(
            ErrorCode.INVALID_ARGUMENT,
            "TLS file " + file + " is not a regular file of at most 1 MiB",
            TlsContext.COPY_AGAIN);
      }
      return Files.readString(file, StandardCharsets.ISO_8859_1);
    } catch (NoSuchFileException missing) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          "TLS file " + file + " does not exist",
          "name a role's folder with ca.crt, tls.crt and tls.key, as `kurve cluster"
              + " make-certificates` writes it",
          missing);
    } catch (IOException unreadable) {
      throw new KurveException(
          ErrorCode.REFUSED,
          "TLS file " + file + " can't be read: " + unreadable,
          "run this as the file's owner, or name another folder",
          unreadable);
    }
  }

  /** Without the key. */
  @Override
  public String toString() {
    return "TLS files in mode " + mode.word();
  }
}

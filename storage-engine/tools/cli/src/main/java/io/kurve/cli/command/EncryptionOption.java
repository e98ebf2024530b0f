package io.kurve.cli.command;

import io.kurve.backup.EncryptionKey;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The key that encrypts what goes into a bucket. */
final class EncryptionOption {
  @Option(
      names = "--encryption-key-file",
      paramLabel = "FILE",
      description =
          "the key that encrypts and decrypts the data: a file with at least 16 random bytes")
  @Nullable Path file;

  Optional<EncryptionKey> read() throws IOException {
    if (file == null) {
      return Optional.empty();
    }
    if (Files.isDirectory(file)) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT, file + " is a folder", "name the file that holds the key");
    }
    try (InputStream in = Files.newInputStream(file)) {
      return Optional.of(
          EncryptionKey.of(file.toString(), in.readNBytes(EncryptionKey.MAX_FILE_BYTES + 1)));
    }
  }
}

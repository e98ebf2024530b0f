package io.kurve.cli.command;

import io.kurve.backup.EncryptedVolumes;
import io.kurve.core.security.MasterKeyName;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Whether the result of a restore is encrypted. */
final class RestoreEncryptionOptions {
  @Option(
      names = "--master-key",
      paramLabel = "NAME",
      description = "encrypt the restored data, under this master key")
  private @Nullable String masterKey;

  @Option(
      names = "--allow-plaintext",
      description = "restore encrypted data without --master-key, so that it is stored unencrypted")
  private boolean allowsPlaintext;

  EncryptedVolumes.Choice choice() {
    return new EncryptedVolumes.Choice(
        Optional.ofNullable(masterKey).map(MasterKeyName::parse), allowsPlaintext);
  }
}

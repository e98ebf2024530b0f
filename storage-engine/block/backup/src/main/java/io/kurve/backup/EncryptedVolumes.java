package io.kurve.backup;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.security.MasterKeyName;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Keeps the data of an encrypted volume from becoming plaintext through a backup (ADR 188). A
 * backup reads decrypted blocks, so it depends on neither the data key nor the master key.
 */
public final class EncryptedVolumes {
  /** Marks the backup of an encrypted volume. The manifest authenticates it. */
  public static final String LABEL = "kurve.io/master-key";

  private EncryptedVolumes() {}

  /**
   * How a restored volume is encrypted.
   *
   * @param masterKey wraps the volume's new data key; empty for a plain volume
   * @param allowsPlaintext whether a plain volume may get the data of an encrypted one
   */
  public record Choice(Optional<MasterKeyName> masterKey, boolean allowsPlaintext) {
    public static final Choice NONE = new Choice(Optional.empty(), false);
  }

  /** Adds the label for an encrypted volume or file system, whose backup needs a key. */
  static BackupCreator.Request protect(
      BackupCreator.Request request, String kind, Optional<MasterKeyName> masterKey) {
    if (masterKey.isEmpty()) {
      return request;
    }
    if (request.key().isEmpty()) {
      throw new KurveException(
          ErrorCode.REFUSED,
          "%s %s is encrypted, so its backups need an encryption key"
              .formatted(kind, request.name().volume()),
          "create a key with `openssl rand -hex 32`, keep a copy outside the cluster, and name its"
              + " file in --encryption-key-file");
    }
    Map<String, String> labels = new TreeMap<>(request.labels());
    labels.put(LABEL, masterKey.get().value());
    return new BackupCreator.Request(request.name(), labels, request.key(), request.full());
  }

  /**
   * @param backup from an authenticated manifest
   */
  static void requireConsent(Description backup, Choice choice) {
    if (backup.labels().containsKey(LABEL)
        && choice.masterKey().isEmpty()
        && !choice.allowsPlaintext()) {
      throw new KurveException(
          ErrorCode.REFUSED,
          "backup %s is of an encrypted volume, but the new volume would not be encrypted"
              .formatted(backup.name()),
          "add --master-key NAME (the original's was %s), or --allow-plaintext"
              .formatted(backup.labels().get(LABEL)));
    }
  }
}

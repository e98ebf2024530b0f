package io.kurve.backup;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.security.DataKey;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.security.WrappedKey;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The backups and recovery points of encrypted file systems (ADR 189). The key of the slices is a
 * part of the metadata, so the metadata must always be encrypted, and a restore stays encrypted.
 */
final class EncryptedFileSystems {
  private static final String WRAPPED_KEY = FileSystemLabels.PREFIX + "wrapped-key";

  private EncryptedFileSystems() {}

  static BackupCreator.Request protect(BackupCreator.Request request, SharedFileSystem source) {
    return EncryptedVolumes.protect(request, "file system", source.masterKey());
  }

  /** Encrypts the point so that the bucket and the master key suffice to import it (S14). */
  static BackupCreator.Request protectPoint(
      BackupCreator.Request request, SharedFileSystem source, Optional<DataKey> volumeKey) {
    if (source.wrappedKey().isEmpty()) {
      return request;
    }
    Map<String, String> labels = new TreeMap<>(request.labels());
    labels.put(WRAPPED_KEY, source.wrappedKey().get().toText());
    return protect(
        new BackupCreator.Request(
            request.name(), labels, volumeKey.map(EncryptionKey::of), request.full()),
        source);
  }

  /** Not authenticated yet: only the key itself can do that. */
  static Optional<WrappedKey> keyIn(Backup point) {
    return label(point, WRAPPED_KEY).map(WrappedKey::parseText);
  }

  /**
   * Returns the chosen key if it is given exactly for an encrypted original.
   *
   * @param backup from an authenticated manifest
   */
  static Optional<MasterKeyName> masterKeyFor(Backup backup, Optional<MasterKeyName> chosen) {
    Optional<String> original = label(backup, EncryptedVolumes.LABEL);
    if (original.isPresent() && chosen.isEmpty()) {
      throw new KurveException(
          ErrorCode.REFUSED,
          "backup " + backup.name() + " is of an encrypted file system, and is restored as one",
          "add --master-key NAME (the original's was " + original.get() + ")");
    }
    if (original.isEmpty() && chosen.isPresent()) {
      throw new KurveException(
          ErrorCode.REFUSED,
          backup.name() + " is of a file system without encryption, and is restored as one",
          "omit --master-key; to encrypt the files, copy them to an encrypted file system");
    }
    return chosen;
  }

  private static Optional<String> label(Backup backup, String key) {
    return backup.description().map(description -> description.labels().get(key));
  }
}

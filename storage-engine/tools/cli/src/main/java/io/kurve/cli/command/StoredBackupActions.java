package io.kurve.cli.command;

import io.kurve.backup.Repository;
import io.kurve.backup.Selection;
import io.kurve.backup.StoredBackups;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * The backup commands that need no cluster, for either kind of backup. Methods return the exit
 * code.
 */
record StoredBackupActions(BackupOutput output, Function<Repository, StoredBackups> kind) {
  int list(
      BackupOptions options,
      Optional<String> name,
      Map<String, String> labels,
      BackupTimeOptions time,
      String otherKindHint)
      throws IOException {
    try (BackupBucket bucket = options.bucket()) {
      StoredBackups stored = in(bucket);
      return output.listed(
          options.output,
          stored.list(name, labels),
          time,
          stored::requireNoUnknownAfter,
          otherKindHint);
    }
  }

  int verify(BackupOptions options, Selection selection, EncryptionOption key) throws IOException {
    try (BackupBucket bucket = options.bucket()) {
      return output.verified(
          options.output,
          in(bucket)
              .verify(selection, key.read(), output.progress("verifying " + selection.name())));
    }
  }

  int delete(BackupOptions options, Selection selection, Duration abandonAfter) throws IOException {
    try (BackupBucket bucket = options.bucket()) {
      return output.deleted(
          options.output,
          bucket,
          in(bucket).delete(selection, abandonAfter),
          "backup " + selection.name() + " is deleted");
    }
  }

  int prune(
      BackupOptions options,
      Optional<String> name,
      Map<String, String> labels,
      int keep,
      Duration abandonAfter)
      throws IOException {
    try (BackupBucket bucket = options.bucket()) {
      return output.deleted(
          options.output,
          bucket,
          in(bucket).prune(name, labels, keep, abandonAfter),
          "no backup needs to be deleted");
    }
  }

  private StoredBackups in(BackupBucket bucket) {
    return kind.apply(bucket.repository());
  }
}

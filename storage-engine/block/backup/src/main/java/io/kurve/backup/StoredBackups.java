package io.kurve.backup;

import io.kurve.backup.spi.Progress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The backups of one kind in a bucket. {@link Backups} describes the methods. */
public sealed interface StoredBackups permits Backups, FileSystemBackups {
  List<Backup> list(Optional<String> name, Map<String, String> labels, Runnable onRead);

  default List<Backup> list(Optional<String> name, Map<String, String> labels) {
    return list(name, labels, () -> {});
  }

  void requireNoUnknownAfter(String name, BackupId chosen);

  Backup verify(Selection selection, Optional<EncryptionKey> key, Progress progress);

  Backups.Deletion delete(Selection selection, Duration abandonAfter);

  Backups.Deletion prune(
      Optional<String> name, Map<String, String> labels, int keep, Duration abandonAfter);

  Backups.Deletion pruneOnly(String name, Map<String, String> labels, int keep);

  List<String> collectGarbage(Duration abandonAfter);
}

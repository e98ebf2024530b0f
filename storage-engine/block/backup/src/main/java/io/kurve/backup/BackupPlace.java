package io.kurve.backup;

/** A backup's position in the catalog. Within a volume, a later backup has a greater id. */
record BackupPlace(String volume, BackupId id) {
  static BackupPlace of(Backup backup) {
    return new BackupPlace(backup.name().volume(), backup.id());
  }

  static BackupPlace of(Catalog.Entry entry) {
    return new BackupPlace(entry.name().volume(), entry.id());
  }
}

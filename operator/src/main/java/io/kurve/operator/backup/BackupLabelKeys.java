package io.kurve.operator.backup;

/** The labels of a backup. They are stored in buckets, so they never change. */
final class BackupLabelKeys {
  static final String SCHEDULE = "kurve.io/schedule";
  static final String NAMESPACE = "kurve.io/namespace";
  static final String CLAIM = "kurve.io/claim";
  static final String STORAGE_CLASS = "kurve.io/storage-class";
  static final String VOLUME_MODE = "kurve.io/volume-mode";
  static final String ACCESS_MODES = "kurve.io/access-modes";

  /** The backups of an encrypted volume or file system have this label. */
  static final String MASTER_KEY = "kurve.io/master-key";

  /** The list of recovery points adds this label. */
  static final String FILE_SYSTEM_UUID = "kurve.io/uuid";

  /** Separates the access modes, because a label can't have a comma. */
  static final String MODE_SEPARATOR = ":";

  private BackupLabelKeys() {}
}

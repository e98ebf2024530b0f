package io.kurve.core.metadata;

/** The labels of a backup. They are stored in buckets, so they never change. */
public final class BackupLabelKeys {
  public static final String SCHEDULE = "kurve.io/schedule";
  public static final String NAMESPACE = "kurve.io/namespace";
  public static final String CLAIM = "kurve.io/claim";
  public static final String STORAGE_CLASS = "kurve.io/storage-class";
  public static final String VOLUME_MODE = "kurve.io/volume-mode";
  public static final String ACCESS_MODES = "kurve.io/access-modes";

  /** The number of claims that were snapshotted at the same instant. */
  public static final String GROUP_SIZE = "kurve.io/group-size";

  /** The other claims of a file system, each as {@code NAMESPACE/NAME}. */
  public static final String SHARED_WITH = "kurve.io/shared-with";

  /** Separates the claims in {@link #SHARED_WITH}. */
  public static final String CLAIM_SEPARATOR = ":";

  /** The backups of an encrypted volume or file system have this label. */
  public static final String MASTER_KEY = "kurve.io/master-key";

  /** The list of recovery points adds this label. */
  public static final String FILE_SYSTEM_UUID = "kurve.io/uuid";

  /** Separates the access modes, because a label can't have a comma. */
  public static final String MODE_SEPARATOR = ":";

  private BackupLabelKeys() {}
}

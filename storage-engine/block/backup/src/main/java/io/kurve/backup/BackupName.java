package io.kurve.backup;

/** The names that a backup's volume and snapshot had. Several backups can have the same name. */
public record BackupName(String volume, String snapshot) {
  static final String PART = "[a-z0-9][-a-z0-9._]*";

  @Override
  public String toString() {
    return volume + "@" + snapshot;
  }
}

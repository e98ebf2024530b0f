package io.kurve.operator.kubernetes;

import io.kurve.core.object.Bucket;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Where a Job finds backups.
 *
 * @param option of {@code kurve}
 * @param claim the share that the Job must mount
 */
public record BackupLocation(String option, Optional<String> claim) {
  static final String MOUNT_PATH = "/backups";

  public static BackupLocation of(Bucket bucket) {
    return new BackupLocation("--s3=" + bucket.url(), Optional.empty());
  }

  public static BackupLocation onClaim(String claim, String prefix) {
    return new BackupLocation("--folder=" + Path.of(MOUNT_PATH, prefix), Optional.of(claim));
  }
}

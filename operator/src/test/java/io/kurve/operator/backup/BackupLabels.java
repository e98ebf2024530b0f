package io.kurve.operator.backup;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.kurve.core.object.Bucket;
import io.kurve.operator.kubernetes.BackupLocation;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** For tests outside this package. */
public final class BackupLabels {

  private BackupLabels() {}

  /** The labels that a schedule gives to a backup of this claim. */
  public static Map<String, String> of(PersistentVolumeClaim claim) {
    return new Commands(
            BackupLocation.of(Bucket.parse("https://s3.example/backups")), Optional.empty())
        .create(BackupKind.VOLUME, "old@nightly", "nightly", claim).arguments().stream()
            .filter(argument -> argument.startsWith("--label="))
            .map(argument -> argument.split("=", 3))
            .collect(Collectors.toMap(parts -> parts[1], parts -> parts[2]));
  }
}

package io.kurve.operator.backup;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.object.Bucket;
import io.kurve.operator.cluster.ClusterAccess;
import io.kurve.operator.kubernetes.JobManifests.Command;
import io.kurve.operator.kubernetes.Owned;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The command lines of schedules and restores, for one bucket. */
record Commands(Bucket bucket, Optional<String> keySecret) {

  /**
   * @throws KurveException if the key is missing
   */
  static Commands of(ClusterAccess cluster, Bucket bucket, @Nullable String keySecret) {
    Optional<String> key = Optional.ofNullable(keySecret);
    key.ifPresent(cluster::requireEncryptionKey);
    return new Commands(bucket, key);
  }

  Command create(BackupKind kind, String snapshot, String schedule, PersistentVolumeClaim claim) {
    List<String> arguments =
        words(
            kind,
            "create",
            snapshot,
            s3(),
            label(BackupLabelKeys.SCHEDULE, schedule),
            label(BackupLabelKeys.NAMESPACE, claim.getMetadata().getNamespace()),
            label(BackupLabelKeys.CLAIM, Owned.name(claim)),
            label(
                BackupLabelKeys.STORAGE_CLASS,
                Objects.requireNonNullElse(claim.getSpec().getStorageClassName(), "")),
            label(BackupLabelKeys.VOLUME_MODE, claim.getSpec().getVolumeMode()),
            label(
                BackupLabelKeys.ACCESS_MODES,
                String.join(BackupLabelKeys.MODE_SEPARATOR, claim.getSpec().getAccessModes())));
    ClaimManifest.backupLabels(claim).forEach((key, value) -> arguments.add(label(key, value)));
    return new Command(arguments, keySecret);
  }

  /**
   * Counts only the complete backups of this volume and claim, so neither failures nor a namesake
   * push one out.
   */
  List<String> prune(
      BackupKind kind, String snapshot, String schedule, PersistentVolumeClaim claim, int keep) {

    return words(
        kind,
        "prune",
        ownerOf(snapshot),
        s3(),
        label(BackupLabelKeys.SCHEDULE, schedule),
        label(BackupLabelKeys.NAMESPACE, claim.getMetadata().getNamespace()),
        label(BackupLabelKeys.CLAIM, Owned.name(claim)),
        "--keep=" + keep);
  }

  Command verify(BackupKind kind, String snapshot) {
    return new Command(words(kind, "verify", snapshot, s3()), keySecret);
  }

  Command exportMetadata(ClusterId cluster, int keep) {
    return new Command(
        List.of("metadata", "export", s3(), "--keep=" + keep, "--cluster-id=" + cluster),
        keySecret);
  }

  Command find(BackupKind kind, String namespace, String claim, Optional<String> asOf) {
    List<String> arguments =
        words(
            kind,
            "list",
            s3(),
            label(BackupLabelKeys.NAMESPACE, namespace),
            label(BackupLabelKeys.CLAIM, claim),
            "--newest",
            "--output=json");
    asOf.ifPresent(time -> arguments.add("--as-of=" + time));
    return new Command(arguments, Optional.empty());
  }

  /**
   * @param data the object store of the new claim's class
   */
  Command restore(FoundBackup backup, String volume, String pool, Optional<Bucket> data) {
    // The name comes from the bucket, so it must not be taken for an option.
    if (!Character.isLetterOrDigit(backup.name().charAt(0))) {
      throw new KurveException(
          ErrorCode.BAD_STORE,
          "a backup has the invalid name " + backup.name(),
          "choose another with source.asOf");
    }
    if (backup.kind() == BackupKind.RECOVERY_POINT) {
      return new Command(
          List.of(
              "fs",
              "import",
              ownerOf(backup.name()),
              s3(),
              "--uuid=" + backup.labels().get(BackupLabelKeys.FILE_SYSTEM_UUID),
              "--id=" + backup.id(),
              "--as=" + volume,
              "--pool=" + pool),
          keySecret);
    }
    Command restore =
        new Command(
            words(
                backup.kind(),
                "restore",
                backup.name(),
                volume,
                s3(),
                "--id=" + backup.id(),
                "--pool=" + pool),
            keySecret);
    return data.map(store -> restore.with("--data-s3=" + store.url())).orElse(restore);
  }

  private static List<String> words(BackupKind kind, String... rest) {
    List<String> words =
        new ArrayList<>(
            switch (kind) {
              case VOLUME -> List.of("backup");
              case FILE_SYSTEM -> List.of("fs", "backup");
              case RECOVERY_POINT -> List.of("fs", "recovery-point");
            });
    words.addAll(List.of(rest));
    return words;
  }

  /** The volume or file system in {@code OWNER@SNAPSHOT}. */
  private static String ownerOf(String snapshot) {
    return snapshot.replaceFirst("@.*", "");
  }

  private String s3() {
    return "--s3=" + bucket.url();
  }

  private static String label(String key, String value) {
    return "--label=" + key + "=" + value;
  }
}

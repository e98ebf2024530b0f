package io.kurve.operator.backup;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.BackupLabelKeys;
import io.kurve.core.object.Bucket;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.cluster.ClusterAccess;
import io.kurve.operator.kubernetes.BackupLocation;
import io.kurve.operator.kubernetes.JobManifests.Command;
import io.kurve.operator.kubernetes.Owned;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The command lines of schedules and restores, for one object store. */
record Commands(BackupLocation location, Optional<String> keySecret) {
  /** The option of a backup or a restore that shares its batch with others. */
  static final String SMALL = "--small";

  /**
   * @throws KurveException if the key is missing
   */
  static Commands of(ClusterAccess cluster, BackupLocation location, @Nullable String keySecret) {
    Optional<String> key = Optional.ofNullable(keySecret);
    key.ifPresent(cluster::requireEncryptionKey);
    return new Commands(location, key);
  }

  Command create(BackupKind kind, String snapshot, String schedule, PersistentVolumeClaim claim) {
    List<String> arguments =
        words(
            kind,
            "create",
            snapshot,
            location.option(),
            label(BackupLabelKeys.SCHEDULE, schedule),
            label(BackupLabelKeys.NAMESPACE, claim.getMetadata().getNamespace()),
            label(BackupLabelKeys.CLAIM, Owned.name(claim)),
            label(
                BackupLabelKeys.STORAGE_CLASS,
                Objects.requireNonNullElse(
                    claim.getSpec().getStorageClassName(),
                    claim
                        .getMetadata()
                        .getAnnotations()
                        .getOrDefault(ClaimManifest.CLASS_ANNOTATION, ""))),
            label(BackupLabelKeys.VOLUME_MODE, claim.getSpec().getVolumeMode()),
            label(
                BackupLabelKeys.ACCESS_MODES,
                String.join(BackupLabelKeys.MODE_SEPARATOR, claim.getSpec().getAccessModes())));
    ClaimManifest.backupLabels(claim).forEach((key, value) -> arguments.add(label(key, value)));
    return command(arguments, keySecret);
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
        location.option(),
        label(BackupLabelKeys.SCHEDULE, schedule),
        label(BackupLabelKeys.NAMESPACE, claim.getMetadata().getNamespace()),
        label(BackupLabelKeys.CLAIM, Owned.name(claim)),
        "--keep=" + keep);
  }

  /** A command of a batch, without the limit that applies there. */
  Command unlimited(List<String> arguments) {
    return command(arguments.stream().filter(word -> !word.equals(SMALL)).toList(), keySecret);
  }

  /** Makes a prune leave the rest of the bucket to the daily collection. */
  static Command narrow(List<String> prune) {
    return new Command(prune).with("--own-garbage");
  }

  Command verify(BackupKind kind, String snapshot) {
    return command(words(kind, "verify", snapshot, location.option()), keySecret);
  }

  static List<String> batch(BackupKind kind) {
    return words(kind, "batch");
  }

  Command collectGarbage() {
    return command(words(BackupKind.VOLUME, "collect", location.option()), Optional.empty());
  }

  Command exportMetadata(ClusterId cluster, int keep) {
    return command(
        List.of(
            "metadata", "export", location.option(), "--keep=" + keep, "--cluster-id=" + cluster),
        keySecret);
  }

  Command find(BackupKind kind, String namespace, String claim, Optional<String> asOf) {
    List<String> arguments =
        words(
            kind,
            "list",
            location.option(),
            label(BackupLabelKeys.NAMESPACE, namespace),
            label(BackupLabelKeys.CLAIM, claim),
            "--newest",
            "--output=json");
    asOf.ifPresent(time -> arguments.add("--as-of=" + time));
    return command(arguments, Optional.empty());
  }

  Command findClaims(KurveRestore.Source source) {
    List<String> arguments = words(BackupKind.VOLUME, "claims", location.option(), "--output=json");
    Objects.requireNonNull(source.namespaces())
        .forEach(pattern -> arguments.add("--namespace=" + pattern));
    Optional.ofNullable(source.asOf()).ifPresent(time -> arguments.add("--as-of=" + time));
    Optional.ofNullable(source.clusterId())
        .ifPresent(id -> arguments.add("--source-cluster=" + id));
    Optional.ofNullable(source.schedule())
        .ifPresent(name -> arguments.add(label(BackupLabelKeys.SCHEDULE, name)));
    return command(arguments, Optional.empty());
  }

  /** Mounts neither the share nor the key, which may be lost with the old site. */
  static Command promote(List<String> volumes, String taken) {
    List<String> arguments = words(BackupKind.VOLUME, "promote", "--as-of=" + taken);
    arguments.addAll(volumes);
    return new Command(arguments);
  }

  static Command abandon(String name, String dataUrl) {
    return new Command(words(BackupKind.VOLUME, "abandon", name, "--s3=" + dataUrl));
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
      return command(
          List.of(
              "fs",
              "import",
              ownerOf(backup.name()),
              location.option(),
              "--uuid=" + backup.labels().get(BackupLabelKeys.FILE_SYSTEM_UUID),
              "--id=" + backup.id(),
              "--as=" + volume,
              "--pool=" + pool),
          keySecret);
    }
    Command restore =
        command(
            words(
                backup.kind(),
                "restore",
                backup.name(),
                volume,
                location.option(),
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
  static String ownerOf(String snapshot) {
    return snapshot.replaceFirst("@.*", "");
  }

  private Command command(List<String> arguments, Optional<String> key) {
    return new Command(arguments, key, location.claim());
  }

  static String label(String key, String value) {
    return "--label=" + key + "=" + value;
  }
}

package io.kurve.operator.backup;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.kurve.core.metadata.BackupLabelKeys;
import io.kurve.core.metadata.ClaimSizes;
import io.kurve.operator.kubernetes.Quantities;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A backup, as {@code kurve backup list --output json} describes it, or a recovery point.
 *
 * @param sizeBytes of the volume, or the file system's quota
 * @param listedAs the operator's own note of which command has found it; absent for a volume's
 */
@JsonIgnoreProperties(ignoreUnknown = true)
record FoundBackup(
    String id,
    String name,
    String state,
    @Nullable String problem,
    @JsonProperty("key_id") @Nullable String keyId,
    String taken,
    @JsonProperty("size_bytes") long sizeBytes,
    @JsonProperty("file_system") @Nullable String fileSystem,
    Map<String, String> labels,
    @JsonProperty("listed_as") @Nullable BackupKind listedAs,
    @Nullable String cluster) {

  private static final String MISSING = "missing";

  /** The command's whole output. */
  @JsonIgnoreProperties(ignoreUnknown = true)
  record Listing(@JsonAlias("recovery_points") List<FoundBackup> backups) {}

  FoundBackup as(BackupKind kind) {

    return new FoundBackup(
        id, name, state, problem, keyId, taken, sizeBytes, fileSystem, labels, kind, cluster);
  }

  /** A standby's note that its last search has not found the backup in a usable state. */
  boolean isMissing() {
    return state.equals(MISSING);
  }

  FoundBackup withMissing(boolean isMissing) {
    return isMissing == isMissing() ? this : with(isMissing ? MISSING : "complete", labels);
  }

  /** For a group that goes on without some of its members. */
  FoundBackup withGroupSize(int size) {
    if (!isGrouped()) {
      return this;
    }
    Map<String, String> changed = new LinkedHashMap<>(labels);
    changed.put(BackupLabelKeys.GROUP_SIZE, String.valueOf(size));
    return with(state, changed);
  }

  private FoundBackup with(String newState, Map<String, String> newLabels) {
    return new FoundBackup(
        id,
        name,
        newState,
        problem,
        keyId,
        taken,
        sizeBytes,
        fileSystem,
        newLabels,
        listedAs,
        cluster);
  }

  Instant time() {
    return Instant.parse(taken);
  }

  /** The same for the backups that were snapshotted together, and for no others. */
  String group() {
    return isGrouped() ? series() + " " + taken : id;
  }

  boolean isGrouped() {
    return labels.containsKey(BackupLabelKeys.GROUP_SIZE);
  }

  /** The same for one schedule's backups of a namespace, in which each group replaces the last. */
  String series() {
    return "%s %s %s"
        .formatted(
            cluster, labels.get(BackupLabelKeys.NAMESPACE), labels.get(BackupLabelKeys.SCHEDULE));
  }

  int groupSize() {
    return Integer.parseInt(labels.getOrDefault(BackupLabelKeys.GROUP_SIZE, "1"));
  }

  /** The cluster and the volume. */
  String origin() {
    return cluster + "/" + Commands.ownerOf(name);
  }

  BackupKind kind() {
    return Objects.requireNonNullElse(listedAs, BackupKind.VOLUME);
  }

  /**
   * As a quantity. A quota can be any number of bytes, and a claim binds only to enough of them.
   */
  String size() {
    String rounded = Quantities.of(sizeBytes);
    return Quantities.bytes(rounded) == sizeBytes ? rounded : Long.toString(sizeBytes);
  }

  /** Whether the volume or file system was encrypted. */
  boolean hadMasterKey() {
    return labels.containsKey(BackupLabelKeys.MASTER_KEY);
  }

  /** Why it can't be restored with a class that has a masterKey, or with one that has none. */
  Optional<String> encryptionObstacle(boolean classHasKey, boolean allowsPlaintext) {
    if (kind().isShared() && classHasKey != hadMasterKey()) {
      return Optional.of(
          "backup %s is of %s file system, and a restore can't change that — create a new restore with a target.storageClassName that has %s masterKey"
              .formatted(name, classHasKey ? "a plain" : "an encrypted", classHasKey ? "no" : "a"));
    }
    if (hadMasterKey() && !classHasKey && !allowsPlaintext) {
      return Optional.of(
          "backup %s is of an encrypted volume, but the StorageClass has no masterKey — create a new restore with another target.storageClassName, or with target.allowPlaintext"
              .formatted(name));
    }
    return Optional.empty();
  }

  boolean hasDamage() {
    return state.equals("damaged");
  }

  /** Why a restore with this Secret, or without one, is certain to fail. */
  Optional<String> obstacle(@Nullable String keySecret) {
    // A damaged backup is chosen only if there is no other, and may have been repaired.
    if (!state.equals("complete") && !hasDamage()) {
      return Optional.of(
          "backup %s is %s%s — create a new restore with an earlier source.asOf"
              .formatted(name, state, problem == null ? "" : ": " + problem));
    }
    // The master key opens the recovery point of an encrypted file system (ADR 189).
    if (kind() == BackupKind.RECOVERY_POINT && hadMasterKey()) {
      return Optional.empty();
    }
    if (keyId != null && keySecret == null) {
      return Optional.of(
          "backup %s is encrypted with key %s — create a new restore with encryptionKeySecret"
              .formatted(name, keyId));
    }
    if (keyId == null && keySecret != null) {
      return Optional.of(
          "backup %s is not encrypted — create a new restore without encryptionKeySecret"
              .formatted(name));
    }
    return Optional.empty();
  }

  /** Why the claim can't request this size. A smaller request would evade the namespace's quota. */
  Optional<String> sizeObstacle(String request) {
    long bytes = Quantities.bytes(request);
    long least =
        kind().isShared()
            ? ClaimSizes.smallestRequestForQuota(sizeBytes)
            : ClaimSizes.smallestRequestFor(sizeBytes);
    return bytes >= least && bytes <= sizeBytes
        ? Optional.empty()
        : Optional.of(
            "target.size %s does not round up to the %s of backup %s — create a new restore with the old claim's size, or without target.size"
                .formatted(request, size(), name));
  }

  /** Empty also for a claim that had no class. */
  Optional<String> storageClass() {
    return Optional.ofNullable(labels.get(BackupLabelKeys.STORAGE_CLASS))
        .filter(name -> !name.isEmpty());
  }

  String volumeMode() {
    return labels.getOrDefault(
        BackupLabelKeys.VOLUME_MODE,
        fileSystem == null && !kind().isShared() ? "Block" : "Filesystem");
  }

  List<String> accessModes() {
    String usual = kind().isShared() ? "ReadWriteMany" : "ReadWriteOnce";
    return List.of(
        labels
            .getOrDefault(BackupLabelKeys.ACCESS_MODES, usual)
            .split(BackupLabelKeys.MODE_SEPARATOR));
  }
}

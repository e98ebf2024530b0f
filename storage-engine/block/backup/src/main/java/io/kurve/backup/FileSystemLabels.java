package io.kurve.backup;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.Ancestry;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.object.Bucket;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a restore must know of a file system. It is stored in the labels of the metadata's backup,
 * whose manifest authenticates it.
 *
 * @param firstId the id before all rollbacks
 * @param bucket where the file system kept its data
 */
record FileSystemLabels(
    long firstId,
    long quotaBytes,
    SharedFileSystem.CacheMode cacheMode,
    Optional<Bucket> bucket,
    List<Ancestry.Ancestor> ancestors) {
  static final String PREFIX = "kurve.io/fs-";
  private static final String FIRST_ID = PREFIX + "first-id";
  private static final String QUOTA = PREFIX + "quota";
  private static final String CACHE_MODE = PREFIX + "cache-mode";
  private static final String BUCKET = PREFIX + "bucket";
  private static final String ANCESTORS = PREFIX + "ancestors";

  static FileSystemLabels of(FileSystemSnapshot snapshot, List<Ancestry.Ancestor> ancestors) {
    SharedFileSystem source = snapshot.source();
    return new FileSystemLabels(
        source.firstId(), snapshot.quotaBytes(), source.cacheMode(), source.bucket(), ancestors);
  }

  Map<String, String> addTo(Map<String, String> others) {
    Map<String, String> labels = new TreeMap<>(others);
    labels.put(FIRST_ID, Long.toString(firstId));
    labels.put(QUOTA, Long.toString(quotaBytes));
    labels.put(CACHE_MODE, cacheMode.name());
    bucket.ifPresent(known -> labels.put(BUCKET, known.url()));
    labels.put(
        ANCESTORS,
        ancestors.stream()
            .map(one -> one.cluster().value() + "/" + one.uuid() + "/" + one.pin())
            .collect(Collectors.joining(" ")));
    return labels;
  }

  /**
   * @throws KurveException BAD_STORE if the backup has no readable description of a file system
   */
  static FileSystemLabels of(Backup backup) {
    Map<String, String> labels =
        backup.description().orElseThrow(() -> backup.problem().orElseThrow()).labels();
    try {
      return new FileSystemLabels(
          Long.parseLong(labels.getOrDefault(FIRST_ID, "")),
          Long.parseLong(labels.getOrDefault(QUOTA, "")),
          SharedFileSystem.CacheMode.valueOf(labels.getOrDefault(CACHE_MODE, "")),
          Optional.ofNullable(labels.get(BUCKET)).map(Bucket::parse),
          Stream.of(labels.getOrDefault(ANCESTORS, "").split(" ", -1))
              .filter(word -> !word.isEmpty())
              .map(FileSystemLabels::ancestor)
              .toList());
    } catch (IllegalArgumentException | KurveException malformed) {
      throw new KurveException(
          ErrorCode.BAD_STORE,
          "backup %s (%s) does not describe a file system".formatted(backup.name(), backup.id()),
          "delete it, and use another backup",
          malformed);
    }
  }

  private static Ancestry.Ancestor ancestor(String word) {
    String[] parts = word.split("/", -1);
    if (parts.length != 3) {
      throw new IllegalArgumentException("an ancestor is not CLUSTER/UUID/PIN");
    }
    return new Ancestry.Ancestor(
        new ClusterId(UUID.fromString(parts[0])),
        UUID.fromString(parts[1]),
        Long.parseLong(parts[2]));
  }

  /** The backup as users see it: with the quota as its size, and without these labels. */
  static Backup shown(Backup backup, Map<String, String> added) {
    return new Backup(
        backup.id(),
        backup.name(),
        backup.state(),
        backup.description().map(stored -> shown(stored, added)),
        backup.totals(),
        backup.problem());
  }

  private static Description shown(Description stored, Map<String, String> added) {
    Map<String, String> labels = new TreeMap<>(stored.labels());
    String quota = labels.getOrDefault(QUOTA, "");
    labels.keySet().removeIf(key -> key.startsWith(PREFIX));
    labels.putAll(added);
    return new Description(
        stored.format(),
        stored.id(),
        stored.name(),
        stored.source(),
        new Description.Shape(
            quota.matches("\\d{1,18}") ? Long.parseLong(quota) : 0,
            stored.shape().logicalBlockBytes(),
            true,
            Optional.empty()),
        stored.volumeCreated(),
        stored.started(),
        labels,
        stored.keyId(),
        stored.parent(),
        stored.resumed());
  }
}

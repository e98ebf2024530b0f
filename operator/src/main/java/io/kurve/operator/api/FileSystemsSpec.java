package io.kurve.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import io.kurve.core.metadata.SharedFileSystem;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** What serves shared file systems. */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record FileSystemsSpec(
    @JsonPropertyDescription(
            "The number of metaservers. If set, they start at once. Otherwise two start with the first file system, or one if the cluster has only one MDS.")
        @Min(1)
        @Max(32)
        @Nullable Integer metaservers,
    @JsonPropertyDescription(
            "The most that the disk cache takes on each node. Defaults to "
                + FileSystemsSpec.DEFAULT_CACHE_SIZE
                + ".")
        @Pattern(Forms.SIZE)
        @Size(max = 8)
        @ValidationRule(
            value = "!quantity(self).isLessThan(quantity('64Mi'))",
            message = "the cache must have at least 64Mi")
        @Nullable String cacheSize,
    @JsonPropertyDescription(
            "The percentage of its disk that the cache leaves free. Defaults to "
                + FileSystemsSpec.DEFAULT_CACHE_FREE_PERCENT
                + ".")
        @Min(0)
        @Max(90)
        @Nullable Integer cacheFreePercent,
    @JsonPropertyDescription(
            "Raises all shared file systems to this format once all pods match the spec, which can't be undone. File system format 2 has snapshots and backups, and needs spec.formatVersion 3 or higher. File system format 3 adds leases, and needs spec.formatVersion 4. If unset, existing file systems keep their format. New ones get the newest that the cluster format allows.")
        @Min(SharedFileSystem.FIRST_FORMAT)
        @Max(SharedFileSystem.NEWEST_FORMAT)
        @ValidationRule(value = "self >= oldSelf", message = "the format can't be lowered")
        @Nullable Integer formatVersion,
    @JsonPropertyDescription(
            "How many hourly recovery points each file system in S3 keeps in its bucket. Defaults to 24; with 0, none are made or deleted. A change restarts the metaservers.")
        @Min(0)
        @Max(200)
        @Nullable Integer recoveryPoints,
    @JsonPropertyDescription(
            "A Secret in the operator's namespace whose encryption-key encrypts new recovery points, which contain file names. New metaservers do not start without it.")
        @Pattern(Forms.OBJECT_NAME)
        @Nullable String recoveryPointKeySecret) {
  private static final String DEFAULT_CACHE_SIZE = "10Gi";
  private static final int DEFAULT_CACHE_FREE_PERCENT = 20;

  /** A cluster with one MDS may have one node, whose drain a budget for two would block. */
  public static int metaserversOf(ClusterSpec spec) {
    return Optional.ofNullable(spec.fileSystems())
        .map(FileSystemsSpec::metaservers)
        .orElse(Math.min(2, spec.mds().replicas()));
  }

  public static boolean hasMetaserverCount(ClusterSpec spec) {
    return Optional.ofNullable(spec.fileSystems()).map(FileSystemsSpec::metaservers).isPresent();
  }

  public static String cacheSizeOf(ClusterSpec spec) {
    return Optional.ofNullable(spec.fileSystems())
        .map(FileSystemsSpec::cacheSize)
        .orElse(DEFAULT_CACHE_SIZE);
  }

  public static int cacheFreePercentOf(ClusterSpec spec) {
    return Optional.ofNullable(spec.fileSystems())
        .map(FileSystemsSpec::cacheFreePercent)
        .orElse(DEFAULT_CACHE_FREE_PERCENT);
  }
}

package io.kurve.core.metadata;

import io.kurve.core.id.VolumeId;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The Kubernetes claim of a volume or a shared file system.
 *
 * @param volume or the id of a file system, which no volume has
 * @param backups one for each schedule that backs the claim up
 */
public record Claim(VolumeId volume, String namespace, String name, List<Backup> backups) {
  /** Starts the keys of those labels of a backup that hold the claim's encoded manifest. */
  public static final String MANIFEST_LABEL_PREFIX = "kurve.io/manifest-v1-";

  public Claim {
    backups = List.copyOf(backups);
  }

  /**
   * @param problem why the latest run failed
   */
  public record Backup(String schedule, Optional<Instant> lastSuccess, Optional<String> problem) {}

  /**
   * The claims that the operator announced last.
   *
   * @param age absent if the leading MDS has had no announcement, as outside Kubernetes
   */
  public record Listing(List<Claim> claims, Optional<Duration> age) {
    public Listing {
      claims = List.copyOf(claims);
    }
  }
}

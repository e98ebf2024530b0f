package io.kurve.core.metadata;

import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * What the operator needs to give a volume back to its claim, or a snapshot to its VolumeSnapshot,
 * in a new Kubernetes (ADR 197).
 *
 * @param stamp names the installation whose Kubernetes has the objects
 * @param reserved the volume is waiting for its claim, so a claim of this name gets no new volume
 * @param details JSON, which only the operator reads
 */
public record SavedClaim(
    Kind kind, String namespace, String name, String stamp, boolean reserved, String details) {
  /** The most changes in one call. Together they fit into one transaction of the metadata store. */
  public static final int MAX_CHANGES = 50;

  public static final int MAX_PAGE = 500;
  public static final int MAX_DETAILS_BYTES = 16 << 10;

  public enum Kind {
    VOLUME,
    SNAPSHOT;

    public String key(String namespace, String name) {
      return name().toLowerCase(Locale.ROOT) + "/" + namespace + "/" + name;
    }
  }

  public String key() {
    return kind.key(namespace, name);
  }

  public boolean isTooLarge() {
    return details.getBytes(StandardCharsets.UTF_8).length > MAX_DETAILS_BYTES;
  }

  public SavedClaim reservedIn(String newStamp) {
    return new SavedClaim(kind, namespace, name, newStamp, true, details);
  }
}

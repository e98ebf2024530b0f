package io.kurve.core.metadata;

import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The pool and the zone of a disk, as its chunkserver states them.
 *
 * @param zone the rack or zone of the disk's server
 */
public record DiskLabels(String pool, Optional<String> zone) {
  public static final DiskLabels DEFAULT = new DiskLabels(Pool.DEFAULT, Optional.empty());

  /** Accepts every value that a Kubernetes label can have, except the empty one. */
  private static final Pattern ZONE =
      Pattern.compile("[A-Za-z0-9]([-A-Za-z0-9._]{0,61}[A-Za-z0-9])?");

  /**
   * @return the name
   * @throws IllegalArgumentException if it is not valid
   */
  public static String checkZone(String name) {
    if (!ZONE.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "a zone's name has 1 to 63 letters, digits, '-', '.' or '_', with a letter or digit at both ends");
    }
    return name;
  }
}

package io.kurve.core.metadata;

import io.kurve.core.id.ClusterId;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Where the first content of a shared file system came from.
 *
 * @param cloned its volumes began as copies of another file system's, and must never be formatted
 * @param origin the snapshot that it still depends on, as {@code NAME@SNAPSHOT}; only the name for
 *     a hidden snapshot
 * @param ancestors the file systems in whose prefixes it may read objects, oldest first; empty on
 *     volumes, and when all objects are in its own prefix
 * @param flattening it is copying what it inherited, in order to release its origin
 * @param formerIds the file systems that it has replaced by rollbacks, oldest first
 */
public record Ancestry(
    boolean cloned,
    Optional<String> origin,
    List<Ancestor> ancestors,
    boolean flattening,
    List<Long> formerIds) {

  /** The ancestry of a file system that was created empty. */
  public static final Ancestry NONE =
      new Ancestry(false, Optional.empty(), List.of(), false, List.of());

  public Ancestry {
    ancestors = List.copyOf(ancestors);
    formerIds = List.copyOf(formerIds);
  }

  /**
   * Names a prefix under the same S3 URL.
   *
   * @param pin of that file system's snapshot from which the next generation was made
   */
  public record Ancestor(ClusterId cluster, UUID uuid, long pin) {}
}

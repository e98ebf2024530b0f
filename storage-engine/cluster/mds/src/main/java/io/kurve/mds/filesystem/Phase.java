package io.kurve.mds.filesystem;

import io.kurve.core.metadata.SharedFileSystem.State;
import io.kurve.mds.volume.Binned;
import java.util.Optional;

/**
 * Where a file system is in its life.
 *
 * <pre>
 *   Creating --formatted--> Ready <--restore / delete--> Deleted
 *      |                                                   | purge, or its retention ends
 *      | failed or deleted        Emptying <--with a bucket+
 *      v                             |                     | without
 *   Destroying <---prefix is empty---+---------------------+
 *      |
 *      +--its metaserver is fenced--> the record is removed and the volumes are purged
 * </pre>
 *
 * A file system that snapshots or clones need is Retained until then, between its purge or its
 * replacement by a rollback and Emptying.
 */
public sealed interface Phase {
  record Creating() implements Phase {}

  record Ready() implements Phase {}

  record Deleted(Binned stay) implements Phase {}

  record Retained(boolean keepObjects) implements Phase {}

  record Emptying() implements Phase {}

  record Destroying(Optional<String> creationFailure) implements Phase {}

  default State state() {
    return switch (this) {
      case Creating _ -> State.CREATING;
      case Ready _ -> State.READY;
      case Deleted _ -> State.DELETED;
      case Retained _ -> State.RETAINED;
      case Emptying _, Destroying _ -> State.PURGING;
    };
  }

  default boolean hasName() {
    return this instanceof Creating || this instanceof Ready;
  }
}

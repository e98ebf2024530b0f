package io.kurve.core.metadata;

import io.kurve.core.id.StoreId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * The disks of one machine, for whoever decides which of them a cluster gets. Stages end
 * exceptionally with a {@link io.kurve.core.failure.KurveException}: NOT_FOUND when no disk has the
 * identity, REFUSED when it is not to be touched.
 */
public interface DiskAgent {

  /** Reads only. */
  CompletionStage<List<FoundDisk>> disks();

  /**
   * Makes this store of the disk. Given again it ends well, and touches nothing once a chunkserver
   * has opened the store.
   *
   * @param overwrite somebody has confirmed that what others left on this disk is to be destroyed;
   *     a store of the agent's own cluster never is
   */
  CompletionStage<Void> format(String identity, StoreId store, boolean overwrite);

  /** Leaves the disk without a signature, if it holds this store or none at all. */
  CompletionStage<Void> wipe(String identity, StoreId store);

  /**
   * @param store of the agent's own cluster, if it holds one; then there is no obstacle for that
   */
  record FoundDisk(
      Names names,
      long sizeBytes,
      String model,
      boolean rotational,
      Optional<Obstacle> obstacle,
      Optional<StoreId> store) {}

  /**
   * What a disk is known by; texts are empty where it has no such name.
   *
   * @param path today, such as /dev/sdb
   * @param links its names in /dev/disk/by-id, sorted
   * @param loop it is a loop device
   */
  record Names(
      String path, String serial, String wwn, List<String> links, boolean loop, Kind kind) {

    public Names {
      links = List.copyOf(links);
    }

    /** Of a local disk. */
    public Names(String path, String serial, String wwn, List<String> links, boolean loop) {
      this(path, serial, wwn, links, loop, Kind.LOCAL);
    }

    /** Its serial, else its WWN, else its first link; empty when it has none of them. */
    public String identity() {
      return Stream.concat(Stream.of(serial, wwn), links.stream())
          .filter(name -> !name.isEmpty())
          .findFirst()
          .orElse("");
    }
  }

  /** What a device is. Only a local disk that looks empty can be assumed to be nobody's. */
  enum Kind {
    /** A whole disk in the machine. */
    LOCAL,
    /** A whole disk that is reached over a network. */
    REMOTE,
    /** Made of other devices: a partition, a logical volume, a multipath map or an array. */
    DERIVED,
    /** The agent is of another release, and does not say. */
    UNKNOWN
  }

  /** Why a disk can't be used as it is. */
  record Obstacle(ObstacleKind kind, String text) {}

  /** For programs. */
  enum ObstacleKind {
    PARTITION_TABLE,
    FILE_SYSTEM,
    LVM,
    FOREIGN_SIGNATURE,
    MOUNTED,
    TOO_SMALL,
    READ_ONLY,
    UNREADABLE,
    NO_STABLE_NAME;

    /** Whether it is about what the disk holds, so that overwriting ends it. */
    public boolean isContent() {
      return switch (this) {
        case PARTITION_TABLE, FILE_SYSTEM, LVM, FOREIGN_SIGNATURE -> true;
        case MOUNTED, TOO_SMALL, READ_ONLY, UNREADABLE, NO_STABLE_NAME -> false;
      };
    }
  }
}

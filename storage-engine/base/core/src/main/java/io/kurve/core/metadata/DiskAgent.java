package io.kurve.core.metadata;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.StoreId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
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

  /**
   * Leaves the disk without a signature, if it holds this store or none at all. The store is found
   * even if its disk has another identity by now.
   */
  CompletionStage<Void> wipe(String identity, StoreId store);

  /**
   * Writes a random marker to one block of an empty disk; REFUSED if the disk holds anything. The
   * disk still counts as empty.
   *
   * @param overwrite as for {@link #format}: then the disk need not be empty
   * @return the fingerprint of the disk with this marker
   */
  CompletionStage<String> mark(String identity, boolean overwrite);

  /** Puts back what a marker has replaced; zeros if this process has not seen that. */
  CompletionStage<Void> unmark(String identity);

  /**
   * A digest of the start of the device, read past the cache. Reads only, also while it is in use.
   *
   * @param path as listed: several paths to one disk have the same identity
   */
  CompletionStage<String> fingerprint(String path);

  /**
   * The stores of all clusters that a chunkserver has opened, on disks and beside the agent's
   * folder. Reads only.
   */
  default CompletionStage<List<FoundStore>> stores() {
    return CompletableFuture.failedStage(
        new KurveException(ErrorCode.UNSUPPORTED, "this agent lists no stores", "upgrade it"));
  }

  /**
   * @param disk with the store's id
   * @param sequence from cluster format 4, this number rises every few seconds while a chunkserver
   *     runs on the store
   */
  record FoundStore(FoundDisk disk, ClusterId cluster, int format, long sequence) {
    public StoreId id() {
      return disk.store().orElseThrow();
    }
  }

  /**
   * @param store of the agent's own cluster, if it holds one; then there is no obstacle for that
   * @param unusedBytes by how much the disk has grown since that store was made
   */
  record FoundDisk(
      Names names,
      long sizeBytes,
      String model,
      boolean rotational,
      Optional<Obstacle> obstacle,
      Optional<StoreId> store,
      long unusedBytes) {

    /** A disk that has not grown. */
    public FoundDisk(
        Names names,
        long sizeBytes,
        String model,
        boolean rotational,
        Optional<Obstacle> obstacle,
        Optional<StoreId> store) {
      this(names, sizeBytes, model, rotational, obstacle, store, 0);
    }
  }

  /**
   * What a disk is known by; texts are empty where it has no such name.
   *
   * @param path today, such as /dev/sdb
   * @param links its names in /dev/disk/by-id, sorted
   * @param loop it is a loop device
   * @param pathLinks its names in /dev/disk/by-path, sorted
   * @param sharesSerial with a disk of the machine that has another WWN, as NVMe namespaces do
   */
  record Names(
      String path,
      String serial,
      String wwn,
      List<String> links,
      boolean loop,
      Kind kind,
      List<String> pathLinks,
      boolean sharesSerial) {

    public Names {
      links = List.copyOf(links);
      pathLinks = List.copyOf(pathLinks);
    }

    /** The names of a local disk. */
    public Names(String path, String serial, String wwn, List<String> links, boolean loop) {
      this(path, serial, wwn, links, loop, Kind.LOCAL, List.of(), false);
    }

    /** Its own serial, else its WWN, else its first link, else the kernel's name for it. */
    public String identity() {
      return Stream.of(List.of(sharesSerial ? "" : serial, wwn), links, pathLinks)
          .flatMap(List::stream)
          .filter(name -> !name.isEmpty())
          .findFirst()
          .orElse(path.substring(path.lastIndexOf('/') + 1));
    }

    /** Whether a link leads to it after a reboot too. */
    public boolean hasLink() {
      return !links.isEmpty() || !pathLinks.isEmpty();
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

package io.kurve.csi.controller;

import io.grpc.Status;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.FileSystemSnapshots.Source;
import io.kurve.core.metadata.FileSystems.NewFileSystem;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SnapshotHandle;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.core.object.Bucket;
import io.kurve.csi.call.Cluster;
import io.kurve.csi.call.CsiException;
import io.kurve.csi.call.Lookups;
import io.kurve.csi.v1.CapacityRange;
import io.kurve.csi.v1.VolumeContentSource;
import java.util.Optional;

/**
 * The snapshot or file system that a shared claim is cloned from.
 *
 * @param key names the source in request ids; a rollback does not change it
 */
record SharedCloneSource(Cluster cluster, Source source, String key) {

  /** Succeeds for a source that is gone: a retry must still find its clone. */
  static SharedCloneSource named(Cluster cluster, VolumeContentSource named) {
    if (!named.hasVolume()) {
      SnapshotHandle snapshot = CloneSource.snapshotIn(cluster, named);
      return new SharedCloneSource(
          cluster, new Source.OfSnapshot(snapshot.id()), "snapshot-" + snapshot.id().value());
    }
    return switch (CloneSource.volumeIn(cluster, named)) {
      case VolumeHandle volume -> throw needsBlockClass("volume " + volume + " is");
      case FileSystemHandle handle ->
          new SharedCloneSource(
              cluster,
              new Source.OfFileSystem(Lookups.currentId(cluster, handle)),
              "volume-" + handle.id());
    };
  }

  /**
   * The smallest quota in the range that holds the source.
   *
   * @throws CsiException INVALID_ARGUMENT if the class wants the clone elsewhere than its source
   */
  long checkedQuota(NewFileSystem wanted, CapacityRange range) {
    return switch (source) {
      case Source.OfFileSystem(var id) -> {
        SharedFileSystem origin = cluster.shared().ready(new FileSystemHandle(cluster.id(), id));
        yield checkedQuota(
            "file system " + origin.name(), origin, origin.quotaBytes(), wanted, range);
      }
      case Source.OfSnapshot(var id) -> {
        SnapshotCatalog catalog = new SnapshotCatalog(cluster);
        String handle = SnapshotHandle.Kind.SNAPSHOT.of(cluster.id(), id).toString();
        FileSystemSnapshot snapshot =
            catalog
                .findOfFileSystem(id)
                .orElseThrow(() ->
                    catalog.findOfVolume(id).isPresent()
                        ? needsBlockClass("snapshot " + handle + " is of")
                        : SnapshotCalls.noSnapshot(handle));
        yield checkedQuota(
            "snapshot " + snapshot.fullName(),
            snapshot.source(),
            snapshot.quotaBytes(),
            wanted,
            range);
      }
    };
  }

  private static long checkedQuota(
      String description,
      SharedFileSystem origin,
      long quotaBytes,
      NewFileSystem wanted,
      CapacityRange range) {
    if (!SharedCreations.isPlacedAsWanted(origin, wanted)) {
      throw new CsiException(
          Status.Code.INVALID_ARGUMENT,
          "%s is in %s, but the StorageClass asks for %s, and a clone stays with its source"
              .formatted(
                  description,
                  place(origin.pool(), origin.bucket()),
                  place(wanted.pool(), wanted.bucket())),
          "use a StorageClass with the source's pool and objectStore, or restore a backup");
    }
    Encryption.requireSame(description, origin.masterKey(), wanted.masterKey());
    return Sizes.quotaWithin(
        wanted.name(), Sizes.atLeast(description, quotaBytes, wanted.name(), range));
  }

  private static String place(String pool, Optional<Bucket> bucket) {
    return "pool " + pool + bucket.map(one -> " and " + one.url()).orElse("");
  }

  private static CsiException needsBlockClass(String subject) {
    return new CsiException(
        Status.Code.INVALID_ARGUMENT,
        subject + " a block volume, but the StorageClass is for shared file systems",
        "use the StorageClass of the source's claim");
  }
}

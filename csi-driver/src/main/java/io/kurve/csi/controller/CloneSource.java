package io.kurve.csi.controller;

import io.grpc.Status;
import io.kurve.core.failure.Stages;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.SnapshotHandle;
import io.kurve.core.metadata.Snapshots.Source;
import io.kurve.core.metadata.StorageHandle;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.core.security.MasterKeyName;
import io.kurve.csi.call.Cluster;
import io.kurve.csi.call.CsiException;
import io.kurve.csi.call.Parameters;
import io.kurve.csi.call.Use;
import io.kurve.csi.tool.Mkfs;
import io.kurve.csi.v1.VolumeContentSource;
import java.util.Optional;

/**
 * What a clone inherits from its snapshot or volume, and therefore what a claim may ask of it.
 *
 * @param description names the source in messages
 * @param fileSystem the type that is on record
 */
record CloneSource(
    String description,
    long sizeBytes,
    int logicalBlockBytes,
    Optional<String> fileSystem,
    Optional<MasterKeyName> masterKey) {

  /**
   * Does not ask the MDS: a retry must find its clone even if the source is gone by then.
   *
   * @param cluster that of the StorageClass
   */
  static Source named(Cluster cluster, VolumeContentSource source) {
    if (source.hasVolume()) {
      return switch (volumeIn(cluster, source)) {
        case VolumeHandle volume -> new Source.OfVolume(volume.volume());
        case FileSystemHandle shared -> throw needsSharedClass("volume " + shared + " is");
      };
    }
    return new Source.OfSnapshot(snapshotIn(cluster, source).id());
  }

  private static CsiException needsSharedClass(String subject) {
    return new CsiException(
        Status.Code.INVALID_ARGUMENT,
        subject + " a shared file system, but the StorageClass is for block volumes",
        "use the StorageClass of the source's claim");
  }

  static StorageHandle volumeIn(Cluster cluster, VolumeContentSource source) {
    StorageHandle volume = SnapshotCalls.source(source.getVolume().getHandle());
    requireIn(cluster, volume.cluster(), "volume " + volume);
    return volume;
  }

  static SnapshotHandle snapshotIn(Cluster cluster, VolumeContentSource source) {
    SnapshotHandle snapshot = SnapshotCalls.snapshot(source.getSnapshot().getHandle());
    requireIn(cluster, snapshot.cluster(), "snapshot " + snapshot);
    return snapshot;
  }

  private static void requireIn(Cluster cluster, ClusterId owner, String source) {
    if (!owner.equals(cluster.id())) {
      throw new CsiException(
          Status.Code.INVALID_ARGUMENT,
          "%s is not in KurveCluster %s, and a clone stays in its source's cluster"
              .formatted(source, cluster.name()),
          "use a StorageClass of the source's cluster, or restore a backup");
    }
  }

  static CloneSource read(Cluster cluster, Source source) {
    return switch (source) {
      case Source.OfSnapshot(var id) -> {
        Optional<FileSystemSnapshot> shared = new SnapshotCatalog(cluster).findOfFileSystem(id);
        if (shared.isPresent()) {
          throw needsSharedClass("snapshot " + shared.get().fullName() + " is of");
        }
        Snapshot snapshot = Stages.await(cluster.snapshots().snapshotById(id));
        yield new CloneSource(
            "snapshot " + snapshot.fullName(),
            snapshot.sizeBytes(),
            snapshot.logicalBlockBytes(),
            snapshot.formatted().map(Volume.Formatted::fileSystem),
            snapshot.masterKey());
      }
      case Source.OfVolume(var id) -> {
        Volume volume = Stages.await(cluster.provisioning().provisioned(id)).volume();
        yield new CloneSource(
            "volume " + volume.name(),
            volume.sizeBytes(),
            volume.logicalBlockBytes(),
            volume.formatted().map(Volume.Formatted::fileSystem),
            volume.masterKey());
      }
    };
  }

  /**
   * Returns the use with the file system that the clone will have.
   *
   * @param parameters of the clone's class, whose mkfsOptions are usually the source's. Only a node
   *     can see what the source really has.
   * @throws CsiException INVALID_ARGUMENT if the clone could never be used like that
   */
  Use complete(Use use, Parameters parameters) {
    String mkfsOptions = parameters.mkfsOptions();
    boolean sectorsGrow =
        use.manyNodes()
            && !parameters.migratable()
            && logicalBlockBytes != Creations.SHARED_BLOCK_BYTES;
    if (use.block() && sectorsGrow && use.manyWriters()) {
      throw new CsiException(
          Status.Code.INVALID_ARGUMENT,
          "%s has sectors of %d bytes, but a raw device for several writers needs %d"
              .formatted(description, logicalBlockBytes, Creations.SHARED_BLOCK_BYTES),
          "use ReadWriteOnce or ReadOnlyMany, or a source that was created for several nodes; for a virtual machine, use the StorageClass kurve-vm");
    }
    if (use.block() || fileSystem.isEmpty()) {
      return use;
    }
    String type = fileSystem.get();
    if (!use.fileSystem().isEmpty() && !use.fileSystem().equals(type)) {
      throw new CsiException(
          Status.Code.INVALID_ARGUMENT,
          "%s has %s, but the StorageClass asks for %s"
              .formatted(description, type, use.fileSystem()),
          "use a StorageClass with the fstype " + type);
    }
    if (sectorsGrow && new Mkfs(type, mkfsOptions).asksForSmallBlocks()) {
      throw new CsiException(
          Status.Code.INVALID_ARGUMENT,
          "a clone of %s for several nodes has sectors of %d bytes, too large for %s made with mkfsOptions '%s'"
              .formatted(description, Creations.SHARED_BLOCK_BYTES, type, mkfsOptions),
          "use ReadWriteOnce; if the source was made without these options, use a StorageClass without them");
    }
    return new Use(false, type, use.mountOptions(), use.mode());
  }
}

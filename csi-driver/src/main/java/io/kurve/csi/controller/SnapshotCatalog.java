package io.kurve.csi.controller;

import io.kurve.core.failure.Stages;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.metadata.ClaimSizes;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.Snapshot.Group;
import io.kurve.core.metadata.SnapshotHandle.Kind;
import io.kurve.core.metadata.StorageHandle;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.csi.call.Cluster;
import io.kurve.csi.call.Lookups;
import io.kurve.csi.v1.Snapshot;
import io.kurve.csi.v1.Timestamp;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A cluster's snapshots of volumes and of shared file systems, as CSI describes them. Both kinds
 * take their ids from one sequence, so their handles have one form (ADR 170). Recovery points
 * belong to their metaserver, and Kubernetes never sees them.
 */
record SnapshotCatalog(Cluster cluster) {

  List<Snapshot> all() {
    return Stream.concat(
            Stages.await(cluster.snapshots().listSnapshots(Optional.empty())).stream()
                .map(this::facts),
            ofFileSystems(Optional.empty()))
        .toList();
  }

  List<Snapshot> of(StorageHandle source) {
    return switch (source) {
      case VolumeHandle volume ->
          Lookups.find(cluster.snapshots().listSnapshots(Optional.of(volume.volume())))
              .orElse(List.of())
              .stream()
              .map(snapshot -> facts(snapshot, volume))
              .toList();
      case FileSystemHandle fileSystem -> ofFileSystems(Optional.of(fileSystem.id())).toList();
    };
  }

  Optional<Snapshot> find(SnapshotId id) {
    return findOfFileSystem(id).map(this::facts).or(() -> findOfVolume(id).map(this::facts));
  }

  Optional<FileSystemSnapshot> findOfFileSystem(SnapshotId id) {
    return Lookups.findIfSupported(cluster.shared().mds().fileSystemSnapshotById(id))
        .filter(SnapshotCatalog::isOfUser);
  }

  Optional<io.kurve.core.metadata.Snapshot> findOfVolume(SnapshotId id) {
    return Lookups.find(cluster.snapshots().snapshotById(id));
  }

  /** Without effect if there is no such snapshot. */
  void delete(SnapshotId id) {
    if (findOfFileSystem(id).isPresent()) {
      Stages.await(cluster.shared().mds().deleteFileSystemSnapshot(id));
    } else if (findOfVolume(id).isPresent()) {
      Stages.await(cluster.snapshots().deleteSnapshot(id));
    }
  }

  private Stream<Snapshot> ofFileSystems(Optional<Long> id) {
    return Lookups.findIfSupported(cluster.shared().mds().listFileSystemSnapshots(id))
        .orElse(List.of())
        .stream()
        .filter(SnapshotCatalog::isOfUser)
        .map(this::facts);
  }

  private static boolean isOfUser(FileSystemSnapshot snapshot) {
    return snapshot.kind() == FileSystemSnapshot.Kind.USER;
  }

  Snapshot facts(FileSystemSnapshot snapshot) {
    return facts(
        snapshot.id(),
        new FileSystemHandle(cluster.id(), snapshot.source().firstId()),
        ClaimSizes.smallestRequestForQuota(snapshot.quotaBytes()),
        snapshot.created(),
        snapshot.group());
  }

  private Snapshot facts(io.kurve.core.metadata.Snapshot snapshot) {
    return facts(snapshot, new VolumeHandle(cluster.id(), snapshot.volume()));
  }

  /**
   * @param volume as the caller knows it: a rollback changes a volume's id, but not the handle in
   *     its PersistentVolume
   */
  Snapshot facts(io.kurve.core.metadata.Snapshot snapshot, VolumeHandle volume) {
    return facts(
        snapshot.id(),
        volume,
        ClaimSizes.smallestRequestFor(snapshot.sizeBytes()),
        snapshot.created(),
        snapshot.group());
  }

  private Snapshot facts(
      SnapshotId id, StorageHandle source, long sizeBytes, Instant created, Optional<Group> group) {
    return Snapshot.newBuilder()
        .setHandle(Kind.SNAPSHOT.of(cluster.id(), id).toString())
        .setVolumeHandle(source.toString())
        .setSizeBytes(sizeBytes)
        .setCreated(
            Timestamp.newBuilder().setSeconds(created.getEpochSecond()).setNanos(created.getNano()))
        .setReady(true)
        .setGroupHandle(
            group.map(own -> Kind.GROUP.of(cluster.id(), own.id()).toString()).orElse(""))
        .build();
  }
}

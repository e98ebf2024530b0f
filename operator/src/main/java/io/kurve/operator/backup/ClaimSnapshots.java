package io.kurve.operator.backup;

import io.kurve.core.failure.Stages;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.FileSystemSnapshot.Kind;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.StorageHandle;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.operator.engine.Engine;
import java.util.List;
import java.util.Optional;

/** The snapshots of one claim, whether it has a block volume or a shared file system. */
sealed interface ClaimSnapshots {

  /**
   * @param fullName {@code VOLUME@NAME}
   */
  record Entry(SnapshotId id, String name, String fullName) {}

  static ClaimSnapshots of(Engine engine, StorageHandle handle) {
    return switch (handle) {
      case VolumeHandle volume -> new OfVolume(engine.snapshots(), volume.volume());
      case FileSystemHandle fileSystem -> new OfFileSystem(engine.fileSystems(), fileSystem);
    };
  }

  /** Oldest first. */
  List<Entry> list();

  void delete(SnapshotId snapshot);

  record OfVolume(Snapshots mds, VolumeId volume) implements ClaimSnapshots {
    @Override
    public List<Entry> list() {
      return Stages.await(mds.listSnapshots(Optional.of(volume))).stream()
          .map(OfVolume::entry)
          .toList();
    }

    @Override
    public void delete(SnapshotId snapshot) {
      Stages.await(mds.deleteSnapshot(snapshot));
    }

    static Entry entry(Snapshot snapshot) {
      return new Entry(snapshot.id(), snapshot.name(), snapshot.fullName());
    }
  }

  record OfFileSystem(FileSystems mds, FileSystemHandle handle) implements ClaimSnapshots {
    @Override
    public List<Entry> list() {
      return Stages.await(mds.listFileSystemSnapshots(Optional.of(handle.id()))).stream()
          .filter(snapshot -> snapshot.kind() == Kind.USER)
          .map(OfFileSystem::entry)
          .toList();
    }

    @Override
    public void delete(SnapshotId snapshot) {
      Stages.await(mds.deleteFileSystemSnapshot(snapshot));
    }

    static Entry entry(FileSystemSnapshot snapshot) {
      return new Entry(snapshot.id(), snapshot.name(), snapshot.fullName());
    }
  }
}

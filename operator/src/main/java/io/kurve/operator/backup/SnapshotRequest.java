package io.kurve.operator.backup;

import io.kurve.core.failure.Stages;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.FileSystemSnapshots;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.StorageHandle;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.core.metadata.VolumeSync;
import io.kurve.operator.engine.Engine;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;

/** The snapshots of one or more claims, at one instant and with one name. Calls may be repeated. */
record SnapshotRequest(Engine engine, List<StorageHandle> members, String name) {
  /**
   * Starts the sync, or tells its progress. Mounts of file systems take no part in a snapshot,
   * which has what they have committed.
   */
  VolumeSync.Progress sync() {
    return volumes().isEmpty()
        ? VolumeSync.Progress.COMPLETE
        : VolumeSync.poll(engine.snapshots(), requestId(), volumes());
  }

  /** In the order of the members. */
  List<ClaimSnapshots.Entry> take() {
    boolean isGroup = members.size() > 1;
    List<Long> fileSystems =
        members(FileSystemHandle.class)
            .map(handle -> handle.resolve(engine.fileSystems()).id())
            .toList();
    FileSystemSnapshots.Taken taken =
        fileSystems.isEmpty()
            ? new FileSystemSnapshots.Taken(
                List.of(),
                Stages.await(
                    engine.snapshots().createSnapshots(requestId(), volumes(), name, isGroup)))
            : Stages.await(
                engine
                    .fileSystems()
                    .createFileSystemSnapshots(
                        requestId(),
                        new FileSystemSnapshots.NewSnapshots(
                            name, fileSystems, volumes(), isGroup, FileSystemSnapshot.Kind.USER)));
    Iterator<Snapshot> ofVolumes = taken.volumes().iterator();
    Iterator<FileSystemSnapshot> ofFileSystems = taken.fileSystems().iterator();
    return members.stream()
        .map(member ->
            switch (member) {
              case VolumeHandle _ -> ClaimSnapshots.OfVolume.entry(ofVolumes.next());
              case FileSystemHandle _ -> ClaimSnapshots.OfFileSystem.entry(ofFileSystems.next());
            })
        .toList();
  }

  private List<VolumeId> volumes() {
    return members(VolumeHandle.class).map(VolumeHandle::volume).toList();
  }

  private <T> Stream<T> members(Class<T> kind) {
    return members.stream().filter(kind::isInstance).map(kind::cast);
  }

  private String requestId() {
    long first =
        switch (members.getFirst()) {
          case VolumeHandle volume -> volume.volume().value();
          case FileSystemHandle fileSystem -> fileSystem.id();
        };
    return "schedule/" + first + "/" + name;
  }
}

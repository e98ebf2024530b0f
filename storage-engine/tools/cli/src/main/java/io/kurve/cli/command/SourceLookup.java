package io.kurve.cli.command;

import static io.kurve.cli.command.VolumeCommand.call;

import io.kurve.admin.Connections;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Volume;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Finds the volume or snapshot that a snapshot or clone command names. */
record SourceLookup(Connections.Cluster servers) {
  VolumeId volume(String name) {
    return info(name).id();
  }

  Volume info(String name) {
    try {
      return call(servers.volumes().info(name)).volume();
    } catch (KurveException failure) {
      if (failure.code() == ErrorCode.NOT_FOUND && isFileSystem(name)) {
        throw new KurveException(
            ErrorCode.UNSUPPORTED,
            name + " is a shared file system, not a block volume",
            "use `kurve fs snapshot`, or `kurve fs create NEW --from " + name + "`",
            failure);
      }
      throw failure;
    }
  }

  private boolean isFileSystem(String name) {
    return call(servers.fileSystems().listFileSystems()).stream()
        .anyMatch(fileSystem -> fileSystem.name().equals(name));
  }

  Snapshot snapshot(SnapshotName name) {
    return call(servers.snapshots().snapshotByName(name.volume(), name.name()));
  }

  /**
   * @param id selects among the snapshots of several volumes that have had the same name
   */
  Snapshot snapshot(SnapshotName name, @Nullable Long id) {
    if (id == null) {
      return snapshot(name);
    }
    return call(servers.snapshots().listSnapshots(Optional.empty())).stream()
        .filter(one -> one.id().value() == id && one.fullName().equals(name.toString()))
        .findFirst()
        .orElseThrow(() ->
            new KurveException(
                ErrorCode.NOT_FOUND,
                "no snapshot " + name + " has the id " + id,
                "list the snapshots with `kurve snapshot list " + name.volume() + "`"));
  }
}

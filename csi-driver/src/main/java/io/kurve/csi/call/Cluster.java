package io.kurve.csi.call;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.FileSystemAccess;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.MountService;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.metadata.VolumeHostService;
import java.util.Map;
import java.util.function.Supplier;

/**
 * One Kurve cluster, as the driver reaches it.
 *
 * @param name of its KurveCluster
 * @param host the volume host of this node; a controller has none to call
 */
public record Cluster(
    String name,
    ClusterId id,
    Provisioning provisioning,
    VolumeAdmin volumes,
    Snapshots snapshots,
    Supplier<VolumeHostService> host,
    Shared shared) {

  /**
   * The same for shared file systems.
   *
   * @param objectStores the URL of each entry of the KurveCluster's spec.objectStores
   */
  public record Shared(
      FileSystems mds,
      FileSystemAccess access,
      Supplier<MountService> host,
      Map<String, String> objectStores) {

    /**
     * @throws KurveException NOT_FOUND unless it can be mounted
     */
    public SharedFileSystem ready(FileSystemHandle handle) {
      SharedFileSystem found = Stages.await(mds.fileSystemById(handle.id()));
      if (found.state() != SharedFileSystem.State.READY) {
        throw new KurveException(
            ErrorCode.NOT_FOUND,
            "file system " + found.name() + " is deleted, or is not created yet",
            "`kurve fs list` shows whether it can be restored");
      }
      return found;
    }
  }
}

package io.kurve.csi.call;

import io.grpc.Status;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.FileSystemAccess;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.MountService;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.Pools;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.metadata.VolumeHostService;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;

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
    Pools pools,
    Supplier<VolumeHostService> host,
    Shared shared) {

  /** The size of the largest volume that the pool can take now. */
  public long freeBytes(String pool) {
    return pool.equals(Pool.DEFAULT)
        ? Stages.await(provisioning.room())
        : existing(pool).availableBytes();
  }

  /**
   * Call this before a creation: an MDS without pools would ignore the pool.
   *
   * @throws CsiException FAILED_PRECONDITION, which the provisioner retries until the claim is
   *     deleted
   */
  public void requireUsable(String pool) {
    if (!pool.equals(Pool.DEFAULT) && existing(pool).copysets() == 0) {
      throw new CsiException(
          Status.Code.FAILED_PRECONDITION,
          "pool %s of KurveCluster %s has too few disks".formatted(pool, name),
          "see `kubectl get kurvepools,kurvedisks -o wide`");
    }
  }

  private Pool existing(String pool) {
    List<Pool> all = listPools();
    return all.stream()
        .filter(one -> one.name().equals(pool))
        .findAny()
        .orElseThrow(() ->
            new CsiException(
                Status.Code.FAILED_PRECONDITION,
                "KurveCluster %s has no pool %s; it has %s"
                    .formatted(
                        name,
                        pool,
                        all.isEmpty()
                            ? Pool.DEFAULT
                            : all.stream().map(Pool::name).collect(Collectors.joining(", "))),
                "correct pool in the StorageClass, or add the pool to spec.pools and check the condition PoolsReady"));
  }

  private List<Pool> listPools() {
    try {
      return Stages.await(pools.listPools());
    } catch (KurveException e) {
      if (e.code() != ErrorCode.UNSUPPORTED) {
        throw e;
      }
      return List.of(); // an MDS of a release without pools
    }
  }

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
      SharedFileSystem found = handle.resolve(mds);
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

package io.kurve.core.metadata;

import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * A volume host's API for shared file systems, on its unix socket. Paths are absolute, without
 * symbolic links, and as the host sees them. Stages end exceptionally with a {@link
 * io.kurve.core.failure.KurveException}.
 */
public interface MountService {
  /**
   * Ends when the mount can be used. Creates the directory if it is missing. Repeating the call
   * returns the same mount; a failed mount at the path is replaced. ALREADY_EXISTS if something
   * else is mounted there.
   */
  CompletionStage<Mounted> mount(String fileSystem, String path, boolean readOnly);

  /**
   * Ends when all pending data is committed and the session is closed. NOT_FOUND if this host has
   * no mount at the path. IN_USE while a program uses the mount. UNAVAILABLE if uploads are still
   * pending after some seconds: they continue, and the call can be repeated. The data of a mount
   * that died at the path, also in a reboot, is waited for too.
   *
   * @param force waiting and later calls on the mount fail, and pending data is not waited for
   */
  CompletionStage<Void> unmount(String path, boolean force);

  /** Never waits for a metaserver. */
  CompletionStage<List<Mounted>> list();

  /** Reads a file, or all files below a directory, into the host's disk cache. */
  CompletionStage<Warmed> warmup(String path);

  /**
   * @param problem why the mount has failed or its uploads are failing; otherwise empty
   * @param usage as the metaserver last reported it
   * @param pendingBytes written on this host and not yet committed
   */
  record Mounted(
      String fileSystem,
      String path,
      boolean readOnly,
      MountState state,
      String problem,
      MountUsage usage,
      long pendingBytes) {}

  record MountUsage(long quotaBytes, long usedBytes, long inodes) {}

  /**
   * @param done false after some seconds: the host continues, and the call can be repeated
   */
  record Warmed(boolean done, long bytes) {}

  enum MountState {
    READY,
    /** No longer in the directory tree, but pending data is still being uploaded. */
    DRAINING,
    /** Every call on the mount fails until it is mounted again. */
    FAILED
  }
}

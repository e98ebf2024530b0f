package io.kurve.backup;

import static io.kurve.core.failure.Stages.await;

import io.kurve.backup.spi.ClusterAccess;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.VolumeAdmin;
import java.util.Optional;

/** Finds one volume without listing the cluster's thousands. */
final class VolumeLookup {
  private VolumeLookup() {}

  /** Empty also for a volume in the recycle bin, and for a volume of a file system. */
  static Optional<VolumeAdmin.VolumeUse> active(ClusterAccess cluster, String name) {
    try {
      return Optional.of(await(cluster.volumes().info(name)));
    } catch (KurveException failure) {
      if (failure.code() != ErrorCode.NOT_FOUND) {
        throw failure;
      }
      return Optional.empty();
    }
  }
}

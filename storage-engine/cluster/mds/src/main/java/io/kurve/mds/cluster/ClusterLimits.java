package io.kurve.mds.cluster;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.unit.ByteSize;

/**
 * The largest cluster whose image fits the MDS's default heap, and whose lists fit one message
 * (docs/reference/defaults.md). Each method throws NO_SPACE if the cluster would be beyond a limit.
 */
public final class ClusterLimits {
  public static final int MAX_DISKS = 1_000;
  public static final int MAX_VOLUMES = 20_000;
  public static final long MAX_VOLUME_BYTES = 2L << 50;
  public static final int MAX_SNAPSHOTS = 50_000;

  private ClusterLimits() {}

  public static void checkDisks(String disk, long disks) {
    if (disks > MAX_DISKS) {
      throw beyond(
          "disk " + disk, MAX_DISKS + " disks", "remove a disk with `kurve disk remove DISK`");
    }
  }

  public static void checkVolumes(String volume, int volumes, long totalBytes) {
    String remedy = "delete volumes and purge deleted ones";
    if (volumes > MAX_VOLUMES) {
      throw beyond("volume " + volume, MAX_VOLUMES + " volumes", remedy);
    }
    if (totalBytes > MAX_VOLUME_BYTES) {
      throw beyond(
          "volume " + volume, new ByteSize(MAX_VOLUME_BYTES).toHuman() + " of volumes", remedy);
    }
  }

  public static void checkSnapshots(String snapshot, int snapshots) {
    if (snapshots > MAX_SNAPSHOTS) {
      throw beyond("snapshot " + snapshot, MAX_SNAPSHOTS + " snapshots", "delete snapshots");
    }
  }

  private static KurveException beyond(String object, String limit, String remedy) {
    return new KurveException(
        ErrorCode.NO_SPACE,
        object + " would exceed the cluster's limit of " + limit,
        remedy + ", or use another cluster");
  }
}

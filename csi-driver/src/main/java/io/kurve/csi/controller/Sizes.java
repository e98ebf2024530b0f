package io.kurve.csi.controller;

import io.grpc.Status;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Geometry;
import io.kurve.csi.call.Cluster;
import io.kurve.csi.call.CsiException;
import io.kurve.csi.call.Use;
import io.kurve.csi.v1.SizeRange;
import java.util.List;

/** From a range that is asked for to a size that a volume can have. */
final class Sizes {

  private static final long UNSAID_BYTES = 1L << 30;
  private static final long LARGEST_BYTES = 256L << 40;

  /** mkfs.xfs refuses less than 300 MB. */
  private static final long SMALLEST_XFS_BYTES = 304L << 20;

  private Sizes() {}

  /**
   * @throws CsiException OUT_OF_RANGE when there is none
   */
  static long within(String volume, SizeRange range, List<Use> uses) {
    if (range.getLeastBytes() < 0 || range.getMostBytes() < 0) {
      throw new CsiException(
          Status.Code.INVALID_ARGUMENT,
          "volume " + volume + " can't have a negative size",
          "request a positive size");
    }
    long granule = Geometry.VOLUME_GRANULE_BYTES;
    long most =
        range.getMostBytes() == 0 ? LARGEST_BYTES : Math.min(range.getMostBytes(), LARGEST_BYTES);
    long asked =
        range.getLeastBytes() == 0
            ? Math.min(UNSAID_BYTES, most - most % granule)
            : range.getLeastBytes();
    boolean xfs = uses.stream().anyMatch(use -> use.fileSystem().equals(Use.XFS));
    long granules = Math.ceilDiv(Math.max(asked, xfs ? SMALLEST_XFS_BYTES : granule), granule);
    if (granules > most / granule) {
      throw new CsiException(
          Status.Code.OUT_OF_RANGE,
          "volume %s has no valid size between %s and %s"
              .formatted(volume, new ByteSize(asked), new ByteSize(most)),
          "the size must be a multiple of 16Mi, up to 256Ti, and at least 304Mi for xfs");
    }
    return granules * granule;
  }

  /**
   * @param refusal the MDS's NO_SPACE
   */
  static CsiException noSpace(Status.Code code, Cluster cluster, KurveException refusal) {
    ByteSize free = new ByteSize(Stages.await(cluster.provisioning().room()));
    String where =
        "; run these commands after `kubectl --namespace KURVE_NAMESPACE exec %s-mds-0 --`"
            .formatted(cluster.name());
    return new CsiException(
        code,
        "KurveCluster %s has %s free: %s".formatted(cluster.name(), free, refusal.text()),
        refusal.cure() + (refusal.cure().contains("`") ? where : ""));
  }

  static boolean fits(long sizeBytes, SizeRange range) {
    return sizeBytes >= range.getLeastBytes()
        && (range.getMostBytes() == 0 || sizeBytes <= range.getMostBytes());
  }
}

package io.kurve.csi.controller;

import io.grpc.Status;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.ClaimSizes;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Geometry;
import io.kurve.csi.call.Cluster;
import io.kurve.csi.call.CsiException;
import io.kurve.csi.call.Use;
import io.kurve.csi.v1.CapacityRange;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** From a range that is asked for to a size that a volume can have. */
final class Sizes {

  private static final long UNSAID_BYTES = 1L << 30;
  private static final long LARGEST_BYTES = 256L << 40;

  private Sizes() {}

  /**
   * @throws CsiException OUT_OF_RANGE when there is none
   */
  static long within(String volume, CapacityRange range, List<Use> uses) {
    refuseNegative(volume, range);
    long granule = Geometry.VOLUME_GRANULE_BYTES;
    long most =
        range.getMostBytes() == 0 ? LARGEST_BYTES : Math.min(range.getMostBytes(), LARGEST_BYTES);
    long asked =
        range.getLeastBytes() == 0
            ? Math.min(UNSAID_BYTES, most - most % granule)
            : range.getLeastBytes();
    boolean xfs = uses.stream().anyMatch(use -> use.fileSystem().equals(Use.XFS));
    long granules =
        Math.ceilDiv(Math.max(asked, xfs ? ClaimSizes.SMALLEST_XFS_BYTES : granule), granule);
    if (granules > most / granule) {
      throw noSize(
          volume,
          asked,
          most,
          "the size must be a multiple of 16Mi, up to 256Ti, and at least 304Mi for xfs");
    }
    return granules * granule;
  }

  /**
   * The size of a clone: the smallest in the range that holds its source.
   *
   * @throws CsiException OUT_OF_RANGE when there is none
   */
  static long holding(CloneSource source, String volume, CapacityRange range, List<Use> uses) {
    return within(volume, atLeast(source.description(), source.sizeBytes(), volume, range), uses);
  }

  /**
   * The part of the range that holds a clone's source.
   *
   * @throws CsiException OUT_OF_RANGE when there is none
   */
  static CapacityRange atLeast(
      String source, long sourceBytes, String volume, CapacityRange range) {
    refuseNegative(volume, range);
    if (range.getMostBytes() != 0 && range.getMostBytes() < sourceBytes) {
      throw new CsiException(
          Status.Code.OUT_OF_RANGE,
          "volume %s can't be smaller than its source, %s".formatted(volume, source),
          "request at least " + new ByteSize(sourceBytes));
    }
    return range.toBuilder().setLeastBytes(Math.max(range.getLeastBytes(), sourceBytes)).build();
  }

  /**
   * The quota of a shared file system.
   *
   * @throws CsiException OUT_OF_RANGE when there is none
   */
  static long quotaWithin(String volume, CapacityRange range) {
    refuseNegative(volume, range);
    long most =
        range.getMostBytes() == 0
            ? SharedFileSystem.LARGEST_QUOTA_BYTES
            : Math.min(range.getMostBytes(), SharedFileSystem.LARGEST_QUOTA_BYTES);
    long asked = range.getLeastBytes() == 0 ? Math.min(UNSAID_BYTES, most) : range.getLeastBytes();
    long quota = Math.max(asked, SharedFileSystem.SMALLEST_QUOTA_BYTES);
    if (quota > most) {
      throw noSize(volume, asked, most, "the size of a shared file system must be 1Mi to 1Pi");
    }
    return quota;
  }

  private static CsiException noSize(String volume, long least, long most, String remedy) {
    return new CsiException(
        Status.Code.OUT_OF_RANGE,
        "volume %s has no valid size between %s and %s"
            .formatted(volume, new ByteSize(least), new ByteSize(most)),
        remedy);
  }

  private static void refuseNegative(String volume, CapacityRange range) {
    if (range.getLeastBytes() < 0 || range.getMostBytes() < 0) {
      throw new CsiException(
          Status.Code.INVALID_ARGUMENT,
          "volume " + volume + " can't have a negative size",
          "request a positive size");
    }
  }

  /**
   * Waits for a creation.
   *
   * @param pool is asked only for the message of a refusal
   * @throws CsiException RESOURCE_EXHAUSTED if the pool has no space for it
   */
  static <T> T awaitSpace(Cluster cluster, Supplier<String> pool, CompletionStage<T> creation) {
    try {
      return Stages.await(creation);
    } catch (KurveException e) {
      if (e.code() != ErrorCode.NO_SPACE) {
        throw e;
      }
      throw noSpace(Status.Code.RESOURCE_EXHAUSTED, cluster, pool.get(), e);
    }
  }

  /**
   * @param refusal the MDS's NO_SPACE
   */
  static CsiException noSpace(
      Status.Code code, Cluster cluster, String pool, KurveException refusal) {
    ByteSize free = new ByteSize(cluster.freeBytes(pool));
    return new CsiException(
        code,
        "KurveCluster %s has %s free%s: %s"
            .formatted(
                cluster.name(),
                free,
                pool.equals(Pool.DEFAULT) ? "" : " in pool " + pool,
                refusal.text()),
        refusal
            .cure()
            .replaceAll("`kurve ([^`]+)`", "`kubectl kurve $1 --cluster " + cluster.name() + "`"));
  }

  /**
   * To the resizer RESOURCE_EXHAUSTED means "may be under way": it would insist on this size after
   * the claim has been set back.
   */
  static CsiException notGrown(Cluster cluster, String pool, KurveException failure) {
    return failure.code() == ErrorCode.NO_SPACE
        ? noSpace(Status.Code.OUT_OF_RANGE, cluster, pool, failure)
        : CsiException.of(failure);
  }

  static boolean fits(long sizeBytes, CapacityRange range) {
    return sizeBytes >= range.getLeastBytes()
        && (range.getMostBytes() == 0 || sizeBytes <= range.getMostBytes());
  }
}

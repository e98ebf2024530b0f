package io.kurve.mds.volume;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.Volume;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.state.Image;
import io.kurve.mds.state.Versioned;

/**
 * How much volumes may have by their sizes, written or not.
 *
 * <pre>
 *   sizes of all volumes, deleted ones that can be had back too  <=  capacity of the pool * overcommit
 *   size of one volume                                           <=  capacity of the pool
 * </pre>
 *
 * One whose destruction has begun counts no more: nobody can stop that, and its space is on its
 * way. Snapshots count on top: with their extents, and at least with their volumes' {@link
 * #headroom}.
 */
public final class VolumeSpace {
  private final Image image;
  private final long extentBytes;

  /**
   * @param extentBytes the slots that hold what was written after snapshots
   */
  VolumeSpace(Image image, long extentBytes) {
    this.image = image;
    this.extentBytes = extentBytes;
  }

  /** The least that a volume with snapshots is expected to need for extents: a fifth of itself. */
  public static long headroom(long size) {
    return Math.ceilDiv(size, 5);
  }

  /** Of the largest volume that would not be refused; none before the pool is founded. */
  long availableBytes() {
    long capacity = SegmentAllocator.capacity(image).map(ByteSize::bytes).orElse(0L);
    long most =
        Math.clamp(
            image.table(VolumeTable.class).policy().limitBytes(capacity) - committedBytes(),
            0,
            capacity);
    return most - most % Geometry.VOLUME_GRANULE_BYTES;
  }

  /** What the sizes of all volumes come to. */
  private long committedBytes() {
    return bytes(Volume.State.ACTIVE) + binnedBytes() + retainedBytes() + snapshotBytes();
  }

  private long snapshotBytes() {
    SnapshotTable snapshots = image.table(SnapshotTable.class);
    long headroomChunks =
        image.table(VolumeTable.class).volumes().values().stream()
            .map(Versioned::record)
            .filter(volume ->
                volume.state() == Volume.State.ACTIVE && snapshots.hasSnapshots(volume.id()))
            .mapToLong(volume -> headroom(volume.sizeBytes() / Geometry.CHUNK_BYTES))
            .sum();
    return Math.max(extentBytes, headroomChunks * Geometry.CHUNK_BYTES);
  }

  /** A destroyed volume that stays for its snapshots can't map any more than it has. */
  private long retainedBytes() {
    VolumeTable volumes = image.table(VolumeTable.class);
    return volumes.volumes().values().stream()
        .map(Versioned::record)
        .filter(image.table(SnapshotTable.class)::retains)
        .mapToLong(volume -> volumes.describe(volume).mappedBytes())
        .sum();
  }

  private long binnedBytes() {
    return bytes(Volume.State.DELETED);
  }

  private long bytes(Volume.State state) {
    return image.table(VolumeTable.class).volumes().values().stream()
        .map(Versioned::record)
        .filter(volume -> volume.state() == state && !volume.isReader())
        .mapToLong(VolumeRecord::sizeBytes)
        .sum();
  }

  /**
   * @param beforeBytes what the volume has already
   * @throws KurveException NO_SPACE, or UNAVAILABLE before the pool is founded
   */
  public void refuseTooMuch(String name, long sizeBytes, long beforeBytes) {
    ByteSize capacity =
        SegmentAllocator.capacity(image)
            .orElseThrow(() ->
                new KurveException(
                    ErrorCode.UNAVAILABLE,
                    "there is no space for volume "
                        + name
                        + " yet: the pool is waiting for its disks to register",
                    "see `kurve cluster status`"));
    long others = committedBytes() - beforeBytes;
    long limit = image.table(VolumeTable.class).policy().limitBytes(capacity.bytes());
    if (sizeBytes > capacity.bytes()) {
      throw new KurveException(
          ErrorCode.NO_SPACE,
          "volume %s of %s is larger than the pool, which holds %s"
              .formatted(name, new ByteSize(sizeBytes).toExact(), capacity.toExact()),
          capacity.bytes() == 0
              ? "the pool's disks are too small: see `kurve cluster status`"
              : cure(Math.min(capacity.bytes(), limit - others), beforeBytes));
    }
    if (sizeBytes > limit - others) {
      throw new KurveException(
          ErrorCode.NO_SPACE,
          tooMuch(name, sizeBytes, others, capacity),
          cure(Math.min(capacity.bytes(), limit - others), beforeBytes));
    }
  }

  private String tooMuch(String name, long sizeBytes, long others, ByteSize capacity) {
    int percent = image.table(VolumeTable.class).policy().overcommitPercent();
    long limit = image.table(VolumeTable.class).policy().limitBytes(capacity.bytes());
    long binned = binnedBytes();
    return "volume %s of %s does not fit: all volumes would total %s%s, and the pool holds %s%s"
        .formatted(
            name,
            new ByteSize(sizeBytes).toExact(),
            new ByteSize(others + sizeBytes).toExact(),
            binned == 0
                ? ""
                : " (%s of it is in the recycle bin)".formatted(new ByteSize(binned).toExact()),
            capacity.toExact(),
            percent == 100
                ? ""
                : "; the overcommit limit is %s %% (%s)"
                    .formatted(percent, new ByteSize(limit).toExact()));
  }

  /**
   * Names what can be had, if that is any more than the volume has.
   *
   * @param mostBytes with regard to both bounds
   */
  private String cure(long mostBytes, long beforeBytes) {
    long granules = Math.max(0, mostBytes) / Geometry.VOLUME_GRANULE_BYTES;
    ByteSize most = new ByteSize(granules * Geometry.VOLUME_GRANULE_BYTES);
    return (most.bytes() <= beforeBytes ? "" : "ask for at most " + most.toArgument() + ", ")
        + "delete volumes, purge deleted ones, or add disks"
        + (binnedBytes() == 0
            ? ""
            : "; `kurve volume list --deleted` shows the recycle bin, and `kurve volume purge NAME`"
                + " frees a deleted volume's space now")
        + (snapshotBytes() == 0
            ? ""
            : "; snapshots count with " + new ByteSize(snapshotBytes()).toExact())
        + (retainedBytes() == 0
            ? ""
            : "; snapshots and clones keep %s of deleted or rolled-back volumes: see `kurve snapshot list`"
                .formatted(new ByteSize(retainedBytes()).toExact()))
        + (image.table(VolumeTable.class).volumes().values().stream()
                .anyMatch(volume -> volume.record().isHidden())
            ? "; file systems take space too, also deleted ones: see `kurve fs list`"
            : "");
  }
}

package io.kurve.mds.volume;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumePolicy;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.state.Image;
import io.kurve.mds.state.Versioned;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * How much the volumes of one pool may have by their sizes, written or not.
 *
 * <pre>
 *   sizes of all volumes, deleted ones that can be had back too  <=  capacity of the pool * overcommit
 *   size of one volume                                           <=  capacity of the pool
 * </pre>
 *
 * One whose destruction has begun counts no more: nobody can stop that, and its space is on its
 * way. Snapshots count on top: with their extents and their volumes' snapshot reserves (rule D12).
 * A pool without that policy counts the extents, and at least the volumes' {@link #headroom}.
 */
public final class VolumeSpace {
  private final Image image;
  private final PoolSpace pool;
  private @Nullable List<VolumeRecord> volumes;

  VolumeSpace(Image image, PoolSpace pool) {
    this.image = image;
    this.pool = pool;
  }

  public PoolSpace pool() {
    return pool;
  }

  /** The pool's volumes, in every state. */
  public Stream<VolumeRecord> volumes() {
    if (volumes == null) {
      volumes =
          image.table(VolumeTable.class).volumes().values().stream()
              .map(Versioned::record)
              .filter(volume -> volume.pool().equals(pool.layout().name()))
              .toList();
    }
    return volumes.stream();
  }

  public long capacityBytes() {
    return pool.capacity() * Geometry.CHUNK_BYTES;
  }

  /** Whether the overcommit factor would admit the pool's volumes with this capacity. */
  public boolean wouldFit(long capacityBytes) {
    return committedBytes() <= policy().limitBytes(capacityBytes);
  }

  /** Whether a segment that finds no space should wait for it instead of failing (rule 55). */
  boolean owesSpace() {
    return !mayOvercommit() || sizeBytes() <= capacityBytes();
  }

  /** Whether a segment in the wrong places could leave less capacity than the volumes are owed. */
  boolean needsAllCapacity() {
    long spareBytes = capacityBytes() - sizeBytes();
    return spareBytes >= 0 && spareBytes < Geometry.SEGMENT_BYTES * pool.layout().replicas();
  }

  /** What lost disks or growing snapshots have taken from volumes that were granted in full. */
  public long shortfallBytes() {
    return mayOvercommit() ? 0 : Math.max(0, sizeBytes() + extentBytes() - capacityBytes());
  }

  private boolean mayOvercommit() {
    return policy().overcommitPercent() > 100;
  }

  private VolumePolicy policy() {
    return image.table(VolumeTable.class).policy();
  }

  private long extentBytes() {
    return pool.extents() * Geometry.CHUNK_BYTES;
  }

  /** What the volumes take when all are written in full. */
  private long sizeBytes() {
    return bytes(Volume.State.ACTIVE) + binnedBytes() + retainedBytes();
  }

  /**
   * After chunks were placed where they lower the capacity.
   *
   * @throws KurveException NO_SPACE
   */
  void refuseLoss(String what, long addedBytes) {
    if (committedBytes() + addedBytes > policy().limitBytes(capacityBytes())) {
      throw new KurveException(
          ErrorCode.NO_SPACE,
          "%s must use particular disks, after which %s would hold only %s, too little for its volumes"
              .formatted(what, pool.layout().title(), new ByteSize(capacityBytes()).toExact()),
          "delete volumes, purge deleted ones, or add disks");
    }
  }

  /**
   * @throws KurveException UNAVAILABLE before the pool is founded
   */
  void requireFounded(String what) {
    if (pool.layout().copysets().isEmpty()) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE,
          "there is no space for %s yet: %s is waiting for its disks to register"
              .formatted(what, pool.layout().title()),
          "see `kurve cluster status`; `kurve pool list` shows whether another pool has disks");
    }
  }

  /** The least that a volume with snapshots is expected to need for extents: a fifth of itself. */
  public static long headroom(long size) {
    return Math.ceilDiv(size, 5);
  }

  /**
   * The size of the largest volume that would be accepted; zero before the pool is bootstrapped.
   */
  public long availableBytes() {
    long capacity = capacityBytes();
    long most = Math.clamp(policy().limitBytes(capacity) - committedBytes(), 0, capacity);
    return most - most % Geometry.VOLUME_GRANULE_BYTES;
  }

  /** What the sizes of all volumes come to. */
  private long committedBytes() {
    return sizeBytes() + snapshotBytes();
  }

  /** Empty for a pool from before format 3, until it is set. */
  public Optional<Integer> reservePercent() {
    return pool.layout().settings().snapshotReservePercent();
  }

  public boolean hasSnapshots() {
    return volumes().map(VolumeRecord::id).anyMatch(image.table(SnapshotTable.class)::hasSnapshots);
  }

  /**
   * The sum of the snapshot reserves; by the default percentage in a pool without that policy. A
   * volume in the recycle bin keeps its reserve, because restoring the volume is never refused.
   *
   * @param next volumes that are about to get a snapshot
   */
  public long reserveBytes(List<VolumeId> next) {
    return reserveBytes(volumes(), next);
  }

  private long reserveBytes(Stream<VolumeRecord> among, List<VolumeId> next) {
    SnapshotTable snapshots = image.table(SnapshotTable.class);
    return Geometry.CHUNK_BYTES
        * among
            .filter(volume -> volume.state() != Volume.State.DELETING)
            .filter(volume -> snapshots.hasSnapshots(volume.id()) || next.contains(volume.id()))
            .mapToLong(this::reserveSlots)
            .sum();
  }

  /** A file system's metadata has its full reserve under every policy, mapped yet or not. */
  private long reserveSlots(VolumeRecord volume) {
    VolumeTable table = image.table(VolumeTable.class);
    if (volume.isFileSystemMetadata()) {
      long unmappedBytes = volume.sizeBytes() - table.describe(volume).mappedBytes();
      return table.snapshotReserveSlots(volume.id(), 100) + unmappedBytes / Geometry.CHUNK_BYTES;
    }
    return table.snapshotReserveSlots(
        volume.id(), reservePercent().orElse(Pool.DEFAULT_SNAPSHOT_RESERVE_PERCENT));
  }

  /**
   * Describes what is missing if volumes, extents and snapshot reserves exceed the pool's limit.
   *
   * @param next as for {@link #reserveBytes}
   */
  public Optional<String> reserveShortage(List<VolumeId> next) {
    long reserve = reserveBytes(next);
    long limit = policy().limitBytes(capacityBytes());
    long missing = sizeBytes() + extentBytes() + reserve - limit;
    if (missing <= 0) {
      return Optional.empty();
    }
    return Optional.of(
        "%s lacks %s: its limit is %s, volumes take %s, snapshots hold %s, and the snapshot reserve needs %s"
            .formatted(
                pool.layout().title(),
                new ByteSize(missing),
                new ByteSize(limit),
                new ByteSize(sizeBytes()),
                new ByteSize(extentBytes()),
                new ByteSize(reserve)));
  }

  public String reserveRemedy() {
    return "delete snapshots (`kurve snapshot list` shows their space), delete and purge volumes, or add disks"
        + (reservePercent().orElse(0) > 0
            ? "; `kurve pool set %s --snapshot-reserve PERCENT` lowers the reserve, but writes may then wait sooner"
                .formatted(pool.layout().name())
            : "")
        + purgeHint();
  }

  private long snapshotBytes() {
    return snapshotBytes(_ -> true);
  }

  /** All extents, and the reserves of the chosen volumes. */
  private long snapshotBytes(Predicate<VolumeRecord> chosen) {
    if (reservePercent().isPresent()) {
      return extentBytes() + reserveBytes(volumes().filter(chosen), List.of());
    }
    SnapshotTable snapshots = image.table(SnapshotTable.class);
    long headroomChunks =
        volumes()
            .filter(chosen)
            .filter(volume ->
                volume.state() == Volume.State.ACTIVE && snapshots.hasSnapshots(volume.id()))
            .mapToLong(volume -> headroom(volume.sizeBytes() / Geometry.CHUNK_BYTES))
            .sum();
    return Math.max(extentBytes(), headroomChunks * Geometry.CHUNK_BYTES)
        + reserveBytes(volumes().filter(VolumeRecord::isFileSystemMetadata), List.of());
  }

  /** A destroyed volume that stays for its snapshots counts with the chunks that it holds. */
  private long retainedBytes() {
    return volumes()
        .filter(image.table(SnapshotTable.class)::retains)
        .mapToLong(volume -> image.table(VolumeTable.class).reservedBytes(volume.id()))
        .sum();
  }

  private long binnedBytes() {
    return bytes(Volume.State.DELETED);
  }

  private long bytes(Volume.State state) {
    return volumes()
        .filter(volume -> volume.state() == state && !volume.isReader())
        .mapToLong(VolumeRecord::sizeBytes)
        .sum();
  }

  /**
   * @param beforeBytes what the volume has already
   * @throws KurveException NO_SPACE, or UNAVAILABLE before the pool is founded
   */
  public void refuseTooMuch(String name, long sizeBytes, long beforeBytes) {
    requireFounded("volume " + name);
    ByteSize capacity = new ByteSize(capacityBytes());
    long others = committedBytes() - beforeBytes;
    long limit = policy().limitBytes(capacity.bytes());
    if (sizeBytes > capacity.bytes()) {
      throw new KurveException(
          ErrorCode.NO_SPACE,
          "volume %s of %s is larger than %s, which holds %s"
              .formatted(
                  name,
                  new ByteSize(sizeBytes).toExact(),
                  pool.layout().title(),
                  capacity.toExact()),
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

  /**
   * How much less a volume counts once a rollback has replaced it.
   *
   * @param keptBytes what stays for the volume's snapshots
   */
  public long freedByRollback(VolumeRecord replaced, long keptBytes) {
    long reserve = snapshotBytes() - snapshotBytes(other -> !other.id().equals(replaced.id()));
    return replaced.sizeBytes() + reserve - keptBytes;
  }

  /**
   * A rollback that takes no more than it frees is never refused.
   *
   * @param keptBytes as for {@link #freedByRollback}
   * @throws KurveException NO_SPACE
   */
  public void refuseRollback(VolumeRecord replaced, long keptBytes) {
    long added = replaced.sizeBytes() - freedByRollback(replaced, keptBytes);
    long missing = committedBytes() + added - policy().limitBytes(capacityBytes());
    if (added > 0 && missing > 0) {
      throw new KurveException(
          ErrorCode.NO_SPACE,
          "volume %s can't be rolled back: %s lacks %s, because the volume's snapshots keep %s beside the new content"
              .formatted(
                  replaced.name(),
                  pool.layout().title(),
                  new ByteSize(missing).toExact(),
                  new ByteSize(keptBytes).toExact()),
          "delete volumes, purge deleted ones, or add disks" + purgeHint());
    }
  }

  private String tooMuch(String name, long sizeBytes, long others, ByteSize capacity) {
    int percent = policy().overcommitPercent();
    long limit = policy().limitBytes(capacity.bytes());
    long binned = binnedBytes();
    return "volume %s of %s does not fit: all volumes would total %s%s, and %s holds %s%s"
        .formatted(
            name,
            new ByteSize(sizeBytes).toExact(),
            new ByteSize(others + sizeBytes).toExact(),
            binned == 0
                ? ""
                : " (%s of it is in the recycle bin)".formatted(new ByteSize(binned).toExact()),
            pool.layout().title(),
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
        + purgeHint()
        + (snapshotBytes() == 0
            ? ""
            : "; snapshots count with " + new ByteSize(snapshotBytes()).toExact())
        + (retainedBytes() == 0
            ? ""
            : "; snapshots and clones keep %s of deleted or rolled-back volumes: see `kurve snapshot list`"
                .formatted(new ByteSize(retainedBytes()).toExact()))
        + (volumes().anyMatch(VolumeRecord::isHidden)
            ? "; file systems take space too, also deleted ones: see `kurve fs list`"
            : "");
  }

  /** The end of a remedy; empty unless the recycle bin has a volume of this pool. */
  public String purgeHint() {
    return volumes()
        .filter(volume -> volume.state() == Volume.State.DELETED && !volume.isInternal())
        .max(Comparator.comparingLong(VolumeRecord::sizeBytes))
        .map(largest ->
            "; `kurve volume list --deleted` shows the recycle bin, and `kurve volume purge %s --id %d` permanently destroys its largest volume (%s)"
                .formatted(
                    largest.name(),
                    largest.id().value(),
                    new ByteSize(largest.sizeBytes()).toExact()))
        .orElse("");
  }
}

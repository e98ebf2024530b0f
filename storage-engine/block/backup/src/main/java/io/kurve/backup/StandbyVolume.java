package io.kurve.backup;

import static io.kurve.core.failure.Stages.await;

import io.kurve.backup.spi.ClusterAccess;
import io.kurve.backup.spi.Progress;
import io.kurve.client.BlockVolume;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.ExitCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.StandbyPoint;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.unit.Geometry;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.IntFunction;
import java.util.stream.Stream;

/** A standby volume, while this command is its only writer. Closing keeps the volume. */
final class StandbyVolume implements AutoCloseable {

  private final ClusterAccess cluster;
  private final Volume record;
  private final TemporaryVolume holder;
  private final BlockVolume opened;

  /**
   * Fences all other writers (rule R9). Fails if the volume has been promoted since the listing.
   */
  StandbyVolume(ClusterAccess cluster, VolumeAdmin.VolumeUse listed) {
    this.cluster = cluster;
    this.record = listed.volume();
    listed.attachments().forEach(this::fence);
    this.holder = new TemporaryVolume(cluster, record);
    holder.setKept(true);
    try {
      this.opened = holder.open();
      otherWriters().forEach(this::fence);
    } catch (KurveException failure) {
      holder.close();
      throw failure;
    }
  }

  static Optional<VolumeAdmin.VolumeUse> active(List<VolumeAdmin.VolumeUse> all, String name) {
    return named(all, name, Volume.State.ACTIVE).findFirst();
  }

  /** A standby that an interrupted promotion has left in the recycle bin. */
  static Optional<Volume> beingRenamed(List<VolumeAdmin.VolumeUse> all, String name) {
    return named(all, name, Volume.State.DELETED)
        .filter(StandbyPoint::isBeingRenamed)
        .map(VolumeAdmin.VolumeUse::volume)
        .findFirst();
  }

  static boolean isInRecycleBin(List<VolumeAdmin.VolumeUse> all, String name) {
    return named(all, name, Volume.State.DELETED).findAny().isPresent();
  }

  private static Stream<VolumeAdmin.VolumeUse> named(
      List<VolumeAdmin.VolumeUse> all, String name, Volume.State state) {
    return all.stream()
        .filter(use -> use.volume().name().equals(name) && use.volume().state() == state);
  }

  private void fence(Attachment attachment) {
    await(cluster.volumes().fence(attachment.id()));
  }

  /**
   * The other attachments that are not fenced. Only a shared volume can have such attachments.
   *
   * @throws KurveException FENCED if another command has taken the volume
   */
  private List<Attachment> otherWriters() {
    List<Attachment> all =
        VolumeLookup.active(cluster, record.name())
            .map(VolumeAdmin.VolumeUse::attachments)
            .orElse(List.of());
    if (all.stream()
        .noneMatch(one ->
            one.id().equals(opened.attachment())
                && (one.state() == Attachment.State.OPEN
                    || one.state() == Attachment.State.LEASE_EXPIRED))) {
      throw takenOver();
    }
    return all.stream()
        .filter(
            one -> !one.id().equals(opened.attachment()) && one.state() != Attachment.State.FENCED)
        .toList();
  }

  private void requireOnlyWriter() {
    if (!otherWriters().isEmpty()) {
      throw takenOver();
    }
  }

  private KurveException takenOver() {
    return new KurveException(
        ErrorCode.FENCED,
        "another command has taken volume " + record.name(),
        "run only one restore or promotion of a standby at a time");
  }

  BlockVolume blocks() {
    return opened;
  }

  int segments() {
    return Math.toIntExact(Math.ceilDiv(opened.volume().sizeBytes(), Geometry.SEGMENT_BYTES));
  }

  BitSet allBlocks(int segment) {
    return blocksBelow(opened.volume().sizeBytes(), segment);
  }

  static BitSet blocksBelow(long sizeBytes, int segment) {
    long count = sizeBytes / Geometry.BLOCK_BYTES - Place.ofSegment(segment).firstBlock();
    BitSet blocks = new BitSet();
    blocks.set(0, Math.clamp(count, 0, Place.SEGMENT_BLOCKS));
    return blocks;
  }

  List<StandbyPoint> points() {
    return StandbyPoint.list(cluster.snapshots(), record.id());
  }

  /**
   * For each segment, the blocks that may differ from the point, or from zeros if there is none. A
   * refused snapshot ends the run, because its point would be refused too.
   */
  IntFunction<BitSet> changesToApply(Optional<StandbyPoint> point, Workers workers) {
    return changes(
        takeComparison(StandbyPoint.comparisonName(opened.attachment())), point, workers);
  }

  /** The same for a promotion, which compares all blocks if the snapshot is refused (rule R6). */
  IntFunction<BitSet> changesToUndo(StandbyPoint point, Workers workers, Progress progress) {
    Snapshot present;
    try {
      present = takeComparison(StandbyPoint.promotionName(opened.attachment()));
    } catch (KurveException refusal) {
      if (ExitCode.of(refusal.code()) == ExitCode.UNAVAILABLE) {
        throw refusal;
      }
      progress.warn(
          "every block of volume %s is compared, because a snapshot was refused: %s"
              .formatted(record.name(), refusal.text()));
      return this::allBlocks;
    }
    return changes(present, Optional.of(point), workers);
  }

  /** Throws while the pool refuses snapshots of the volume, and so would refuse its next point. */
  void requireSnapshots() {
    Snapshot probe = takeComparison(StandbyPoint.comparisonName(opened.attachment()));
    await(cluster.snapshots().deleteSnapshot(probe.id()));
  }

  private Snapshot takeComparison(String name) {
    await(cluster.snapshots().listSnapshots(Optional.of(record.id()))).stream()
        .filter(StandbyPoint::isComparison)
        .forEach(leftover -> await(cluster.snapshots().deleteSnapshot(leftover.id())));
    return takeSnapshot(name);
  }

  private IntFunction<BitSet> changes(
      Snapshot present, Optional<StandbyPoint> point, Workers workers) {
    Snapshots snapshots = cluster.snapshots();
    Optional<SortedMap<Integer, SegmentChanges>> changes =
        point.isPresent()
            ? Changes.after(snapshots, workers, present, point.get().snapshot().id())
            : Optional.of(Changes.all(snapshots, workers, present).segments());
    // Fails if another command has deleted the snapshot during the comparison.
    await(snapshots.deleteSnapshot(await(snapshots.snapshotById(present.id())).id()));
    return segment ->
        changes
            .map(known ->
                Optional.ofNullable(known.get(segment))
                    .map(one -> one.blocks().changed())
                    .orElseGet(BitSet::new))
            .orElseGet(() -> allBlocks(segment));
  }

  /**
   * A snapshot after a takeover could hold another command's writes, so it does not stay (rule R5).
   */
  void addPoint(String name) {
    requireOnlyWriter();
    Snapshot taken = takeSnapshot(name);
    try {
      requireOnlyWriter();
    } catch (KurveException unproven) {
      await(cluster.snapshots().deleteSnapshot(taken.id()));
      throw unproven;
    }
  }

  private Snapshot takeSnapshot(String name) {
    return await(
            cluster.snapshots().createSnapshots(requestId(name), List.of(record.id()), name, false))
        .getFirst();
  }

  String requestId(String purpose) {
    return "standby-" + opened.attachment().value() + "-" + purpose;
  }

  Volume rename(String name) {
    requireOnlyWriter();
    return holder.keepAs(name, StandbyPoint.RENAMING_RETENTION);
  }

  @Override
  public void close() {
    holder.close();
  }
}

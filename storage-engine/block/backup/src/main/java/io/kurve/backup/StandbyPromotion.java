package io.kurve.backup;

import static io.kurve.core.failure.Stages.await;

import io.kurve.backup.spi.ClusterAccess;
import io.kurve.backup.spi.Progress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.RestoreVolumeNames;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.StandbyPoint;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.unit.Geometry;
import io.kurve.core.unit.Moment;
import java.time.Instant;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Turns standby volumes into ordinary ones that show one instant, without the bucket.
 *
 * <pre>
 *   fence ─► undo the writes after the chosen point ─► delete newer points ─► rename ─► delete all points
 * </pre>
 *
 * Each step ends for all volumes before the next begins. A renamed volume's newest point therefore
 * tells a repeated command which instant was chosen (rule R10).
 */
public final class StandbyPromotion {
  /**
   * @param taken empty if no volume was a standby any more
   */
  public record Promoted(List<Volume> volumes, Optional<Instant> taken) {}

  private final ClusterAccess cluster;
  private final Executor threads;
  private final Progress progress;

  /**
   * @param threads must not queue tasks
   */
  public StandbyPromotion(ClusterAccess cluster, Executor threads, Progress progress) {
    this.cluster = cluster;
    this.threads = threads;
    this.progress = progress;
  }

  /**
   * @param asOf the latest acceptable instant
   */
  public Promoted promote(List<String> names, Optional<Instant> asOf) {
    List<VolumeAdmin.VolumeUse> all = await(cluster.volumes().list());
    Map<String, VolumeAdmin.VolumeUse> members = new LinkedHashMap<>();
    names.forEach(name -> members.computeIfAbsent(name, _ -> find(all, name)));
    Map<String, Volume> promoted = new LinkedHashMap<>();
    members.forEach((name, use) -> promoted.put(name, use.volume()));
    List<String> waiting =
        members.keySet().stream()
            .filter(name -> StandbyVolume.active(all, name).isEmpty())
            .toList();
    Optional<Instant> taken = Optional.empty();
    if (!waiting.isEmpty()) {
      // Before the fence, so that a refused command does not end a running restore.
      Instant instant = commonInstant(promoted, asOf);
      taken = Optional.of(instant);
      members.keySet().retainAll(waiting);
      promoted.putAll(switchOver(members, instant));
    }
    promoted
        .values()
        .forEach(volume -> deletePoints(StandbyPoint.list(cluster.snapshots(), volume.id())));
    return new Promoted(List.copyOf(promoted.values()), taken);
  }

  private VolumeAdmin.VolumeUse find(List<VolumeAdmin.VolumeUse> all, String name) {
    String standbyName = RestoreVolumeNames.standby(name);
    Optional<VolumeAdmin.VolumeUse> standby =
        StandbyVolume.active(all, standbyName)
            .or(() ->
                StandbyVolume.beingRenamed(all, standbyName)
                    .map(deleted -> await(cluster.volumes().undelete(deleted.id(), standbyName)))
                    .map(StandbyPromotion::detached));
    Optional<VolumeAdmin.VolumeUse> named = StandbyVolume.active(all, name);
    if (standby.isPresent() && named.isPresent()) {
      throw new KurveException(
          ErrorCode.ALREADY_EXISTS,
          "standby %s cannot be promoted, because another volume has the name %s"
              .formatted(standbyName, name),
          "delete that volume first");
    }
    if (standby.isEmpty() && RestoreVolumeNames.isStandby(name)) {
      // Taking it for a promoted volume would delete its points.
      named = Optional.empty();
    }
    return Stream.concat(standby.stream(), named.stream())
        .findFirst()
        .orElseThrow(() ->
            new KurveException(
                ErrorCode.NOT_FOUND,
                "there is no standby of " + name,
                StandbyVolume.isInRecycleBin(all, standbyName)
                    ? "bring the deleted standby back with `kurve volume undelete %s`, and try again"
                        .formatted(standbyName)
                    : "give the name NEW of `kurve backup restore --standby`"));
  }

  private Instant commonInstant(Map<String, Volume> members, Optional<Instant> asOf) {
    Map<String, List<Instant>> times = new LinkedHashMap<>();
    members.forEach((name, volume) ->
        times.put(
            name,
            StandbyPoint.list(cluster.snapshots(), volume.id()).reversed().stream()
                .limit(volume.name().equals(name) ? 1 : Long.MAX_VALUE)
                .map(StandbyPoint::taken)
                .toList()));
    return times.values().stream()
        .flatMap(List::stream)
        .filter(time -> !time.isAfter(asOf.orElse(Instant.MAX)))
        .filter(time -> times.values().stream().allMatch(own -> own.contains(time)))
        .findFirst()
        .orElseThrow(() ->
            new KurveException(
                ErrorCode.NOT_FOUND,
                "no instant%s is completely applied to every named standby: %s"
                    .formatted(
                        asOf.map(limit -> " up to " + Moment.toHuman(limit)).orElse(""),
                        times.entrySet().stream()
                            .map(one -> describe(one.getKey(), one.getValue()))
                            .collect(Collectors.joining("; "))),
                (asOf.isPresent() ? "give a later --as-of, or " : "")
                    + "complete a run of `kurve backup restore --standby` for each; promote volumes that were not snapshotted together one by one"));
  }

  private static String describe(String name, List<Instant> newestFirst) {
    return newestFirst.isEmpty()
        ? name + " has none"
        : "%s has backups from %s to %s"
            .formatted(name, newestFirst.getLast(), newestFirst.getFirst());
  }

  private Map<String, Volume> switchOver(
      Map<String, VolumeAdmin.VolumeUse> standbys, Instant instant) {
    Map<String, StandbyVolume> held = new ConcurrentSkipListMap<>();
    try {
      // In parallel, because each fence and each snapshot can take seconds.
      Workers copies = new Workers(threads);
      new Workers(threads)
          .forEach(
              List.copyOf(standbys.entrySet()),
              standby -> {
                StandbyVolume volume = new StandbyVolume(cluster, standby.getValue());
                held.put(standby.getKey(), volume);
                Volume fenced = volume.blocks().volume();
                Snapshot point = pointAt(fenced, instant).snapshot();
                if (needsRollback(fenced, point)) {
                  volume.close();
                  volume = new StandbyVolume(cluster, detached(rollBack(fenced, point)));
                  held.put(standby.getKey(), volume);
                }
                undoWritesAfter(volume, instant, copies);
              });
      standbys.values().forEach(use -> deletePointsAfter(use.volume(), instant));
      Map<String, Volume> renamed = new TreeMap<>();
      held.forEach((name, volume) -> renamed.put(name, volume.rename(name)));
      return renamed;
    } finally {
      held.values().forEach(StandbyVolume::close);
    }
  }

  /** A node formats only a volume that has no segments, and no file system on record. */
  private boolean needsRollback(Volume volume, Snapshot point) {
    return point.formatted().isEmpty()
        && (volume.formatted().isPresent() || (volume.mappedBytes() > 0 && isBlank(point)));
  }

  private boolean isBlank(Snapshot point) {
    return LongStream.range(0, Math.ceilDiv(point.sizeBytes(), Geometry.SEGMENT_BYTES))
        .allMatch(segment ->
            await(cluster.snapshots().changedBlocks(point.id(), Optional.empty(), segment))
                .isEmpty());
  }

  private Volume rollBack(Volume volume, Snapshot point) {
    try {
      // With this request id, a delayed second promotion cannot roll the promoted volume back.
      return await(cluster.snapshots().rollback("promotion-" + volume.id().value(), point.id()));
    } catch (KurveException refusal) {
      if (refusal.code() != ErrorCode.NO_SPACE) {
        throw refusal;
      }
      // A volume without files must not hold up the rest of its group.
      progress.warn(
          "volume %s had no file system yet, and no node will format it: %s — recreate its claim"
              .formatted(volume.name(), refusal.text()));
      return volume;
    }
  }

  private static VolumeAdmin.VolumeUse detached(Volume volume) {
    return new VolumeAdmin.VolumeUse(volume, List.of(), Optional.empty(), Optional.empty());
  }

  private StandbyPoint pointAt(Volume volume, Instant instant) {
    return StandbyPoint.list(cluster.snapshots(), volume.id()).stream()
        .filter(one -> one.taken().equals(instant))
        .findFirst()
        .orElseThrow(() ->
            new KurveException(
                ErrorCode.IN_USE,
                "another command has deleted the chosen snapshot of volume " + volume.name(),
                "repeat the promotion"));
  }

  /** A rollback would reserve the volume's space a second time. */
  private void undoWritesAfter(StandbyVolume volume, Instant instant, Workers workers) {
    StandbyPoint point = pointAt(volume.blocks().volume(), instant);
    IntFunction<BitSet> changes = volume.changesToUndo(point, new Workers(threads), progress);
    List<Integer> segments =
        IntStream.range(0, volume.segments())
            .filter(segment -> !changes.apply(segment).isEmpty())
            .boxed()
            .toList();
    if (segments.isEmpty()) {
      return;
    }
    VolumePatcher patcher = new VolumePatcher(volume.blocks());
    Volume hidden =
        await(cluster.snapshots().createReader(volume.requestId("reader"), point.snapshot().id()));
    try (TemporaryVolume reader = new TemporaryVolume(cluster, hidden)) {
      SnapshotReader source = new SnapshotReader(reader.open());
      for (int segment : segments) {
        Place place = Place.ofSegment(segment);
        BitSet changed = changes.apply(segment);
        BitSet old =
            Bitmaps.intersection(
                changed, StandbyVolume.blocksBelow(point.snapshot().sizeBytes(), segment));
        workers.forEach(
            VolumePatcher.spans(old),
            span ->
                workers.withBuffer(
                    () -> patcher.patch(place, span, old, source.read(place, span, old))));
        patcher.zero(place, Bitmaps.difference(changed, old), workers);
      }
    }
  }

  private void deletePointsAfter(Volume volume, Instant instant) {
    deletePoints(
        StandbyPoint.list(cluster.snapshots(), volume.id()).stream()
            .dropWhile(point -> !point.taken().equals(instant))
            .skip(1)
            .toList());
  }

  private void deletePoints(List<StandbyPoint> points) {
    points.forEach(point -> await(cluster.snapshots().deleteSnapshot(point.snapshot().id())));
  }
}

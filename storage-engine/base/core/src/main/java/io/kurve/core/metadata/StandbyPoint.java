package io.kurve.core.metadata;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.VolumeId;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.ResolverStyle;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A snapshot of a standby volume that equals a backup. Its name is {@code TIME-ORIGIN-BACKUP}, so a
 * standby needs no record of its own (ADR 212). ORIGIN is the source, followed by the creation.
 *
 * @param taken when the source's snapshot was taken
 * @param source six hex digits that identify the source's cluster and the volume's name
 * @param creation four hex digits that tell volumes of one name apart
 * @param backup the backup's id
 */
public record StandbyPoint(
    Snapshot snapshot, Instant taken, String source, String creation, String backup) {
  /** The creation of a backup that does not record when its volume was created. */
  public static final String UNKNOWN_CREATION = "0000";

  /** Begins the name of a standby volume. The name after its promotion and a hash follow. */
  public static final String VOLUME_PREFIX = "standby-";

  private static final String COMPARISON = "comparison-";
  private static final String PROMOTION = "promotion-";
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd-HHmmss.SSS")
          .withZone(ZoneOffset.UTC)
          .withResolverStyle(ResolverStyle.LENIENT);
  private static final Pattern NAME =
      Pattern.compile("(\\d{8}-\\d{6}\\.\\d{3})-([0-9a-f]{6})([0-9a-f]{4})-([0-9a-f]{32})");

  public static String name(Instant taken, String source, String creation, String backup) {
    return TIME.format(taken) + "-" + source + creation + "-" + backup;
  }

  /** In the order of their application, which a wrong date at the source does not change. */
  public static List<StandbyPoint> list(Snapshots mds, VolumeId volume) {
    return Stages.await(mds.listSnapshots(Optional.of(volume))).stream()
        .flatMap(snapshot -> of(snapshot).stream())
        .sorted(Comparator.comparing(point -> point.snapshot().id()))
        .toList();
  }

  /**
   * Moves standbys to the recycle bin, and deletes their points, also those of a purged volume.
   *
   * @return whether there was anything to delete
   */
  public static boolean deleteStandbys(
      VolumeAdmin volumes, Snapshots snapshots, Predicate<String> volumeName) {
    List<Snapshot> points =
        Stages.await(snapshots.listSnapshots(Optional.empty())).stream()
            .filter(one ->
                volumeName.test(one.volumeName()) && (of(one).isPresent() || isComparison(one)))
            .toList();
    boolean found = !points.isEmpty();
    for (VolumeAdmin.VolumeUse use : Stages.await(volumes.list())) {
      Volume volume = use.volume();
      if (!volumeName.test(volume.name())) {
        continue;
      }
      boolean wasBeingRenamed =
          volume.state() == Volume.State.DELETED
              && points.stream().anyMatch(point -> point.volume().equals(volume.id()));
      if (wasBeingRenamed) {
        // An interrupted promotion has given the volume a retention of years.
        var _ = Stages.await(volumes.undelete(volume.id(), volume.name()));
      }
      if (wasBeingRenamed || volume.state() == Volume.State.ACTIVE) {
        use.attachments().forEach(attachment -> Stages.await(volumes.fence(attachment.id())));
        if (Stages.await(volumes.list()).stream()
            .map(VolumeAdmin.VolumeUse::volume)
            .anyMatch(now -> now.id().equals(volume.id()) && !now.name().equals(volume.name()))) {
          throw new KurveException(
              ErrorCode.IN_USE,
              "standby " + volume.name() + " has just been promoted, and is not deleted",
              "see `kurve volume list`");
        }
        Stages.await(volumes.delete(volume.id(), Optional.empty()));
        found = true;
      }
    }
    points.forEach(point -> Stages.await(snapshots.deleteSnapshot(point.id())));
    return found;
  }

  /** The name of the temporary snapshot by which a command finds the writes since a point. */
  public static String comparisonName(AttachmentId command) {
    return COMPARISON + command.value();
  }

  /** The same for a promotion. */
  public static String promotionName(AttachmentId command) {
    return PROMOTION + command.value();
  }

  public static boolean isComparison(Snapshot snapshot) {
    return snapshot.name().matches("(" + COMPARISON + "|" + PROMOTION + ")\\d+");
  }

  /** Nothing writes to the volume while such a snapshot exists, so it needs no reserve. */
  public static boolean isOfPromotion(String volumeName, String snapshotName) {
    return RestoreVolumeNames.isStandby(volumeName) && snapshotName.matches(PROMOTION + "\\d+");
  }

  private static Optional<StandbyPoint> of(Snapshot snapshot) {
    return Optional.of(NAME.matcher(snapshot.name()))
        .filter(Matcher::matches)
        .map(name ->
            new StandbyPoint(
                snapshot,
                TIME.parse(name.group(1), Instant::from),
                name.group(2),
                name.group(3),
                name.group(4)));
  }
}

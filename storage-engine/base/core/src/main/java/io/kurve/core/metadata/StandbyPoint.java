package io.kurve.core.metadata;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.VolumeId;
import java.time.Duration;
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

  /** A standby may be the only copy, so an interrupted renaming must not let it expire. */
  public static final Duration RENAMING_RETENTION = VolumePolicy.MAX_RETENTION;

  /** Only the time that is left tells an abandoned standby from one that is being renamed. */
  private static final Duration MAX_ABANDONED_TIME = RENAMING_RETENTION.dividedBy(2);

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

  /** Whether an interrupted promotion has left the standby in the recycle bin. */
  public static boolean isBeingRenamed(VolumeAdmin.VolumeUse standby) {
    return standby.bin().filter(bin -> bin.left().compareTo(MAX_ABANDONED_TIME) > 0).isPresent();
  }

  /**
   * Moves standbys to the recycle bin. Their points stay, because a promotion needs them after an
   * undelete. The MDS deletes the points when it destroys the volume (rule R14).
   *
   * @return whether there was anything to delete
   */
  public static boolean deleteStandbys(
      VolumeAdmin volumes, Snapshots snapshots, Predicate<String> volumeName) {
    boolean found = false;
    for (VolumeAdmin.VolumeUse use : Stages.await(volumes.list())) {
      if (volumeName.test(use.volume().name())
          && (use.volume().state() == Volume.State.ACTIVE || isBeingRenamed(use))) {
        moveToRecycleBin(volumes, use);
        found = true;
      }
    }
    return deleteOrphans(volumes, snapshots, volumeName) || found;
  }

  private static void moveToRecycleBin(VolumeAdmin volumes, VolumeAdmin.VolumeUse use) {
    Volume volume = use.volume();
    if (isBeingRenamed(use)) {
      var _ = Stages.await(volumes.undelete(volume.id(), volume.name()));
    }
    use.attachments().forEach(attachment -> Stages.await(volumes.fence(attachment.id())));
    if (Stages.await(volumes.list()).stream()
        .map(VolumeAdmin.VolumeUse::volume)
        .anyMatch(now -> now.id().equals(volume.id()) && !now.name().equals(volume.name()))) {
      throw new KurveException(
          ErrorCode.IN_USE,
          "standby " + volume.name() + " has just been promoted, and is not deleted",
          "see `kurve volume list`");
    }
    boolean looksLikeRenaming =
        Stages.await(volumes.policy()).retention().compareTo(MAX_ABANDONED_TIME) > 0;
    Stages.await(
        volumes.delete(
            volume.id(), looksLikeRenaming ? Optional.of(MAX_ABANDONED_TIME) : Optional.empty()));
  }

  /** An MDS before 0.7.0 keeps the points of a destroyed standby. */
  private static boolean deleteOrphans(
      VolumeAdmin volumes, Snapshots snapshots, Predicate<String> volumeName) {
    List<Snapshot> points =
        Stages.await(snapshots.listSnapshots(Optional.empty())).stream()
            .filter(one ->
                volumeName.test(one.volumeName()) && isOfStandby(one.volumeName(), one.name()))
            .toList();
    List<Volume> alive =
        Stages.await(volumes.list()).stream()
            .map(VolumeAdmin.VolumeUse::volume)
            .filter(volume -> volume.state() != Volume.State.DELETING)
            .toList();
    // A rollback may have changed the id between the two lists, but not the name.
    List<Snapshot> orphans =
        points.stream()
            .filter(point ->
                alive.stream()
                    .noneMatch(volume ->
                        volume.id().equals(point.volume())
                            || volume.name().equals(point.volumeName())))
            .toList();
    orphans.forEach(point -> Stages.await(snapshots.deleteSnapshot(point.id())));
    return !orphans.isEmpty();
  }

  /** Whether a standby has taken this snapshot for its own use. */
  public static boolean isOfStandby(String volumeName, String snapshotName) {
    return RestoreVolumeNames.isStandby(volumeName)
        && (NAME.matcher(snapshotName).matches() || isComparison(snapshotName));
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
    return isComparison(snapshot.name());
  }

  private static boolean isComparison(String snapshotName) {
    return snapshotName.matches("(" + COMPARISON + "|" + PROMOTION + ")\\d+");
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

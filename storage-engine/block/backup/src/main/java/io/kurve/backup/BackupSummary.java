package io.kurve.backup;

import io.kurve.backup.ClaimBackups.Candidate;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.BackupLabelKeys;
import java.time.Instant;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What is needed to order and choose backups. A search keeps one for each backup, so the id and the
 * time are numbers: a summary takes about 150 bytes, and a {@link Backup} about 3 KiB.
 *
 * @param warning why the backup is passed over
 */
record BackupSummary(
    Series series,
    long idHigh,
    long idLow,
    String snapshotName,
    long snapshotId,
    long takenMillis,
    boolean isComplete,
    Optional<String> warning) {
  static final Comparator<BackupSummary> BY_ID =
      (a, b) ->
          a.idHigh == b.idHigh
              ? Long.compareUnsigned(a.idLow, b.idLow)
              : Long.compareUnsigned(a.idHigh, b.idHigh);

  static final Comparator<BackupSummary> BY_TIME =
      Comparator.comparingLong(BackupSummary::takenMillis).thenComparing(BY_ID);

  private static final int HALF_ID_DIGITS = 16;

  /**
   * What the successive backups of a claim have in common.
   *
   * @param labels only those that the choice depends on
   */
  record Series(
      String volume, boolean isFileSystem, ClusterId cluster, Map<String, String> labels) {}

  /** The backup must have a description. */
  static BackupSummary of(Backup backup) {
    return of(new Candidate(backup, false), UnaryOperator.identity());
  }

  /**
   * @param share may return an equal series that is already in memory
   */
  static BackupSummary of(Candidate candidate, UnaryOperator<Series> share) {
    Backup backup = candidate.backup();
    Map<String, String> all = backup.description().orElseThrow().labels();
    Map<String, String> labels =
        Stream.of(
                BackupLabelKeys.NAMESPACE,
                BackupLabelKeys.CLAIM,
                BackupLabelKeys.SCHEDULE,
                BackupLabelKeys.GROUP_SIZE)
            .filter(all::containsKey)
            .collect(Collectors.toUnmodifiableMap(key -> key, candidate::label));
    Description.Source source = candidate.source();
    String id = backup.id().value();
    return new BackupSummary(
        share.apply(
            new Series(backup.name().volume(), candidate.isFileSystem(), source.cluster(), labels)),
        HexFormat.fromHexDigitsToLong(id, 0, HALF_ID_DIGITS),
        HexFormat.fromHexDigitsToLong(id, HALF_ID_DIGITS, id.length()),
        backup.name().snapshot(),
        source.snapshot().value(),
        source.taken().toEpochMilli(),
        backup.state() == Backup.State.COMPLETE,
        Backups.passedOverWarning(backup));
  }

  /** The summary of the same backup, which has turned out not to be complete. */
  BackupSummary passedOver(Optional<String> reason) {
    return new BackupSummary(
        series, idHigh, idLow, snapshotName, snapshotId, takenMillis, false, reason);
  }

  /** Whether a later listing shows that the backup has been finished or damaged. */
  boolean hasChangedIn(Catalog.Entry entry) {
    return isComplete
        ? entry.has(Catalog.Mark.DAMAGED)
        : warning.isEmpty() && entry.has(Catalog.Mark.MANIFEST);
  }

  BackupId id() {
    return new BackupId(HexFormat.of().toHexDigits(idHigh) + HexFormat.of().toHexDigits(idLow));
  }

  BackupName name() {
    return new BackupName(volume(), snapshotName);
  }

  BackupPlace place() {
    return new BackupPlace(volume(), id());
  }

  String volume() {
    return series.volume();
  }

  boolean isFileSystem() {
    return series.isFileSystem();
  }

  ClusterId cluster() {
    return series.cluster();
  }

  Instant taken() {
    return Instant.ofEpochMilli(takenMillis);
  }

  String namespace() {
    return label(BackupLabelKeys.NAMESPACE);
  }

  String claim() {
    return label(BackupLabelKeys.CLAIM);
  }

  String schedule() {
    return label(BackupLabelKeys.SCHEDULE);
  }

  String groupSize() {
    return label(BackupLabelKeys.GROUP_SIZE);
  }

  boolean isOfClaim() {
    return !namespace().isEmpty() && !claim().isEmpty();
  }

  boolean isGrouped() {
    return !groupSize().isEmpty();
  }

  private String label(String key) {
    return series.labels().getOrDefault(key, "");
  }
}

package io.kurve.cli.command;

import io.kurve.backup.Backup;
import io.kurve.backup.Chronology;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Chooses backups by the time of their snapshots. */
final class BackupTimeOptions {
  static final String AS_OF_HELP =
      "only backups of snapshots taken up to this second, such as 2030-01-31T12:00:00Z";

  @Option(names = "--as-of", paramLabel = "TIME", description = AS_OF_HELP)
  @Nullable Instant asOf;

  @Option(
      names = "--newest",
      description =
          "only the finished backup with the newest snapshot; a damaged one only if there is no other")
  boolean newest;

  /** Without {@code --as-of}, the newest backup is the one that was really made last. */
  List<BackupView> select(List<Backup> backups, Chronology chronology) {
    return newest && asOf == null
        ? newestOf(BackupOutput.views(backups.stream().sorted(chronology.order()).toList()))
        : select(BackupOutput.views(backups));
  }

  List<BackupView> select(List<BackupView> backups) {
    List<BackupView> inTime = backups.stream().filter(this::isInTime).toList();
    return newest
        ? newestOf(
            inTime.stream()
                .sorted(Comparator.comparing(backup -> backup.taken().orElse(Instant.MIN)))
                .toList())
        : inTime;
  }

  /**
   * An unreadable backup can be the newest, so that nobody gets an older one without noticing. A
   * damaged one has been reported by its verification, and is only the last resort.
   */
  private static List<BackupView> newestOf(List<BackupView> oldestFirst) {
    return oldestFirst.reversed().stream()
        .filter(backup -> !backup.state().equals("incomplete"))
        .sorted(Comparator.comparing(backup -> backup.state().equals("damaged")))
        .limit(1)
        .toList();
  }

  private boolean isInTime(BackupView backup) {
    Instant limit = asOf;
    return limit == null
        || backup
            .taken()
            .filter(taken -> !taken.truncatedTo(ChronoUnit.SECONDS).isAfter(limit))
            .isPresent();
  }
}

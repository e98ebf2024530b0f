package io.kurve.cli.command;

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

  /**
   * An unreadable backup can be the newest, so that nobody gets an older one without noticing. A
   * damaged one has been reported by its verification, and is only the last resort.
   */
  List<BackupView> select(List<BackupView> backups) {
    List<BackupView> inTime = backups.stream().filter(this::isInTime).toList();
    if (!newest) {
      return inTime;
    }
    return inTime.stream()
        .filter(backup -> !backup.state().equals("incomplete"))
        .max(
            Comparator.comparing((BackupView backup) -> !backup.state().equals("damaged"))
                .thenComparing(backup -> backup.taken().orElse(Instant.MIN)))
        .stream()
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

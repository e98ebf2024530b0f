package io.kurve.backup;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.unit.Moment;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * How a command names a backup.
 *
 * @param id needed only if the name is ambiguous
 */
public record Selection(BackupName name, Optional<BackupId> id) {
  static Selection of(Backup backup) {
    return new Selection(backup.name(), Optional.of(backup.id()));
  }

  boolean matches(Catalog.Entry entry) {
    return entry.name().equals(name) && id.map(entry.id()::equals).orElse(true);
  }

  /**
   * The backups with this name, oldest first, if all are known to be of one snapshot. Incomplete
   * and unreadable ones count too, because the user may mean one of those.
   */
  List<Catalog.Described> unambiguous(Catalog catalog, List<Catalog.Entry> entries) {
    List<Catalog.Described> found =
        catalog.describe(
            entries.stream().filter(entry -> matches(entry) && !entry.isEnded()).toList());
    List<Optional<Description.Source>> sources =
        found.stream()
            .map(one -> one.backup().description().map(Description::source))
            .distinct()
            .toList();
    if (found.size() > 1 && (sources.size() > 1 || sources.getFirst().isEmpty())) {
      throw ambiguous(found);
    }
    return found;
  }

  KurveException ambiguous(List<Catalog.Described> candidates) {
    return new KurveException(
        ErrorCode.INVALID_ARGUMENT,
        "%d backups have the name %s: %s"
            .formatted(
                candidates.size(),
                name,
                candidates.stream()
                    .map(one -> candidate(one.backup()))
                    .collect(Collectors.joining("; "))),
        "choose one with --id ID");
  }

  private static String candidate(Backup backup) {
    return "%s (%s%s)"
        .formatted(
            backup.id(),
            backup.state().name().toLowerCase(Locale.ROOT),
            backup
                .description()
                .map(Description::source)
                .map(source ->
                    ", taken " + Moment.toHuman(source.taken()) + " in cluster " + source.cluster())
                .orElse(""));
  }

  KurveException notFound() {
    return new KurveException(
        ErrorCode.NOT_FOUND,
        "the bucket has no backup " + name + id.map(wanted -> " with id " + wanted).orElse(""),
        "list the backups with `kurve backup list --s3 URL`, or those of file systems with `kurve fs backup list --s3 URL`");
  }
}

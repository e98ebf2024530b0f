package io.kurve.backup;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Joins the backups of file systems' metadata to those of their data (ADR 169). */
final class DataParts implements Backups.Parts {
  /** In the labels of the metadata's backup: the id of the data's backup. */
  static final String LABEL = FileSystemLabels.PREFIX + "data";

  private final Catalog metadata;
  private final Catalog data;
  private final boolean mayHideFolders;

  DataParts(Repository metadata, Repository data) {
    this.metadata = new Catalog(metadata);
    this.data = new Catalog(data);
    this.mayHideFolders = metadata.mayHideFolders();
  }

  static Optional<String> partId(Backup backup) {
    return backup.description().map(description -> description.labels().get(LABEL));
  }

  /**
   * @throws KurveException BAD_STORE if the backup's data is not listed
   */
  Backup partOf(Backup backup) {
    return data
        .describe(finished(backup.name().volume()).filter(entry -> isPart(entry, backup)).toList())
        .stream()
        .map(Catalog.Described::backup)
        .findFirst()
        .orElseThrow(() -> missing(backup));
  }

  private Stream<Catalog.Entry> finished(String fileSystem) {
    return data.entries(fileSystem).stream()
        .filter(entry -> !entry.isEnded() && entry.has(Catalog.Mark.MANIFEST));
  }

  private static boolean isPart(Catalog.Entry entry, Backup backup) {
    return partId(backup).equals(Optional.of(entry.id().value()));
  }

  private static KurveException missing(Backup backup) {
    return new KurveException(
        ErrorCode.BAD_STORE,
        "the data of backup %s (%s) is deleted or missing".formatted(backup.name(), backup.id()),
        "delete the backup, and use another one");
  }

  /** A backup is as healthy as its worse part, so pruning never counts one without its data. */
  @Override
  public List<Catalog.Described> join(List<Catalog.Described> backups) {
    Set<String> wanted =
        backups.stream().flatMap(one -> partId(one.backup()).stream()).collect(Collectors.toSet());
    Map<String, Backup> parts = new HashMap<>();
    data.describe(
            backups.stream()
                .map(one -> one.entry().name().volume())
                .distinct()
                .flatMap(this::finished)
                .filter(entry -> wanted.contains(entry.id().value()))
                .toList())
        .forEach(part -> parts.put(part.entry().id().value(), part.backup()));
    return backups.stream()
        .map(one ->
            new Catalog.Described(
                one.entry(), join(one.backup(), partId(one.backup()).map(parts::get))))
        .toList();
  }

  static Backup join(Backup backup, Optional<Backup> part) {
    if (backup.state() != Backup.State.COMPLETE) {
      return backup;
    }
    Optional<KurveException> problem =
        part.map(Backup::problem).orElseGet(() -> Optional.of(missing(backup)));
    Backup.Totals own = backup.totals().orElseThrow();
    return new Backup(
        backup.id(),
        backup.name(),
        problem.isEmpty() ? Backup.State.COMPLETE : Backup.State.DAMAGED,
        backup
            .description()
            .map(known ->
                known.withParent(part.flatMap(Backup::description).flatMap(Description::parent))),
        part.flatMap(Backup::totals)
            .map(other ->
                new Backup.Totals(
                    own.finished(),
                    own.dataBytes() + other.dataBytes(),
                    own.uploadedBytes() + other.uploadedBytes())),
        problem);
  }

  /** The data goes first, so that a command that creates the same backup cannot share it. */
  @Override
  public void beforeDeleting(List<Backup> backups) {
    Set<BackupId> deleted = backups.stream().map(Backup::id).collect(Collectors.toSet());
    for (String name : backups.stream().map(one -> one.name().volume()).distinct().toList()) {
      data.requireDeletable(name);
      List<Backup> others = live(name).filter(other -> !deleted.contains(other.id())).toList();
      finished(name)
          .filter(entry -> backups.stream().anyMatch(backup -> isPart(entry, backup)))
          .filter(entry -> others.stream().noneMatch(other -> isPart(entry, other)))
          .forEach(data::markDeleted);
    }
  }

  /** Deletes the data that commands have stored before this time without adding the metadata. */
  void deleteOrphans(String name, Instant limit) {
    List<Backup> backups = live(name).toList();
    if (mayHideFolders && backups.isEmpty()) {
      return; // rule R13
    }
    // A backup without a readable record may need any of the data.
    if (backups.stream().allMatch(backup -> backup.description().isPresent())) {
      data
          .describe(
              finished(name)
                  .filter(entry -> backups.stream().noneMatch(backup -> isPart(entry, backup)))
                  .toList())
          .stream()
          .filter(one ->
              one.backup().totals().filter(known -> known.finished().isBefore(limit)).isPresent())
          .forEach(orphan -> data.markDeleted(orphan.entry()));
    }
  }

  /** The names of the file systems that have data. */
  Set<String> fileSystems() {
    Set<String> names = new TreeSet<>();
    data.forEachBatch(entries -> entries.forEach(entry -> names.add(entry.name().volume())));
    return names;
  }

  private Stream<Backup> live(String fileSystem) {
    return metadata
        .describe(metadata.entries(fileSystem).stream().filter(entry -> !entry.isEnded()).toList())
        .stream()
        .map(Catalog.Described::backup);
  }
}

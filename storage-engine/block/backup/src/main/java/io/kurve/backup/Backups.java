package io.kurve.backup;

import io.kurve.backup.spi.Progress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.unit.Moment;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What can be done with backups without a cluster. Only {@link #verify} needs the key. */
public final class Backups implements StoredBackups {
  static final Comparator<Backup> BY_ID =
      Comparator.comparing(Backup::id).thenComparing(backup -> backup.name().toString());

  private static final int MAX_SWEEPS = 3;
  private static final Set<Backup.State> PRUNABLE =
      Set.of(Backup.State.COMPLETE, Backup.State.DAMAGED);

  /**
   * @param warnings about backups that were passed over, and garbage that is left for a later run
   */
  public record Deletion(List<Backup> deleted, List<String> warnings) {
    Deletion withWarnings(List<String> more) {
      return new Deletion(deleted, Stream.concat(warnings.stream(), more.stream()).toList());
    }
  }

  /** What backups need besides their own objects. */
  interface Parts {
    /** The backups with the states and totals that include their parts. */
    default List<Catalog.Described> join(List<Catalog.Described> backups) {
      return backups;
    }

    default void beforeDeleting(List<Backup> backups) {}
  }

  private final Repository repository;
  private final Parts parts;
  private final Catalog catalog;
  private final Leases leases;

  public Backups(Repository repository) {
    this(repository, new Parts() {});
  }

  Backups(Repository repository, Parts parts) {
    this.repository = repository;
    this.parts = parts;
    this.catalog = new Catalog(repository);
    this.leases = new Leases(repository);
  }

  /**
   * The backups that have all of the labels, oldest first. No other backup stays in memory.
   *
   * @param onRead is called for each backup that has been read
   */
  @Override
  public List<Backup> list(Optional<String> volume, Map<String, String> labels, Runnable onRead) {
    List<Backup> found = new ArrayList<>();
    forEach(
        volume.map(Set::of),
        _ -> true,
        backup -> {
          onRead.run();
          if (backup.hasLabels(labels)) {
            found.add(backup);
          }
        });
    return found.stream().sorted(BY_ID).toList();
  }

  /**
   * Reads backups, a few volumes at a time. Both callbacks run on the caller's thread.
   *
   * @param volumes empty for all
   * @param isWanted decides for each backup that has not ended whether its record is read
   */
  void forEach(
      Optional<Set<String>> volumes, Predicate<Catalog.Entry> isWanted, Consumer<Backup> action) {
    Consumer<List<Catalog.Entry>> read =
        entries ->
            parts
                .join(
                    catalog.describe(
                        entries.stream()
                            .filter(entry -> !entry.isEnded() && isWanted.test(entry))
                            .toList()))
                .forEach(one -> action.accept(one.backup()));
    volumes.ifPresentOrElse(
        names -> read.accept(catalog.entries(names)), () -> catalog.forEachBatch(read));
  }

  /** Reads backups again that were complete, without listing the catalog. */
  List<Backup> readAgain(List<BackupSummary> backups) {
    Set<Catalog.Mark> marks = Set.of(Catalog.Mark.START, Catalog.Mark.MANIFEST);
    return parts
        .join(
            catalog.describe(
                backups.stream()
                    .map(one -> new Catalog.Entry(one.id(), one.name(), marks))
                    .toList()))
        .stream()
        .map(Catalog.Described::backup)
        .toList();
  }

  /**
   * A backup without a readable record has neither labels nor a time, so no filter finds it.
   *
   * @throws KurveException BAD_STORE if the volume has such a backup after the chosen one
   */
  @Override
  public void requireNoUnknownAfter(String volume, BackupId chosen) {
    List<Catalog.Entry> later =
        catalog.entries(volume).stream()
            .filter(entry -> !entry.isEnded() && entry.id().compareTo(chosen) > 0)
            .toList();
    for (Catalog.Described one : catalog.describe(later)) {
      Backup backup = one.backup();
      if (backup.description().isEmpty()) {
        throw new KurveException(
            ErrorCode.BAD_STORE,
            "backup %s (%s) may be the newest, but is unreadable: %s"
                .formatted(backup.name(), backup.id(), backup.problem().orElseThrow().text()),
            "repair or delete that backup, or restore an older one by its name");
      }
    }
  }

  private List<Catalog.Described> described(Optional<String> volume) {
    return parts.join(
        catalog.describe(
            volume.map(catalog::entries).orElseGet(catalog::entries).stream()
                .filter(entry -> !entry.isEnded())
                .toList()));
  }

  /** Reads everything that a restore would read, and sets or clears the state DAMAGED. */
  @Override
  public Backup verify(Selection selection, Optional<EncryptionKey> key, Progress progress) {
    String holder = repository.newId(Stream.empty()).value();
    try (Download download = new Download(repository, selection, key, holder, progress)) {
      return download.verify();
    }
  }

  /**
   * Deletes a backup, with the interrupted runs of its snapshot, and collects the bucket's garbage.
   *
   * @param abandonAfter the age at which any incomplete backup is deleted too
   */
  @Override
  public Deletion delete(Selection selection, Duration abandonAfter) {
    List<Catalog.Entry> entries = catalog.entries(selection.name().volume());
    if (entries.stream().noneMatch(selection::matches)) {
      throw selection.notFound();
    }
    List<Catalog.Described> found = selection.unambiguous(catalog, entries);
    if (found.stream().filter(one -> one.entry().has(Catalog.Mark.MANIFEST)).count() > 1) {
      throw selection.ambiguous(found);
    }
    for (Catalog.Described one : found) {
      Optional<KurveException> newer =
          one.backup().problem().filter(problem -> problem.code() == ErrorCode.UNSUPPORTED);
      if (newer.isPresent()) {
        throw newer.get();
      }
    }
    return markDeleted(found).withWarnings(collectGarbage(abandonAfter));
  }

  /**
   * Of the complete backups with all of the labels, keeps those of the newest snapshots of each
   * volume of each cluster, and deletes the others unless they are being read. A damaged backup
   * does not count, and stays until enough newer ones are complete.
   */
  @Override
  public Deletion prune(
      Optional<String> volume, Map<String, String> labels, int keep, Duration abandonAfter) {
    return deleteSurplus(volume, labels, keep).withWarnings(collectGarbage(abandonAfter));
  }

  /**
   * Deletes the same backups as {@link #prune}, but makes no request about another volume. Stale
   * uploads and the garbage of other volumes are left to {@link #collectGarbage}.
   */
  @Override
  public Deletion pruneOnly(String volume, Map<String, String> labels, int keep) {
    return deleteSurplus(Optional.of(volume), labels, keep).withWarnings(collectGarbageOf(volume));
  }

  private Deletion deleteSurplus(Optional<String> volume, Map<String, String> labels, int keep) {
    if (keep < 1 || labels.isEmpty()) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "pruning needs a label, and must keep at least one backup",
          "give --label KEY=VALUE and a --keep of 1 or more");
    }
    List<Catalog.Described> all = described(volume);
    List<Catalog.Described> surplus = new ArrayList<>();
    List<String> wrongDates = new ArrayList<>();
    for (List<Catalog.Described> series :
        all.stream()
            .filter(
                one -> PRUNABLE.contains(one.backup().state()) && one.backup().hasLabels(labels))
            .collect(
                Collectors.groupingBy(
                    one -> source(one).cluster() + " " + one.entry().name().volume(),
                    TreeMap::new,
                    Collectors.toList()))
            .values()) {
      List<Backup> backups = series.stream().map(Catalog.Described::backup).toList();
      Chronology chronology = new Chronology(backups, repository.now());
      wrongDates.addAll(chronology.warnings());
      // This host's clock may be the wrong one, so a deletion must be right without that clock too.
      Set<Catalog.Described> certain =
          Set.copyOf(beforeNewest(series, Chronology.withoutClock(backups), keep));
      beforeNewest(series, chronology, keep).stream()
          .filter(certain::contains)
          .forEach(surplus::add);
    }
    List<String> passedOver =
        all.stream()
            .filter(one -> !surplus.contains(one))
            .map(Catalog.Described::backup)
            .flatMap(backup -> passedOverWarning(backup).stream())
            .collect(Collectors.toCollection(ArrayList::new));
    passedOver.addAll(wrongDates);
    List<Catalog.Described> unused = new ArrayList<>();
    Map<String, List<Leases.Lease>> active = new TreeMap<>();
    for (Catalog.Described one : surplus) {
      inUseWarning(
              one.backup(), active.computeIfAbsent(one.entry().name().volume(), leases::active))
          .ifPresentOrElse(passedOver::add, () -> unused.add(one));
    }
    return markDeleted(unused).withWarnings(passedOver);
  }

  static Optional<String> passedOverWarning(Backup backup) {
    return backup
        .problem()
        .map(problem ->
            "backup %s (%s) is passed over: %s"
                .formatted(backup.name(), backup.id(), problem.text()));
  }

  /** The backups that are followed by this many complete ones. */
  private static List<Catalog.Described> beforeNewest(
      List<Catalog.Described> series, Chronology chronology, int keep) {
    List<Catalog.Described> oldestFirst =
        series.stream()
            .sorted(Comparator.comparing(Catalog.Described::backup, chronology.order()))
            .toList();
    int end = oldestFirst.size();
    int kept = 0;
    while (end > 0 && kept < keep) {
      end--;
      kept += oldestFirst.get(end).backup().state() == Backup.State.COMPLETE ? 1 : 0;
    }
    return oldestFirst.subList(0, end);
  }

  private static Optional<String> inUseWarning(Backup backup, List<Leases.Lease> active) {
    return active.stream()
        .filter(lease -> lease.backup().equals(backup.id()))
        .map(Leases.Lease::expiry)
        .max(Comparator.naturalOrder())
        .map(expiry ->
            "backup %s (%s) is left for a later prune: it is being restored or verified; if that command was interrupted, its lease ends at %s"
                .formatted(backup.name(), backup.id(), Moment.toHuman(expiry)));
  }

  private static Description.Source source(Catalog.Described complete) {
    return complete.backup().description().orElseThrow().source();
  }

  private Deletion markDeleted(List<Catalog.Described> backups) {
    backups.stream()
        .map(one -> one.entry().name().volume())
        .distinct()
        .forEach(this::requireDeletable);
    List<Backup> deleted = backups.stream().map(Catalog.Described::backup).toList();
    parts.beforeDeleting(deleted);
    backups.forEach(one -> catalog.markDeleted(one.entry()));
    return new Deletion(deleted, List.of());
  }

  /**
   * Deletes the stale uploads, the garbage and the ended leases of all volumes, one volume at a
   * time.
   *
   * @param abandonAfter the age at which an incomplete backup is deleted
   * @return why garbage is left
   */
  @Override
  public List<String> collectGarbage(Duration abandonAfter) {
    // Late PUTs can leave objects of a volume that has no backup.
    Set<String> unlisted = VolumeObjects.volumes(repository);
    Set<String> untidy = new TreeSet<>();
    catalog.forEachBatch(entries -> {
      for (Catalog.Entry entry : entries) {
        unlisted.remove(entry.name().volume());
        if (entry.isEnded() || entry.isUnfinished()) {
          untidy.add(entry.name().volume());
        }
      }
    });
    untidy.addAll(unlisted);
    CollectionSteps steps = new CollectionSteps();
    for (String volume : untidy) {
      steps.run(() -> {
        abandonStartedBefore(volume, repository.now().minus(abandonAfter));
        return unlisted.contains(volume) || hasEndedBackup(volume)
            ? sweep(volume).stream().toList()
            : List.of();
      });
    }
    return steps.run(() -> deleteLeases(leases::deleteInactive).stream().toList()).finish();
  }

  /** Returns why garbage is left. */
  List<String> collectGarbageOf(String volume) {
    List<String> warnings = new ArrayList<>();
    if (hasEndedBackup(volume)) {
      sweep(volume).ifPresent(warnings::add);
    }
    // A standby whose keys may not delete adds two objects here for each backup.
    deleteLeases(() -> leases.deleteInactive(volume)).ifPresent(warnings::add);
    return warnings;
  }

  private boolean hasEndedBackup(String volume) {
    return catalog.entries(volume).stream().anyMatch(Catalog.Entry::isEnded);
  }

  private static Optional<String> deleteLeases(Runnable deletion) {
    try {
      deletion.run();
      return Optional.empty();
    } catch (KurveException failure) {
      return Optional.of("ended leases are left for a later delete or prune: " + failure.text());
    }
  }

  /** Keys that may write but not delete could write a tombstone, and never take it back. */
  private void requireDeletable(String volume) {
    try {
      catalog.requireDeletable(volume);
      new VolumeObjects(repository, volume).requireDeletable();
    } catch (KurveException failure) {
      throw new KurveException(
          failure.code(), "no backup was deleted: " + failure.text(), failure.cure(), failure);
    }
  }

  private void abandonStartedBefore(String volume, Instant limit) {
    catalog.abandon(
        volume,
        catalog
            .describe(catalog.entries(volume).stream().filter(Catalog.Entry::isUnfinished).toList())
            .stream()
            .filter(one ->
                one.backup()
                    .description()
                    .filter(upload -> upload.started().isBefore(limit))
                    .isPresent())
            .map(Catalog.Described::entry)
            .toList());
  }

  /** Returns a warning if garbage is left. */
  private Optional<String> sweep(String volume) {
    return sweepWithRetries(volume)
        .map(cause ->
            "garbage of volume " + volume + " is left for a later delete or prune: " + cause);
  }

  /**
   * Returns why garbage is left. An object may be missing only because another sweep was faster.
   */
  private Optional<String> sweepWithRetries(String volume) {
    for (int attempt = 1; ; attempt++) {
      try {
        return new Sweep(repository, volume).run();
      } catch (KurveException failure) {
        if (!Decoder.isUnreadable(failure)) {
          throw failure;
        }
        if (attempt == MAX_SWEEPS) {
          return Optional.of("a remaining backup is unreadable, because " + failure.text());
        }
      }
    }
  }
}

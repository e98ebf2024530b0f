package io.kurve.backup;

import io.kurve.backup.BackupSummary.Series;
import io.kurve.backup.ClaimBackups.Candidate;
import io.kurve.core.metadata.BackupDates;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * What one search of a {@link ClaimFinder} has read from the catalogs. The first pass lists the
 * volumes one after another, so later passes add what the source has changed meanwhile.
 */
final class ClaimScan {
  /** A group that a stopped schedule has left behind must not widen the searches for ever. */
  private static final Duration MAX_WAIT_FOR_MEMBER = Duration.ofDays(1);

  /** Bounds the entries that are in memory while volumes are listed again. */
  private static final int MAX_VOLUMES_AT_ONCE = 16;

  private record Volume(boolean isFileSystem, String name) {}

  private final Repository repository;
  private final ClaimQuery query;
  private final Runnable onRead;
  private final Instant started;
  private final List<BackupSummary> selected = new ArrayList<>();
  private final Map<Series, Series> series = new HashMap<>();
  private final Map<BackupSummary, Candidate> records = new HashMap<>();
  private final List<Candidate> needed = new ArrayList<>();
  private final SortedSet<String> missing;
  private final SharingWarnings sharing;

  /** The backups without a description, which could be of any claim. */
  private final List<Candidate> unknown = new ArrayList<>();

  /** The highest id that a listing has shown. Any later backup has a higher one. */
  private final Map<Volume, BackupId> highestIds = new HashMap<>();

  private long listed;
  private Instant newestStart = Instant.EPOCH;

  /**
   * Makes the first pass.
   *
   * @param volumes empty for all
   * @param isCovered which backups may be chosen; the needed ones are read in any case
   */
  ClaimScan(
      Repository repository,
      ClaimQuery query,
      Runnable onRead,
      Optional<Set<String>> volumes,
      Predicate<BackupPlace> isCovered) {
    this.repository = repository;
    this.query = query;
    this.onRead = onRead;
    this.started = repository.now();
    this.missing = new TreeSet<>(query.needed());
    this.sharing = new SharingWarnings(query.patterns());
    readBothKinds(
        volumes,
        (_, entry) -> {
          listed++;
          newestStart = Collections.max(List.of(newestStart, entry.id().time()));
          return isCovered.test(BackupPlace.of(entry));
        });
  }

  /** Lists the catalogs again, for backups that the first pass has not covered or not seen. */
  void widen(Predicate<BackupPlace> isAdded) {
    readBothKinds(
        Optional.empty(),
        (volume, entry) -> isAdded.test(BackupPlace.of(entry)) || isNew(volume, entry));
  }

  /**
   * Lists the volumes of the selected backups again, and reads only what has changed. A group that
   * then lacks a member may have gained one on another volume.
   */
  void catchUp() {
    listSelectedVolumes();
    if (startOfLackingGroups().isPresent()) {
      readBothKinds(Optional.empty(), this::isNew);
      listSelectedVolumes();
    }
  }

  /** By namespace, so that the members of a group are listed at nearly the same time. */
  private void listSelectedVolumes() {
    selected.sort(Comparator.comparing(BackupSummary::namespace));
    Map<Volume, List<BackupSummary>> byVolume =
        selected.stream()
            .collect(
                Collectors.groupingBy(
                    one -> new Volume(one.isFileSystem(), one.volume()),
                    LinkedHashMap::new,
                    Collectors.toList()));
    selected.clear();
    byVolume.values().stream()
        .gather(Gatherers.windowFixed(MAX_VOLUMES_AT_ONCE))
        .forEach(volumes ->
            volumes.stream()
                .flatMap(List::stream)
                .collect(Collectors.groupingBy(BackupSummary::isFileSystem))
                .forEach(this::listAgain));
    sort();
  }

  /** A backup that is gone stays as an incomplete one, because an unlisted claim starts empty. */
  private void listAgain(boolean isFileSystem, List<BackupSummary> earlier) {
    Map<BackupPlace, BackupSummary> known = new HashMap<>();
    earlier.forEach(one -> known.put(one.place(), one));
    int first = selected.size();
    read(
        isFileSystem,
        Optional.of(earlier.stream().map(BackupSummary::volume).collect(Collectors.toSet())),
        (volume, entry) -> {
          BackupSummary one = known.get(BackupPlace.of(entry));
          if (one == null) {
            return isNew(volume, entry);
          }
          boolean hasChanged = one.hasChangedIn(entry);
          if (!hasChanged) {
            selected.add(one);
          }
          return hasChanged;
        });
    selected.subList(first, selected.size()).forEach(one -> known.remove(one.place()));
    known.values().forEach(one -> selected.add(one.passedOver(one.warning())));
  }

  private boolean isNew(Volume volume, Catalog.Entry entry) {
    BackupId highest = highestIds.get(volume);
    return highest == null || entry.id().compareTo(highest) > 0;
  }

  private void readBothKinds(
      Optional<Set<String>> volumes, BiPredicate<Volume, Catalog.Entry> isCovered) {
    read(false, volumes, isCovered);
    read(true, volumes, isCovered);
    sort();
  }

  /**
   * @param isCovered is asked once for each backup, and for a volume's backups in their order
   */
  private void read(
      boolean isFileSystem,
      Optional<Set<String>> volumes,
      BiPredicate<Volume, Catalog.Entry> isCovered) {
    Set<BackupPlace> covered = new HashSet<>();
    Predicate<Catalog.Entry> isWanted =
        entry -> {
          Volume volume = new Volume(isFileSystem, entry.name().volume());
          boolean isCandidate = isCovered.test(volume, entry);
          if (isCandidate) {
            covered.add(BackupPlace.of(entry));
          }
          highestIds.merge(
              volume, entry.id(), BinaryOperator.maxBy(Comparator.<BackupId>naturalOrder()));
          return isCandidate || missing.contains(entry.id().value());
        };
    Consumer<Backup> add =
        backup -> add(new Candidate(backup, isFileSystem), covered.remove(BackupPlace.of(backup)));
    if (isFileSystem) {
      new FileSystemBackups(repository).forEach(volumes, isWanted, add);
    } else {
      new Backups(repository).forEach(volumes, isWanted, add);
    }
  }

  private void sort() {
    selected.sort(
        Comparator.comparing(BackupSummary::isFileSystem)
            .thenComparing(BackupSummary.BY_ID)
            .thenComparing(one -> one.name().toString()));
    unknown.sort(
        Comparator.comparing(Candidate::isFileSystem)
            .thenComparing(Candidate::backup, Backups.BY_ID));
  }

  private void add(Candidate candidate, boolean isCovered) {
    onRead.run();
    Backup backup = candidate.backup();
    if (backup.state() == Backup.State.COMPLETE && missing.remove(backup.id().value())) {
      needed.add(candidate);
      records.put(summaryOf(candidate), candidate);
    }
    if (!isCovered) {
      return;
    }
    if (backup.description().isEmpty()) {
      unknown.add(candidate);
    } else if (query.isOfSource(candidate)) {
      if (query.isInTime(candidate.source().taken())) {
        sharing.add(candidate);
      }
      if (query.patterns().matches(candidate.namespace())) {
        selected.add(summaryOf(candidate));
      }
    }
  }

  private BackupSummary summaryOf(Candidate candidate) {
    return BackupSummary.of(candidate, one -> series.computeIfAbsent(one, _ -> one));
  }

  /**
   * Returns false if a backup has been pruned or damaged since it was first read. The next choice
   * passes over that backup.
   */
  boolean readRecords(List<BackupSummary> chosen) {
    Map<BackupSummary, BackupSummary> lost = new HashMap<>();
    chosen.stream()
        .filter(one -> !records.containsKey(one))
        .collect(Collectors.groupingBy(BackupSummary::isFileSystem))
        .forEach((isFileSystem, unread) -> {
          List<Backup> found =
              isFileSystem
                  ? new FileSystemBackups(repository).readAgain(unread)
                  : new Backups(repository).readAgain(unread);
          for (int i = 0; i < unread.size(); i++) {
            BackupSummary one = unread.get(i);
            if (found.get(i).state() == Backup.State.COMPLETE) {
              records.put(one, new Candidate(found.get(i), isFileSystem));
            } else {
              lost.put(one, one.passedOver(Backups.passedOverWarning(found.get(i))));
            }
          }
        });
    selected.replaceAll(one -> lost.getOrDefault(one, one));
    return lost.isEmpty();
  }

  Candidate recordOf(BackupSummary chosen) {
    return Objects.requireNonNull(records.get(chosen));
  }

  List<BackupSummary> inTime() {
    return selected.stream().filter(one -> query.isInTime(one.taken())).toList();
  }

  Chronology chronology() {
    return new Chronology(selected.stream(), repository.now());
  }

  List<Candidate> needed() {
    return List.copyOf(needed);
  }

  List<String> missing() {
    return List.copyOf(missing);
  }

  Instant started() {
    return started;
  }

  /** The number of backups that the first pass has listed. */
  long listed() {
    return listed;
  }

  /** A restore's status shows the first warning, and only the number of the others. */
  List<String> warnings(Chronology chronology) {
    return Stream.of(
            chronology.warnings(),
            unknown.stream()
                .flatMap(one -> Backups.passedOverWarning(one.backup()).stream())
                .toList(),
            inTime().stream().flatMap(one -> one.warning().stream()).toList(),
            sharing.warnings())
        .flatMap(List::stream)
        .toList();
  }

  /** From when on a group's missing member may have started, whatever the other writers do. */
  Optional<Instant> sinceForLackingGroups() {
    return startOfLackingGroups().map(start -> start.minus(BackupDates.MAX_CLOCK_SKEW));
  }

  private Optional<Instant> startOfLackingGroups() {
    Instant oldest = bucketTime().minus(MAX_WAIT_FOR_MEMBER);
    // A volume's ids never go back with the source's clock, but a new volume's first id does.
    return ClaimBackups.inLackingGroups(inTime(), chronology()).stream()
        .flatMap(one -> Stream.of(one.id().time(), one.taken()))
        .filter(oldest::isBefore)
        .min(Comparator.naturalOrder());
  }

  /** From when on the next search must read the backups on volumes that it does not follow. */
  Instant nextSince() {
    Instant since = bucketTime().minus(BackupDates.MAX_CLOCK_SKEW);
    return sinceForLackingGroups().filter(since::isAfter).orElse(since);
  }

  /** The bucket's newest id helps if this clock is ahead, or the bucket is a delayed replica. */
  private Instant bucketTime() {
    return Collections.min(List.of(started, newestStart));
  }

  FollowedVolumes followed(List<BackupSummary> chosen, Chronology chronology) {
    List<BackupPlace> warnedOf =
        Stream.concat(
                unknown.stream().map(one -> BackupPlace.of(one.backup())),
                sharing.sources().stream())
            .toList();
    return FollowedVolumes.of(selected, chosen, warnedOf, query, chronology);
  }

  /** Whether the backups that the cursor has let this scan pass over cannot change the result. */
  boolean confirms(SearchCursor cursor) {
    return cursor.followed().isStillValid(selected, query, chronology());
  }
}

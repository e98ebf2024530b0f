package io.kurve.backup;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The records that say which backups exist: {@code catalog/VOLUME/ID.SNAPSHOT.MARK}. A backup only
 * gains marks, until {@link Sweep} removes them all. The exception is {@code damaged}, which a
 * verification sets and clears.
 *
 * <pre>
 *   start ──► manifest ──► deleted
 *     └─────► abandoned ──► deleted, unless the manifest came first
 * </pre>
 */
final class Catalog {
  static final String FAILED_VERIFICATION = "it has failed a verification";

  private static final int MAX_RECORD_BYTES = 1 << 20;
  private static final Pattern KEY =
      Pattern.compile(
          "(?<volume>%s)/(?<id>%s)\\.(?<snapshot>%s)\\.(?<mark>abandoned|damaged|deleted|manifest|start)"
              .formatted(BackupName.PART, BackupId.PATTERN, BackupName.PART));

  /** In the order of a listing: a listing that misses a removed tombstone misses the rest too. */
  enum Mark {
    ABANDONED,
    DAMAGED,
    DELETED,
    MANIFEST,
    START
  }

  /** One backup's marks, as one listing saw them. */
  record Entry(BackupId id, BackupName name, Set<Mark> marks) {
    boolean has(Mark mark) {
      return marks.contains(mark);
    }

    boolean isEnded() {
      return has(Mark.DELETED) || !(has(Mark.START) || has(Mark.MANIFEST));
    }

    boolean isUnfinished() {
      return !isEnded() && !has(Mark.MANIFEST);
    }

    /** Whether nobody has begun to end the backup. */
    boolean isIntact() {
      return has(Mark.START) && !has(Mark.DELETED) && !has(Mark.ABANDONED);
    }
  }

  private final Repository repository;
  private final String folder;

  Catalog(Repository repository) {
    this.repository = repository;
    this.folder = repository.key("catalog/");
  }

  /** By id. */
  List<Entry> entries() {
    return parse(repository.list(folder));
  }

  List<Entry> entries(String volume) {
    return parse(repository.list(folder + volume + "/"));
  }

  List<Entry> entries(Set<String> volumes) {
    return repository.workers().map(List.copyOf(volumes), this::entries).stream()
        .flatMap(List::stream)
        .toList();
  }

  /**
   * Lists the whole catalog in bounded memory. A batch has all entries of the volumes that end in
   * one page of the listing.
   */
  void forEachBatch(Consumer<List<Entry>> action) {
    List<String> keys = new ArrayList<>();
    for (List<String> page = repository.list(folder, "", Repository.PAGE_KEYS);
        !page.isEmpty();
        page = repository.list(folder, page.getLast(), Repository.PAGE_KEYS)) {
      keys.addAll(page);
      String last = page.getLast();
      int slash = last.indexOf('/', folder.length());
      String lastVolume = slash < 0 ? last : last.substring(0, slash + 1);
      List<String> finished = keys.stream().filter(key -> !key.startsWith(lastVolume)).toList();
      keys.removeIf(key -> !key.startsWith(lastVolume));
      action.accept(parse(finished));
    }
    action.accept(parse(keys));
  }

  private List<Entry> parse(List<String> keys) {
    SortedMap<String, Entry> entries = new TreeMap<>();
    for (String key : keys) {
      Matcher parts = KEY.matcher(key.substring(folder.length()));
      if (parts.matches()) {
        BackupId id = new BackupId(parts.group("id"));
        BackupName name = new BackupName(parts.group("volume"), parts.group("snapshot"));
        entries
            .computeIfAbsent(id + " " + name, _ -> new Entry(id, name, new HashSet<>()))
            .marks()
            .add(Mark.valueOf(parts.group("mark").toUpperCase(Locale.ROOT)));
      }
    }
    return List.copyOf(entries.values());
  }

  Entry start(Description description) {
    Entry entry = new Entry(description.id(), description.name(), Set.of(Mark.START));
    Encoder out = new Encoder(ObjectKind.START);
    description.write(out);
    repository.put(key(entry, Mark.START), out.toBytesWithHash());
    return entry;
  }

  void finish(Entry entry, Manifest manifest) {
    repository.put(key(entry, Mark.MANIFEST), manifest.encode());
  }

  void requireDeletable(String volume) {
    repository.requireDeletable(folder + volume + "/");
  }

  void markDamaged(Entry entry) {
    repository.put(key(entry, Mark.DAMAGED), new byte[0]);
  }

  void clearDamaged(Entry entry) {
    repository.delete(key(entry, Mark.DAMAGED));
  }

  void markDeleted(Entry entry) {
    repository.put(key(entry, Mark.DELETED), new byte[0]);
  }

  /**
   * Deletes those of the uploads that have no manifest. An uploader writes its manifest and then
   * looks for this mark, so it never reports a backup that this method deletes.
   */
  void abandon(String volume, List<Entry> uploads) {
    if (uploads.isEmpty()) {
      return;
    }
    uploads.forEach(upload -> repository.put(key(upload, Mark.ABANDONED), new byte[0]));
    entries(volume).stream()
        .filter(entry -> entry.isUnfinished() && entry.has(Mark.ABANDONED))
        .forEach(this::markDeleted);
  }

  /** The tombstone goes last, so that an interruption never brings the backup back. */
  void remove(Entry entry) {
    for (Mark mark :
        List.of(Mark.MANIFEST, Mark.START, Mark.ABANDONED, Mark.DAMAGED, Mark.DELETED)) {
      if (entry.has(mark)) {
        repository.delete(key(entry, mark));
      }
    }
  }

  Description readStart(Entry entry) {
    String key = key(entry, Mark.START);
    Description description =
        Description.read(
            Decoder.withHash(key, repository.get(key, MAX_RECORD_BYTES), ObjectKind.START));
    requireOwn(entry, key, description);
    return description;
  }

  Manifest readManifest(Entry entry) {
    String key = key(entry, Mark.MANIFEST);
    Manifest manifest = Manifest.decode(key, repository.get(key, MAX_RECORD_BYTES));
    requireOwn(entry, key, manifest.description());
    return manifest;
  }

  private static void requireOwn(Entry entry, String key, Description description) {
    if (!description.id().equals(entry.id()) || !description.name().equals(entry.name())) {
      throw Decoder.damaged(
          key, "belongs to another backup, " + description.name() + " (" + description.id() + ")");
    }
  }

  /** A backup with its entry. */
  record Described(Entry entry, Backup backup) {}

  /** Reads the records. An unreadable one is reported in its backup, and hides no other. */
  List<Described> describe(List<Entry> entries) {
    return repository.workers().map(entries, entry -> new Described(entry, describe(entry)));
  }

  private Backup describe(Entry entry) {
    try {
      if (!entry.has(Mark.MANIFEST)) {
        return new Backup(
            entry.id(),
            entry.name(),
            Backup.State.INCOMPLETE,
            Optional.of(readStart(entry)),
            Optional.empty(),
            Optional.empty());
      }
      Backup backup = readManifest(entry).toBackup();
      // Without its start record, the manifest may be a late write of a deleted backup.
      return entry.has(Mark.START)
          ? withDamage(entry, backup)
          : new Backup(
              entry.id(),
              entry.name(),
              Backup.State.UNREADABLE,
              backup.description(),
              backup.totals(),
              Optional.of(Decoder.damaged(key(entry, Mark.START), "is missing")));
    } catch (KurveException failure) {
      if (!Decoder.isUnreadable(failure)) {
        throw failure;
      }
      return new Backup(
          entry.id(),
          entry.name(),
          Backup.State.UNREADABLE,
          startIfReadable(entry),
          Optional.empty(),
          Optional.of(failure));
    }
  }

  private static Backup withDamage(Entry entry, Backup backup) {
    if (!entry.has(Mark.DAMAGED)) {
      return backup;
    }
    return new Backup(
        entry.id(),
        entry.name(),
        Backup.State.DAMAGED,
        backup.description(),
        backup.totals(),
        Optional.of(
            new KurveException(
                ErrorCode.BAD_STORE,
                FAILED_VERIFICATION,
                "repair its objects, and run `kurve backup verify` again")));
  }

  /** With its time and labels, a backup whose manifest is damaged still shows as the newest. */
  private Optional<Description> startIfReadable(Entry entry) {
    try {
      return Optional.of(readStart(entry));
    } catch (KurveException failure) {
      if (!Decoder.isUnreadable(failure)) {
        throw failure;
      }
      return Optional.empty();
    }
  }

  private String key(Entry entry, Mark mark) {
    return "%s%s/%s.%s.%s"
        .formatted(
            folder,
            entry.name().volume(),
            entry.id(),
            entry.name().snapshot(),
            mark.name().toLowerCase(Locale.ROOT));
  }
}

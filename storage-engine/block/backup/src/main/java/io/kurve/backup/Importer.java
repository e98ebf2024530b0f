package io.kurve.backup;

import io.kurve.backup.spi.FileSystemTarget;
import io.kurve.backup.spi.Progress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.Ancestry;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.object.Bucket;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.security.WrappedKey;
import io.kurve.core.unit.Moment;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;

/** Finds recovery points in a bucket, and makes file systems of them without copying data (F28). */
public final class Importer {
  /** Shows which of the file systems in the bucket a point belongs to. */
  public static final String UUID_LABEL = "kurve.io/uuid";

  /**
   * How a command names a point.
   *
   * @param uuid needed only if several file systems have the name
   * @param id empty: the newest point
   */
  public record Choice(String name, Optional<UUID> uuid, Optional<BackupId> id) {}

  /** A point as it is stored. */
  private record Found(FileSystemPrefix prefix, Backup point) {}

  private final Repository repository;

  public Importer(Repository repository) {
    this.repository = repository;
  }

  /** The points of all file systems under the bucket's prefix, oldest first. */
  public List<Backup> list(Optional<String> name, Map<String, String> labels) {
    return repository
        .workers()
        .map(FileSystemPrefix.allIn(repository), prefix -> list(prefix, name, labels))
        .stream()
        .flatMap(List::stream)
        .sorted(Comparator.comparing(Backup::id))
        .toList();
  }

  /** The points of one file system, oldest first. */
  public List<Backup> list(
      FileSystemPrefix prefix, Optional<String> name, Map<String, String> labels) {
    return new Backups(points(prefix).repository())
        .list(name, Map.of()).stream()
            .map(point ->
                FileSystemLabels.shown(point, Map.of(UUID_LABEL, prefix.uuid().toString())))
            .filter(point -> point.hasLabels(labels))
            .toList();
  }

  private RecoveryPoints points(FileSystemPrefix prefix) {
    return new RecoveryPoints(repository, prefix);
  }

  /**
   * @param bucket the one that the repository is in
   * @param name a valid name for the new file system
   * @param given ignored for the point of an encrypted file system, which carries its key
   * @param masterKey for an encrypted file system; empty: the name that the original's had
   */
  public FileSystemBackups.Restored importPoint(
      Choice choice,
      Bucket bucket,
      FileSystemTarget target,
      String name,
      String pool,
      Optional<EncryptionKey> given,
      Optional<MasterKeyName> masterKey,
      boolean earlyReplies,
      Progress progress) {
    Found found = find(choice);
    RecoveryPoints source = points(found.prefix());
    Backup point = found.point();
    Optional<WrappedKey> wrapped = EncryptedFileSystems.keyIn(point);
    Optional<EncryptionKey> key =
        wrapped.map(target::unwrap).map(EncryptionKey::of).or(() -> given);
    String holder = "import " + target.cluster().id() + "/" + name;
    try (Download authentic =
        new Download(source.repository(), Selection.of(point), key, holder, progress)) {
      FileSystemLabels stored = FileSystemLabels.of(authentic.authenticated());
      List<Ancestry.Ancestor> ancestors = new ArrayList<>(stored.ancestors());
      ancestors.add(
          new Ancestry.Ancestor(
              found.prefix().cluster(),
              found.prefix().uuid(),
              Long.parseLong(point.name().snapshot())));
      FileSystems.NewFileSystem wanted =
          new FileSystems.NewFileSystem(
              name,
              stored.quotaBytes(),
              Optional.of(bucket),
              stored.cacheMode(),
              Optional.empty(),
              pool,
              EncryptedFileSystems.masterKeyFor(
                  authentic.authenticated(),
                  masterKey.or(() -> wrapped.map(WrappedKey::masterKey))),
              earlyReplies);
      SharedFileSystem imported =
          new StagedFileSystem(target, wanted, point.id(), progress)
              .create(
                  source.repository(),
                  authentic,
                  ancestors,
                  (prefix, _) -> {
                    AbandonedRestores.mark(repository, prefix);
                    new KeepMarks(repository, prefix).write(ancestors);
                    requireListed(source, point);
                    return Optional.empty();
                  },
                  prefix -> {
                    new KeepMarks(repository, prefix).remove(ancestors);
                    AbandonedRestores.unmark(repository, prefix, progress);
                  });
      AbandonedRestores.unmark(
          repository, new FileSystemPrefix(target.cluster().id(), imported.uuid()), progress);
      return new FileSystemBackups.Restored(FileSystemLabels.shown(point, Map.of()), imported);
    } catch (KurveException failure) {
      // A purge deletes objects that are being read.
      if (failure.code() == ErrorCode.BAD_STORE) {
        requireListed(source, found.point());
      }
      throw failure;
    }
  }

  private static void requireListed(RecoveryPoints source, Backup point) {
    if (source.finished().stream()
        .noneMatch(entry -> entry.id().equals(point.id()) && entry.isIntact())) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          "recovery point %s (%s) was retired during the import"
              .formatted(point.name(), point.id()),
          "repeat the command to import a newer point");
    }
  }

  /**
   * @throws KurveException INVALID_ARGUMENT if several file systems in the bucket have the name
   */
  public void requireUnambiguous(String name) {
    var _ = candidates(new Choice(name, Optional.empty(), Optional.empty()));
  }

  /** If rollbacks have replaced the file system, takes the newest replacement. */
  private Found find(Choice choice) {
    return candidates(choice).stream()
        .max(Comparator.comparingLong(one -> Long.parseLong(one.point().name().snapshot())))
        .orElseThrow(() ->
            new KurveException(
                ErrorCode.NOT_FOUND,
                "the bucket has no such recovery point of a file system " + choice.name(),
                "give the URL that the file system was created with; `kurve fs recovery-point list --s3 URL` lists the points"));
  }

  private List<Found> candidates(Choice choice) {
    List<FileSystemPrefix> prefixes =
        FileSystemPrefix.allIn(repository).stream()
            .filter(prefix -> choice.uuid().map(prefix.uuid()::equals).orElse(true))
            .toList();
    List<Found> candidates =
        repository.workers().map(prefixes, prefix -> candidate(prefix, choice)).stream()
            .flatMap(Optional::stream)
            .toList();
    if (candidates.stream().map(Importer::lineage).distinct().count() > 1) {
      throw ambiguous(choice.name(), candidates);
    }
    return candidates;
  }

  /** A damaged point can be the newest, so that nobody gets an older one without noticing. */
  private Optional<Found> candidate(FileSystemPrefix prefix, Choice choice) {
    RecoveryPoints points = points(prefix);
    return points.finished().stream()
        .filter(entry -> choice.id().map(entry.id()::equals).orElse(true))
        .filter(entry -> entry.name().snapshot().matches("\\d{1,18}"))
        .max(Comparator.comparing(Catalog.Entry::id))
        .filter(entry -> entry.name().volume().equals(choice.name()))
        .map(entry -> new Catalog(points.repository()).describe(List.of(entry)).getFirst())
        .map(described -> new Found(prefix, described.backup()));
  }

  private static String lineage(Found found) {
    return found.point().description().isEmpty()
        ? found.prefix().toString()
        : found.prefix().cluster() + " " + FileSystemLabels.of(found.point()).firstId();
  }

  private static KurveException ambiguous(String name, List<Found> candidates) {
    return new KurveException(
        ErrorCode.INVALID_ARGUMENT,
        "%d file systems in the bucket have the name %s: %s"
            .formatted(
                candidates.size(),
                name,
                candidates.stream()
                    .map(one ->
                        "%s (of cluster %s, newest point %s)"
                            .formatted(
                                one.prefix().uuid(),
                                one.prefix().cluster(),
                                Moment.toHuman(one.point().id().time())))
                    .collect(Collectors.joining("; "))),
        "choose one with --uuid UUID");
  }
}

package io.kurve.backup;

import static io.kurve.core.failure.Stages.await;

import io.kurve.backup.spi.ClusterAccess;
import io.kurve.backup.spi.Progress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.Snapshot;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Backs up snapshots. Each run has a new id and takes these steps; {@link Sweep} relies on their
 * order.
 *
 * <ol>
 *   <li>Write the start record, which pins the parent and the interrupted runs.
 *   <li>Check that none of the pinned backups is being deleted.
 *   <li>Upload the objects, then the manifest.
 *   <li>Check that this backup is not being deleted, and only then report it.
 * </ol>
 */
public final class BackupCreator {
  private static final int MAX_STARTS = 5;

  /**
   * @param full whether to share no objects with earlier backups
   */
  public record Request(
      BackupName name, Map<String, String> labels, Optional<EncryptionKey> key, boolean full) {}

  private final Repository repository;
  private final Catalog catalog;
  private final ClusterAccess cluster;
  private final Packing packing;

  public BackupCreator(Repository repository, ClusterAccess cluster) {
    this(repository, cluster, Packing.STANDARD);
  }

  BackupCreator(Repository repository, ClusterAccess cluster, Packing packing) {
    this.packing = packing;
    this.repository = repository;
    this.catalog = new Catalog(repository);
    this.cluster = cluster;
  }

  /** Returns the existing backup if the same request has been completed before. */
  public Backup create(Request request, Progress progress) {
    Snapshot snapshot =
        await(
            cluster.snapshots().snapshotByName(request.name().volume(), request.name().snapshot()));
    Supplier<List<Snapshot>> siblings =
        () -> await(cluster.snapshots().listSnapshots(Optional.of(snapshot.volume())));
    return create(
        EncryptedVolumes.protect(request, "volume", snapshot.masterKey()),
        new SnapshotSource(repository, cluster, snapshot, siblings, false),
        progress);
  }

  Backup create(Request request, BackupSource content, Progress progress) {
    for (int start = 0; start < MAX_STARTS; start++) {
      Optional<Backup> backup = new Run(request, content, progress).complete();
      if (backup.isPresent()) {
        return backup.get();
      }
    }
    throw new KurveException(
        ErrorCode.UNAVAILABLE,
        "the earlier backups of volume "
            + request.name().volume()
            + " keep being deleted while this one starts",
        "repeat the command when the deletions have ended");
  }

  /** An intact backup with this cluster's data and the request's key. */
  private record Relative(Catalog.Entry entry, Description description) {}

  private final class Run {
    private final Request request;
    private final BackupSource content;
    private final Progress progress;
    private final Description.Source source;
    private final Optional<EncryptionKey> key;
    private final Map<BackupId, Boolean> restorable = new HashMap<>();
    private final List<Catalog.Entry> entries;
    private final List<Relative> relatives;

    Run(Request request, BackupSource content, Progress progress) {
      this.request = request;
      this.content = content;
      this.progress = progress;
      this.source = content.source();

      this.entries = catalog.entries(request.name().volume());
      List<Relative> fitting =
          catalog
              .describe(entries.stream().filter(Catalog.Entry::isIntact).toList())
              .reversed()
              .stream()
              .filter(found -> found.backup().state() != Backup.State.UNREADABLE)
              .flatMap(found ->
                  found
                      .backup()
                      .description()
                      .map(read -> new Relative(found.entry(), read))
                      .stream())
              .filter(other -> EncryptionKey.fits(request.key(), other.description().keyId()))
              .toList();
      // A key that was pasted with spaces continues the backups that were made without them.
      Optional<String> keyId =
          fitting.stream().findFirst().flatMap(newest -> newest.description().keyId());
      this.key = EncryptionKey.fitted(request.key(), keyId);
      this.relatives =
          fitting.stream().filter(other -> other.description().keyId().equals(keyId)).toList();
    }

    /** Empty if a backup that this run wanted to build on has been deleted meanwhile. */
    Optional<Backup> complete() {
      List<Catalog.Entry> interrupted =
          sameRequest().map(Relative::entry).filter(Catalog.Entry::isUnfinished).toList();
      Optional<Manifest> manifest =
          finished(
                  sameRequest()
                      .filter(other -> !request.full() || other.description().parent().isEmpty()))
              .findFirst()
              .filter(this::isRestorable)
              .or(this::upload);
      if (manifest.isPresent()) {
        catalog.abandon(request.name().volume(), interrupted);
        Stream.concat(
                relatives.stream().map(Relative::description),
                Stream.of(manifest.get().description()))
            .flatMap(backup -> Chronology.futureWarning(backup, repository.now()).stream())
            .findFirst()
            .ifPresent(progress::warn);
      }
      return manifest.map(Manifest::toBackup);
    }

    private Stream<Relative> sameRequest() {
      return relatives.stream()
          .filter(other ->
              other.description().source().equals(source)
                  && other.description().labels().equals(request.labels()));
    }

    /** Leaves out a backup that has been deleted since the listing. */
    private Stream<Manifest> finished(Stream<Relative> backups) {
      return backups
          .map(Relative::entry)
          .filter(entry -> entry.has(Catalog.Mark.MANIFEST))
          .flatMap(entry -> authenticManifest(entry).stream());
    }

    private Optional<Manifest> authenticManifest(Catalog.Entry entry) {
      try {
        Manifest manifest = catalog.readManifest(entry);
        manifest.authenticate(key);
        return Optional.of(manifest);
      } catch (KurveException failure) {
        if (areIntact(List.of(entry.id()))) {
          throw failure;
        }
        return Optional.empty();
      }
    }

    private Optional<Manifest> upload() {
      Changes changes = changes();
      Description description = describe(changes);
      Catalog.Entry entry = catalog.start(description);
      if (!areIntact(description.pins())) {
        catalog.markDeleted(entry);
        return Optional.empty();
      }
      Manifest manifest;
      try {
        manifest = uploadObjects(description, changes);
      } catch (KurveException failure) {
        // Once this run is deleted, it no longer pins the parent's tables.
        if (failure.code() == ErrorCode.BAD_STORE) {
          requireIntact(entry);
        }
        throw failure;
      }
      requireIntact(entry);
      catalog.finish(entry, manifest);
      requireIntact(entry);
      return Optional.of(manifest);
    }

    private Changes changes() {
      return finished(request.full() ? Stream.empty() : possibleParents())
          .flatMap(parent -> content.since(parent).stream())
          .findFirst()
          .filter(changes -> isRestorable(changes.parent().orElseThrow()))
          .orElseGet(content::all);
    }

    private boolean isRestorable(Manifest earlier) {
      return restorable.computeIfAbsent(
          earlier.description().id(),
          id -> {
            Optional<String> problem =
                isDamaged(id)
                    ? Optional.of(Catalog.FAILED_VERIFICATION)
                    : new ReuseCheck(repository, request.name().volume()).problem(earlier);
            if (problem.isPresent() && areIntact(List.of(id))) {
              progress.warn(
                  "backup %s (%s) cannot be restored, so the new backup does not build on it: %s — check that no lifecycle rule expires or archives objects in %s"
                      .formatted(
                          earlier.description().name(), id, problem.get(), repository.key("")));
            }
            return problem.isEmpty();
          });
    }

    private boolean isDamaged(BackupId id) {
      return entries.stream()
          .anyMatch(entry -> entry.id().equals(id) && entry.has(Catalog.Mark.DAMAGED));
    }

    /** Newest snapshot first. */
    private Stream<Relative> possibleParents() {
      Predicate<Description> isPossible = content.parentFilter();
      return relatives.stream()
          .filter(other -> other.description().format() == ObjectKind.VERSION)
          .filter(other -> isPossible.test(other.description()))
          .sorted(
              Comparator.comparing((Relative other) -> other.description().source().snapshot())
                  .reversed());
    }

    private Description describe(Changes changes) {
      return new Description(
          ObjectKind.VERSION,
          repository.newId(entries.stream().map(Catalog.Entry::id)),
          request.name(),
          source,
          content.shape(),
          content.volumeCreated(),
          repository.now(),
          request.labels(),
          key.map(EncryptionKey::id),
          changes.parent().map(parent -> parent.description().id()),
          sameRequest()
              .filter(other -> other.entry().isUnfinished())
              .filter(other -> content.canResume(other.description(), changes))
              .map(other -> other.entry().id())
              .toList());
    }

    private Manifest uploadObjects(Description description, Changes changes) {
      return content.read(
          description.id(),
          changes,
          reader -> {
            Upload upload =
                new Upload(repository, description, packing, new Payload(key), reader, progress);
            RangeTable root = upload.run(changes);
            return Manifest.signed(
                description, repository.now(), upload.uploadedBytes(), root, key);
          });
    }

    private boolean areIntact(List<BackupId> ids) {
      return catalog.entries(request.name().volume()).stream()
          .filter(Catalog.Entry::isIntact)
          .map(Catalog.Entry::id)
          .collect(Collectors.toSet())
          .containsAll(ids);
    }

    private void requireIntact(Catalog.Entry entry) {
      if (!areIntact(List.of(entry.id()))) {
        // The next sweep then also collects what was uploaded after the deletion.
        catalog.markDeleted(entry);
        throw new KurveException(
            ErrorCode.IN_USE,
            "another command deleted or replaced backup "
                + request.name()
                + " ("
                + entry.id()
                + ") while it was being uploaded",
            "repeat the command if the backup is still wanted");
      }
    }
  }
}

package io.kurve.backup;

import io.kurve.backup.spi.Progress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Reads one backup and verifies every object. Its lease keeps the objects from every deletion that
 * begins later.
 */
final class Download implements AutoCloseable {
  private final Catalog catalog;
  private final LeaseHolder lease;
  private final Progress progress;
  private final TreeReader tree;
  private final BackupReader reader;
  private final Catalog.Described found;
  private final Manifest manifest;
  private boolean keepsLease;

  /**
   * Finds the backup, authenticates its manifest, and takes a lease.
   *
   * @param holder the lease's holder
   */
  Download(
      Repository repository,
      Selection selection,
      Optional<EncryptionKey> given,
      String holder,
      Progress progress) {
    this.catalog = new Catalog(repository);
    this.found = choose(catalog, selection, given);
    this.manifest = catalog.readManifest(found.entry());
    Optional<EncryptionKey> key = EncryptionKey.fitted(given, manifest.description().keyId());
    manifest.authenticate(key);
    this.progress = progress;
    this.lease = new LeaseHolder(repository, found.entry(), holder, progress);
    this.tree =
        new TreeReader(
            new VolumeObjects(repository, selection.name().volume()),
            repository.workers(),
            new Payload(key),
            lease);
    this.reader = new BackupReader(repository, manifest, new Payload(key), lease);
    lease.renewIfDue();
  }

  BackupReader reader() {
    return reader;
  }

  void renewLeaseIfDue() {
    lease.renewIfDue();
  }

  /**
   * Whether closing leaves the lease, until it expires or the same holder reads the backup again.
   */
  void setKeepsLease(boolean keepsLease) {
    this.keepsLease = keepsLease;
  }

  /** Backups of one snapshot have the same content, so the newest that fits the key will do. */
  private static Catalog.Described choose(
      Catalog catalog, Selection selection, Optional<EncryptionKey> key) {
    List<Catalog.Described> copies =
        selection.unambiguous(catalog, catalog.entries(selection.name().volume()));
    if (copies.isEmpty()) {
      throw selection.notFound();
    }
    return copies.stream()
        .filter(copy -> copy.entry().has(Catalog.Mark.MANIFEST))
        .max(
            Comparator.comparing((Catalog.Described copy) ->
                    EncryptionKey.fits(
                        key, copy.backup().description().flatMap(Description::keyId)))
                .thenComparing(copy -> copy.backup().state() == Backup.State.COMPLETE)
                .thenComparing(copy -> copy.entry().id()))
        .orElseThrow(() ->
            new KurveException(
                ErrorCode.NOT_FOUND,
                "backup " + selection.name() + " is incomplete: it has no manifest",
                "wait for `kurve backup create` to end or repeat it, or use another backup"));
  }

  /** Keeps both backups for as long as either is being read. */
  void leaseWith(Download other) {
    lease.pairWith(other.lease);
  }

  /** From the authenticated manifest. */
  Description description() {
    return manifest.description();
  }

  Backup backup() {
    return found.backup();
  }

  /** As the manifest has it that was checked with the key. */
  Backup authenticated() {
    return manifest.toBackup();
  }

  void readFirstTebibyte(BiConsumer<Place, byte[]> sink) {
    explainDeletion(() ->
        tree.read(new RangeTable(manifest.root().slots().headMap(1)), ResumePoint.START, sink));
  }

  Description.Shape shape() {
    return manifest.description().shape();
  }

  /** See {@link TreeReader#read}. */
  void run(ResumePoint from, BiConsumer<Place, byte[]> sink) {
    explainDeletion(() -> read(from, sink));
  }

  void explainDeletion(Runnable reading) {
    try {
      reading.run();
    } catch (KurveException failure) {
      if (failure.code() == ErrorCode.BAD_STORE && isDeleted()) {
        throw new KurveException(
            ErrorCode.NOT_FOUND,
            "another command deleted backup %s (%s) while it was being read"
                .formatted(backup().name(), backup().id()),
            "use another backup, with keys that may write so that it is marked as in use",
            failure);
      }
      throw failure;
    }
  }

  /** Reads every object, and records in the catalog whether that was possible. */
  Backup verify() {
    try {
      run(ResumePoint.START, (_, _) -> {});
    } catch (KurveException failure) {
      // An outage or a refusal says nothing about the backup.
      if (failure.code() == ErrorCode.BAD_STORE) {
        changeMark(catalog::markDamaged, "cannot be marked as damaged, so prune still counts it");
      }
      throw failure;
    }
    if (backup().state() == Backup.State.UNREADABLE) {
      throw backup().problem().orElseThrow();
    }
    if (backup().state() == Backup.State.DAMAGED) {
      changeMark(catalog::clearDamaged, "stays marked as damaged");
    }
    return manifest.toBackup();
  }

  /** A failure is only a warning, because read-only keys must be able to verify. */
  private void changeMark(Consumer<Catalog.Entry> change, String consequence) {
    try {
      change.accept(found.entry());
    } catch (KurveException failure) {
      progress.warn(
          "backup %s (%s) %s: %s"
              .formatted(backup().name(), backup().id(), consequence, failure.oneLine()));
    }
  }

  private boolean isDeleted() {
    return catalog.entries(backup().name().volume()).stream()
        .noneMatch(entry -> entry.id().equals(backup().id()) && !entry.isEnded());
  }

  private void read(ResumePoint from, BiConsumer<Place, byte[]> sink) {
    long totalBytes = manifest.totals().dataBytes();
    AtomicLong doneBytes = new AtomicLong(from.doneBytes());
    progress.started(doneBytes.get(), totalBytes);
    tree.read(
        manifest.root(),
        from,
        (place, range) -> {
          sink.accept(place, range);
          if (place.firstRange() >= from.nextRange()) {
            progress.advanced(doneBytes.addAndGet(Place.RANGE_BYTES), totalBytes);
          }
        });
  }

  @Override
  public void close() {
    if (!keepsLease) {
      lease.close();
    }
  }
}

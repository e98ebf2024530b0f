package io.kurve.mds.filesystem;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Ancestry.Ancestor;
import io.kurve.core.metadata.FileSystemSnapshots.Adoption;
import io.kurve.core.metadata.FileSystemSnapshots.NewClone;
import io.kurve.core.metadata.FileSystemSnapshots.Source;
import io.kurve.core.metadata.FileSystems.NewFileSystem;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.unit.ByteSize;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.cluster.IdKind;
import io.kurve.mds.cluster.Ids;
import io.kurve.mds.filesystem.FileSystemRecord.Origin;
import io.kurve.mds.filesystem.FileSystemSnapshotRecord.Purpose;
import io.kurve.mds.filesystem.FileSystemSnapshotRecord.State;
import io.kurve.mds.keys.DataKeys;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.snapshot.BackingSnapshots;
import io.kurve.mds.state.Change;
import io.kurve.mds.volume.BackingVolumes;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.mds.volume.VolumeRules;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Makes file systems that begin with the content of another: clones, rollbacks and adoptions.
 *
 * <p>One transaction completes the volumes and records the file system as CREATING. A metaserver
 * then drops the sessions and pins that it has inherited. A rollback is a clone that takes over the
 * name: ids in the old file system are used again in the new one, so a mount of the old one must
 * never reach it (rule F27).
 */
final class FileSystemClones {
  private final LeaderContext context;
  private final FileSystemTable table;
  private final SnapshotCatalog catalog;
  private final BackingSnapshots blocks;
  private final BackingVolumes volumes;
  private final FileSystemCuts cuts;
  private final Creations creations;
  private final FileSystemFormats formats;
  private final DataKeys dataKeys;

  FileSystemClones(
      LeaderContext context,
      SnapshotCatalog catalog,
      FileSystemCuts cuts,
      Creations creations,
      FileSystemFormats formats,
      DataKeys dataKeys) {
    this.dataKeys = dataKeys;
    this.context = context;
    this.table = catalog.table();
    this.catalog = catalog;
    this.blocks = catalog.blocks();
    this.volumes = catalog.views().volumes();
    this.cuts = cuts;
    this.creations = creations;
    this.formats = formats;
  }

  CompletionStage<SharedFileSystem> create(String requestId, NewClone clone) {
    VolumeRules.label("a request id", requestId);
    VolumeRules.name("file system", clone.name());
    clone.quotaBytes().ifPresent(FileSystemSizes::checkQuota);
    clone.retention().ifPresent(VolumeRules::retention);
    Supplier<Boolean> done =
        () -> creations.isRecorded(requestId, clone.name(), made -> matches(made, clone));
    // A retry gets its clone even if the source is gone by now.
    return unless(
            done,
            () -> {
              FileSystemRecord source =
                  switch (clone.source()) {
                    case Source.OfSnapshot(SnapshotId id) -> catalog.source(catalog.byId(id));
                    case Source.OfFileSystem(long id) -> table.currentNamed(id);
                  };
              return blocks.inTurn(
                  source.volumes(),
                  () ->
                      unless(
                          done,
                          () ->
                              requireKey(source, "cloned")
                                  .thenCompose(_ -> build(requestId, clone, source))));
            })
        .thenCompose(_ -> creations.await(requestId, clone.name()));
  }

  private CompletionStage<Void> unless(
      Supplier<Boolean> done, Supplier<CompletionStage<Void>> work) {
    return context
        .gate()
        .read(done)
        .thenCompose(yes -> yes ? CompletableFuture.allOf() : work.get());
  }

  /** Without the key, no metaserver could start the result. */
  private CompletionStage<Void> requireKey(FileSystemRecord source, String action) {
    return volumes
        .keyOf(source.origin().metadataVolume())
        .map(key -> dataKeys.verify("file system " + source.name() + " can't be " + action, key))
        .orElseGet(CompletableFuture::allOf);
  }

  /** A clone that was flattened no longer records its source. */
  private boolean matches(FileSystemRecord made, NewClone wanted) {
    boolean sameSource =
        made.descent()
            .parent()
            .map(parent ->
                switch (wanted.source()) {
                  case Source.OfSnapshot(SnapshotId id) -> parent.snapshot() == id.value();
                  case Source.OfFileSystem(long id) ->
                      parent.snapshot() == 0
                          && (parent.fileSystem() == id
                              || table
                                  .current(id)
                                  .filter(one -> one.ids().contains(parent.fileSystem()))
                                  .isPresent());
                })
            .orElse(made.descent().cloned());
    return made.name().equals(wanted.name())
        && made.quotaBytes() >= wanted.quotaBytes().orElse(0L)
        && wanted.cacheMode().map(made.origin().cacheMode()::equals).orElse(true)
        && made.origin().earlyReplies() == wanted.earlyReplies()
        && sameSource;
  }

  private CompletionStage<Void> build(String requestId, NewClone clone, FileSystemRecord source) {
    creations.requireFree(clone.name());
    if (clone.earlyReplies()) {
      formats.requireEarlyReplySupport(clone.name());
    }
    int leastFormat =
        clone.earlyReplies() ? SharedFileSystem.FORMAT_WITH_LEASES : SharedFileSystem.FIRST_FORMAT;
    CompletionStage<SnapshotId> snapshot =
        switch (clone.source()) {
          case Source.OfSnapshot(SnapshotId id) -> CompletableFuture.completedStage(id);
          case Source.OfFileSystem _ -> {
            // A clone that will be refused must not pause the source's writes.
            long _ = quota(clone, source, source.quotaBytes());
            yield cuts.takeForClone(source);
          }
        };
    return snapshot.thenCompose(id -> {
      long quotaBytes = quota(clone, source, cloneable(id).content().quotaBytes());
      return copy(
          clone.name(),
          id,
          quotaBytes,
          Optional.empty(),
          (fileSystem, copies) -> {
            creations.requireFree(clone.name());
            creations.requireUnused(requestId);
            return List.of(
                new Change.Put(
                    new FileSystemRecord(
                        fileSystem,
                        new Origin(
                            creations.newUuid(),
                            requestId,
                            creations.now(),
                            source.origin().bucket(),
                            clone.cacheMode().orElse(source.origin().cacheMode()),
                            clone.earlyReplies(),
                            clone.retention(),
                            copies.getFirst(),
                            copies.stream().skip(1).findFirst()),
                        clone.name(),
                        quotaBytes,
                        new Phase.Creating(),
                        Math.max(source.format(), leastFormat),
                        descent(cloneable(id), List.of()))));
          });
    });
  }

  private static long quota(NewClone clone, FileSystemRecord source, long leastBytes) {
    long quotaBytes = clone.quotaBytes().orElse(leastBytes);
    if (quotaBytes < leastBytes) {
      throw VolumeRules.invalid(
          "clone %s of %s would be smaller than its source"
              .formatted(clone.name(), new ByteSize(quotaBytes).toExact()),
          "ask for at least " + new ByteSize(leastBytes).toArgument());
    }
    if (quotaBytes > leastBytes && source.origin().bucket().isEmpty()) {
      FileSystemSizes.checkQuotaWithoutBucket(clone.name(), quotaBytes);
    }
    return quotaBytes;
  }

  CompletionStage<SharedFileSystem> rollBack(String requestId, SnapshotId snapshot) {
    VolumeRules.label("a request id", requestId);
    String what = "of " + snapshot;
    Supplier<Boolean> done =
        () -> creations.isRecorded(requestId, what, made -> isRollback(made, requestId, snapshot));
    return unless(
            done,
            () -> {
              FileSystemSnapshotRecord wanted = catalog.byId(snapshot);
              FileSystemRecord before = table.currentNamed(wanted.fileSystem());
              return blocks.inTurn(
                  Stream.of(before, catalog.source(wanted))
                      .flatMap(one -> one.volumes().stream())
                      .toList(),
                  () ->
                      unless(
                          done,
                          () -> replace(requestId, snapshot, table.currentNamed(before.id()))));
            })
        .thenCompose(_ ->
            creations.await(
                requestId, table.byRequest(requestId).map(FileSystemRecord::name).orElse(what)));
  }

  /** Only the newest rollback records its snapshot, and only until it is flattened. */
  private static boolean isRollback(FileSystemRecord made, String requestId, SnapshotId snapshot) {
    List<Descent.Replaced> replaced = made.descent().replaced();
    return !replaced.isEmpty()
        && !replaced.getFirst().requestId().equals(requestId)
        && (!made.origin().requestId().equals(requestId)
            || made.descent().parent().map(one -> one.snapshot() == snapshot.value()).orElse(true));
  }

  private CompletionStage<Void> replace(
      String requestId, SnapshotId snapshot, FileSystemRecord before) {
    MountCheck mounts = new MountCheck(catalog.views().assignments(), "then try again");
    Supplier<FileSystemRecord> unmounted =
        () -> {
          FileSystemRecord now = table.named(before.id());
          // One that is CREATING has never been mounted. A damaged one serves no mount,
          // and a rollback is the way back from its damage.
          if (now.phase() instanceof Phase.Ready && !mounts.isDamaged(now)) {
            mounts.refuseMounted(now);
          }
          return now;
        };
    return requireKey(before, "rolled back")
        .thenCompose(_ -> Polling.decide(context, () -> Decision.reply(unmounted.get())))
        .thenCompose(checked ->
            copy(
                checked.name(),
                snapshot,
                checked.quotaBytes(),
                checked.origin().dataVolume(),
                (id, copies) -> {
                  FileSystemRecord old = unmounted.get();
                  creations.requireUnused(requestId);
                  if (old.quotaBytes() != checked.quotaBytes()) {
                    throw new KurveException(
                        ErrorCode.UNAVAILABLE,
                        "file system " + old.name() + " was resized during its rollback",
                        "try again");
                  }
                  Origin was = old.origin();
                  List<Descent.Replaced> replaced =
                      old.descent()
                          .replacedAnd(
                              new Descent.Replaced(old.id(), was.requestId()),
                              former -> table.byId(former).isPresent());
                  return List.of(
                      new Change.Put(old.retained(false)),
                      new Change.Put(
                          new FileSystemRecord(
                              id,
                              new Origin(
                                  creations.newUuid(),
                                  requestId,
                                  was.created(),
                                  was.bucket(),
                                  was.cacheMode(),
                                  was.earlyReplies(),
                                  was.retention(),
                                  copies.getFirst(),
                                  copies.stream().skip(1).findFirst()),
                              old.name(),
                              old.quotaBytes(),
                              new Phase.Creating(),
                              old.format(),
                              descent(cloneable(snapshot), replaced))));
                }))
        .whenComplete((_, _) -> mounts.end());
  }

  /**
   * @param released the data volume that goes when the copies are complete
   * @param record gets the new file system's id and volumes, in the transaction that completes them
   */
  private CompletionStage<Void> copy(
      String name,
      SnapshotId snapshot,
      long quotaBytes,
      Optional<VolumeId> released,
      BiFunction<Long, List<VolumeId>, List<Change>> record) {
    List<SnapshotId> origins = cloneable(snapshot).content().blocks();
    List<BackingSnapshots.Copy> copies =
        new ArrayList<>(List.of(new BackingSnapshots.Copy(origins.getFirst(), 0)));
    origins.stream()
        .skip(1)
        .forEach(data ->
            copies.add(
                new BackingSnapshots.Copy(data, FileSystemSizes.dataVolumeBytes(quotaBytes))));
    return blocks.copy(
        name,
        copies,
        released,
        made -> {
          Ids.Taken id = context.ids().take(IdKind.GENERAL, 1);
          List<Change> changes = new ArrayList<>(id.changes());
          changes.addAll(volumes.hide(made.getFirst(), id.first(), "metadata", 0));
          made.stream()
              .skip(1)
              .forEach(data -> changes.addAll(volumes.hide(data, id.first(), "data", 0)));
          changes.addAll(record.apply(id.first(), made.stream().map(VolumeRecord::id).toList()));
          return changes;
        });
  }

  private FileSystemSnapshotRecord cloneable(SnapshotId id) {
    FileSystemSnapshotRecord snapshot =
        table
            .snapshot(id)
            .filter(one -> one.state() == State.READY && catalog.hasSource(one))
            .orElseThrow(() -> SnapshotCatalog.notFound(id.toString()));
    List<SnapshotId> origins = snapshot.content().blocks();
    if (origins.isEmpty() || origins.stream().anyMatch(one -> blocks.find(one).isEmpty())) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          "the cluster no longer has the metadata of snapshot " + catalog.fullName(snapshot),
          snapshot.request().purpose() == Purpose.RECOVERY_POINT
              ? "import the recovery point from the bucket with `kurve fs import`"
              : "use another snapshot or a backup, and delete this snapshot");
    }
    return snapshot;
  }

  private Descent descent(FileSystemSnapshotRecord snapshot, List<Descent.Replaced> replaced) {
    FileSystemRecord source = catalog.source(snapshot);
    List<Ancestor> ancestors = new ArrayList<>(source.descent().ancestors());
    if (source.origin().bucket().isPresent()) {
      ancestors.add(
          new Ancestor(
              context.table(ClusterTable.class).cluster().orElseThrow().cluster(),
              source.origin().uuid(),
              snapshot.id().value()));
    }
    Descent.Parent parent =
        new Descent.Parent(
            source.id(),
            snapshot.isListed() ? snapshot.id().value() : 0,
            catalog.fullName(snapshot));
    return new Descent(true, Optional.of(parent), ancestors, false, replaced);
  }

  CompletionStage<SharedFileSystem> adopt(String requestId, Adoption adoption) {
    NewFileSystem wanted = adoption.fileSystem();
    Creations.check(requestId, wanted);
    if (wanted.bucket().isPresent() == adoption.dataVolume().isPresent()
        || (wanted.bucket().isEmpty() && !adoption.ancestors().isEmpty())
        || adoption.dataVolume().equals(Optional.of(adoption.metadataVolume()))) {
      throw VolumeRules.invalid(
          "the parts of file system " + wanted.name() + " do not fit together",
          "name either a data volume of its own, or a bucket and any ancestors");
    }
    return context
        .gate()
        .write(() -> decideAdopt(requestId, adoption))
        .thenCompose(_ -> creations.await(requestId, wanted.name()));
  }

  private Decision<Boolean> decideAdopt(String requestId, Adoption adoption) {
    NewFileSystem wanted = adoption.fileSystem();
    if (creations.isRecorded(
        requestId,
        wanted.name(),
        made ->
            made.name().equals(wanted.name())
                && made.origin().uuid().equals(adoption.uuid())
                && made.origin().earlyReplies() == wanted.earlyReplies())) {
      return Decision.reply(true);
    }
    if (wanted.earlyReplies()) {
      formats.requireEarlyReplySupport(wanted.name());
    }
    int format = formats.ofAdoption();
    creations.requireFree(wanted.name());
    if (table.hasUuid(adoption.uuid())
        || adoption.ancestors().stream().anyMatch(one -> one.uuid().equals(adoption.uuid()))) {
      throw VolumeRules.invalid(
          "another file system has the UUID " + adoption.uuid(), "choose a random UUID");
    }
    Ids.Taken id = context.ids().take(IdKind.GENERAL, 1);
    List<Change> changes = new ArrayList<>(id.changes());
    changes.addAll(
        volumes.hide(
            volumes.adoptable(adoption.metadataVolume(), wanted.pool(), wanted.masterKey()),
            id.first(),
            "metadata",
            0));
    adoption
        .dataVolume()
        .ifPresent(data ->
            changes.addAll(
                volumes.hide(
                    volumes.adoptable(data, wanted.pool(), wanted.masterKey()),
                    id.first(),
                    "data",
                    FileSystemSizes.dataVolumeBytes(wanted.quotaBytes()))));
    changes.add(
        new Change.Put(
            new FileSystemRecord(
                id.first(),
                new Origin(
                    adoption.uuid(),
                    requestId,
                    creations.now(),
                    wanted.bucket(),
                    wanted.cacheMode(),
                    wanted.earlyReplies(),
                    wanted.retention(),
                    adoption.metadataVolume(),
                    adoption.dataVolume()),
                wanted.name(),
                wanted.quotaBytes(),
                new Phase.Creating(),
                format,
                new Descent(true, Optional.empty(), adoption.ancestors(), false, List.of()))));
    return new Decision<>(changes, () -> true);
  }
}

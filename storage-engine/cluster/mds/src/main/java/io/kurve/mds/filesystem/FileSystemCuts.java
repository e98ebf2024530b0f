package io.kurve.mds.filesystem;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.FileSystemSnapshots.NewSnapshots;
import io.kurve.core.metadata.FileSystemSnapshots.Taken;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.unit.Count;
import io.kurve.mds.cluster.ClusterLimits;
import io.kurve.mds.cluster.IdKind;
import io.kurve.mds.cluster.Ids;
import io.kurve.mds.filesystem.FileSystemSnapshotRecord.Content;
import io.kurve.mds.filesystem.FileSystemSnapshotRecord.Pin;
import io.kurve.mds.filesystem.FileSystemSnapshotRecord.Purpose;
import io.kurve.mds.filesystem.FileSystemSnapshotRecord.Request;
import io.kurve.mds.filesystem.FileSystemSnapshotRecord.State;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.snapshot.BackingSnapshots;
import io.kurve.mds.state.Change;
import io.kurve.mds.volume.SnapshotRecord;
import io.kurve.mds.volume.VolumeRules;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Takes snapshots of file systems and volumes at one instant (rules F24 and F25).
 *
 * <pre>
 *   (1) one transaction: the snapshots are TAKING, so metaservers are told to open their pins
 *   (2) every pin is open and durable
 *   (3) one cut of all volumes; the transaction that completes it makes the snapshots READY
 *   (4) in the background, metaservers close the pins
 * </pre>
 *
 * Steps 1 to 3 hold the turn of the volumes. {@link SnapshotSweep} deletes what a failure leaves.
 */
final class FileSystemCuts {
  /** The ancestors of a clone must fit into its superblock. Flattening begins much earlier. */
  private static final int MAX_ANCESTORS = 20;

  private final LeaderContext context;
  private final FileSystemTable table;
  private final SnapshotCatalog catalog;
  private final BackingSnapshots blocks;
  private final Assignments assignments;

  FileSystemCuts(LeaderContext context, SnapshotCatalog catalog) {
    this.context = context;
    this.table = catalog.table();
    this.catalog = catalog;
    this.blocks = catalog.blocks();
    this.assignments = catalog.views().assignments();
  }

  CompletionStage<Taken> create(String requestId, NewSnapshots wanted) {
    VolumeRules.label("a request id", requestId);
    VolumeRules.name("snapshot", wanted.name());
    int members = wanted.fileSystems().size() + wanted.volumes().size();
    // A file system can have two volumes, and all must fit into one transaction.
    if (wanted.fileSystems().isEmpty()
        || (members > 1 && !wanted.group())
        || members + wanted.fileSystems().size() > Snapshots.MOST_PER_GROUP) {
      throw VolumeRules.invalid(
          "snapshot %s can't be taken of %s and %s"
              .formatted(
                  wanted.name(),
                  Count.of(wanted.fileSystems().size(), "file system"),
                  Count.of(wanted.volumes().size(), "volume")),
          "name one file system, or a group of up to "
              + Snapshots.MOST_PER_GROUP
              + " members, in which a file system counts twice");
    }
    Request request =
        new Request(
            requestId,
            wanted.name(),
            switch (wanted.kind()) {
              case USER -> Purpose.USER;
              case RECOVERY_POINT -> Purpose.RECOVERY_POINT;
            });
    return unlessTaken(
        request,
        wanted,
        () -> {
          // A point is stored in its maker's prefix, so it must not be cut from a successor.
          List<FileSystemRecord> sources =
              wanted.fileSystems().stream()
                  .map(
                      request.purpose() == Purpose.RECOVERY_POINT
                          ? table::named
                          : table::currentNamed)
                  .toList();
          if (Set.copyOf(sources).size() < sources.size()) {
            throw VolumeRules.invalid(
                "a file system is named twice in group " + wanted.name(),
                "name each file system once");
          }
          return blocks.inTurn(
              volumes(sources, wanted.volumes()),
              () ->
                  unlessTaken(
                      request,
                      wanted,
                      () ->
                          take(request, sources, wanted.volumes(), wanted.group())
                              .thenCompose(_ ->
                                  unlessTaken(
                                      request,
                                      wanted,
                                      () -> {
                                        throw SnapshotCatalog.notFound("snapshot " + wanted.name());
                                      }))));
        });
  }

  /** The caller must have the turn of the file system's volumes until the clone is made. */
  CompletionStage<SnapshotId> takeForClone(FileSystemRecord source) {
    String unique = "clone/" + context.random().nextLong();
    return take(new Request(unique, unique, Purpose.CLONE), List.of(source), List.of(), false)
        .thenApply(List::getFirst);
  }

  private CompletionStage<Taken> unlessTaken(
      Request request, NewSnapshots wanted, Supplier<CompletionStage<Taken>> take) {
    return context
        .gate()
        .read(() -> takenBefore(request, wanted))
        .thenCompose(taken -> taken.map(CompletableFuture::completedStage).orElseGet(take));
  }

  private Optional<Taken> takenBefore(Request request, NewSnapshots wanted) {
    List<FileSystemSnapshotRecord> taken =
        catalog.listed().filter(one -> one.request().id().equals(request.id())).toList();
    if (taken.isEmpty()) {
      return Optional.empty();
    }
    List<FileSystemSnapshotRecord> matching =
        wanted.fileSystems().stream()
            .flatMap(id -> catalog.listed(id).filter(taken::contains))
            .filter(one ->
                one.request().equals(request)
                    && one.content().group().isPresent() == wanted.group())
            .toList();
    Optional<List<Snapshot>> ofVolumes = blocks.takenBy(request.id(), wanted.volumes());
    if (matching.size() != taken.size()
        || matching.size() != wanted.fileSystems().size()
        || ofVolumes.isEmpty()) {
      throw new KurveException(
          ErrorCode.ALREADY_EXISTS,
          "the same request id already created snapshot "
              + catalog.fullName(taken.getFirst())
              + " with different parameters",
          "use a new request id for another snapshot");
    }
    return Optional.of(
        new Taken(matching.stream().map(catalog::describe).toList(), ofVolumes.get()));
  }

  private static List<VolumeId> volumes(List<FileSystemRecord> sources, List<VolumeId> others) {
    return Stream.concat(others.stream(), sources.stream().flatMap(one -> one.volumes().stream()))
        .toList();
  }

  private CompletionStage<List<SnapshotId>> take(
      Request request, List<FileSystemRecord> sources, List<VolumeId> others, boolean group) {
    return context
        .gate()
        .write(() -> decideBegin(request, sources))
        .thenCompose(ids ->
            Polling.decide(context, () -> requireOpenPins(ids))
                .thenCompose(_ ->
                    blocks.cut(
                        request.id(),
                        request.name(),
                        volumes(sources, others),
                        group,
                        cut -> finish(ids, cut)))
                .thenApply(_ -> ids));
  }

  private Decision<List<SnapshotId>> decideBegin(Request request, List<FileSystemRecord> sources) {
    ClusterLimits.checkSnapshots(request.name(), table.snapshotCount() + sources.size());
    Ids.Taken fresh = context.ids().take(IdKind.GENERAL, sources.size());
    List<Change> changes = new ArrayList<>(fresh.changes());
    List<SnapshotId> ids = new ArrayList<>();
    for (FileSystemRecord member : sources) {
      FileSystemRecord source = table.named(member.id());
      check(source, request);
      // An earlier attempt's pin is as good as a new one, because it has never been closed.
      FileSystemSnapshotRecord taking =
          table
              .snapshotsOf(source.id())
              .filter(one -> one.state() == State.TAKING && one.request().equals(request))
              .findFirst()
              .orElse(
                  new FileSystemSnapshotRecord(
                      new SnapshotId(fresh.first() + ids.size()),
                      source.id(),
                      request,
                      State.TAKING,
                      source.origin().bucket().isPresent() ? Pin.REQUESTED : Pin.NONE,
                      new Content(
                          source.quotaBytes(),
                          context.now().truncatedTo(ChronoUnit.MILLIS),
                          Optional.empty(),
                          List.of())));
      ids.add(taking.id());
      changes.add(new Change.Put(taking));
    }
    return new Decision<>(changes, () -> ids);
  }

  private void check(FileSystemRecord source, Request request) {
    if (source.format() == SharedFileSystem.FIRST_FORMAT) {
      throw new KurveException(
          ErrorCode.UNSUPPORTED,
          "snapshots and clones need file system format 2 or higher, and "
              + source.name()
              + " has format 1",
          "run `kurve fs upgrade " + source.name() + "`");
    }
    if (catalog.listed(source.id()).anyMatch(one -> one.request().name().equals(request.name()))) {
      throw new KurveException(
          ErrorCode.ALREADY_EXISTS,
          "snapshot " + source.name() + "@" + request.name() + " exists already",
          "choose another name, or delete that snapshot first");
    }
    if (!(source.phase() instanceof Phase.Ready)) {
      throw unavailable(source, "it is still being created");
    }
    if (source.descent().ancestors().size() >= MAX_ANCESTORS) {
      throw new KurveException(
          ErrorCode.REFUSED,
          "file system %s can't be snapshotted: it has %d generations of origins"
              .formatted(source.name(), source.descent().ancestors().size()),
          "wait for `kurve fs flatten " + source.name() + "`");
    }
    // Retries would otherwise pile up pins that nobody releases.
    boolean broken =
        assignments
            .report(source)
            .filter(one -> !one.serving() && one.problem().isPresent())
            .isPresent();
    if (source.origin().bucket().isPresent() && (broken || assignments.isUnserved(source))) {
      throw unavailable(source, "no metaserver serves it and can protect its objects");
    }
  }

  private Decision<Boolean> requireOpenPins(List<SnapshotId> ids) {
    for (SnapshotId id : ids) {
      FileSystemSnapshotRecord snapshot = taking(id);
      if (snapshot.pin() == Pin.REQUESTED) {
        throw unavailable(
            catalog.source(snapshot), "its metaserver has not protected its objects in time");
      }
    }
    return Decision.reply(true);
  }

  /** Fails if the file system has been deleted meanwhile. */
  private FileSystemSnapshotRecord taking(SnapshotId id) {
    FileSystemSnapshotRecord snapshot =
        table
            .snapshot(id)
            .filter(one -> one.state() == State.TAKING)
            .orElseThrow(() -> SnapshotCatalog.notFound("the file system of " + id));
    FileSystemRecord _ = table.named(snapshot.fileSystem());
    return snapshot;
  }

  private List<Change> finish(List<SnapshotId> ids, List<SnapshotRecord> cut) {
    List<Change> changes = new ArrayList<>();
    for (SnapshotId id : ids) {
      FileSystemSnapshotRecord snapshot = taking(id);
      FileSystemRecord source = catalog.source(snapshot);
      SnapshotRecord.Request shared = cut.getFirst().request();
      List<SnapshotId> own =
          cut.stream()
              .filter(one -> source.volumes().contains(one.volume()))
              .map(SnapshotRecord::id)
              .toList();
      changes.add(
          new Change.Put(
              snapshot
                  .with(new Content(source.quotaBytes(), shared.time(), shared.group(), own))
                  .in(State.READY)));
    }
    return changes;
  }

  private static KurveException unavailable(FileSystemRecord source, String why) {
    return new KurveException(
        ErrorCode.UNAVAILABLE,
        "file system " + source.name() + " can't be snapshotted: " + why,
        "see `kurve cluster status`, then try again");
  }
}

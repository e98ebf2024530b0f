package io.kurve.metaserver.server;

import io.kurve.backup.RecoveryPoints;
import io.kurve.client.BlockVolume;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.MetaserverRegistry.Assignment;
import io.kurve.core.metadata.MetaserverRegistry.AssignmentId;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.BackingVolume;
import io.kurve.core.metadata.SharedFileSystem.Problem;
import io.kurve.core.metadata.SharedFileSystem.Report;
import io.kurve.core.security.DataKey;
import io.kurve.core.time.EventLoop;
import io.kurve.fsprotocol.BucketSlices;
import io.kurve.fsprotocol.CloneSlices;
import io.kurve.fsprotocol.FileMetadata;
import io.kurve.fsprotocol.ManagedSlices;
import io.kurve.fsprotocol.MountKeys;
import io.kurve.fsprotocol.SealedSlices;
import io.kurve.fsprotocol.SliceStore;
import io.kurve.fsprotocol.v1.Empty;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.metaserver.maintenance.Maintenance;
import io.kurve.metaserver.maintenance.Ownership;
import io.kurve.metaserver.maintenance.SnapshotTasks;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.namespace.TailRecovery;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.SliceKey;
import io.kurve.metaserver.recovery.PointKeeper;
import io.kurve.metaserver.slices.VolumeSlices;
import io.kurve.metaserver.tree.TreeStore;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The parts of one file system, wired on the event loop.
 *
 * <pre>
 *   maintenance --> namespace --> tree --> metadata volume
 *        +--> slices --> the bucket, or the data volume
 * </pre>
 */
final class OpenFileSystem implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(OpenFileSystem.class);
  private static final Duration CLOSE_DEADLINE = Duration.ofSeconds(2);

  private record Parts(
      TreeStore tree,
      Namespace namespace,
      Maintenance maintenance,
      Orders orders,
      SliceStore slices,
      Optional<DataKey> volumeKey,
      Optional<BlockVolume> dataVolume,
      Optional<BucketPrefix> bucket,
      Optional<PointKeeper> points) {}

  private final EventLoop loop;
  private final Parts parts;
  private final FileMetadata served;
  private final MountAdmission admission;
  private final SharedFileSystem opened;
  private final Deque<Runnable> closers;

  // Only the heartbeat's thread uses these.
  private CompletableFuture<Report> report =
      CompletableFuture.completedFuture(Report.notServing(Optional.empty()));
  private CompletableFuture<?> refresh = CompletableFuture.completedFuture(true);
  private SharedFileSystem copied;

  private OpenFileSystem(
      Resources resources,
      Parts parts,
      Deque<Runnable> closers,
      SharedFileSystem opened,
      MountAdmission admission) {
    this.admission = admission;
    this.loop = resources.loop();
    this.parts = parts;
    this.closers = closers;
    FileMetadata core = parts.maintenance();
    FileMetadata files =
        admission.before(parts.points().map(points -> points.before(core)).orElse(core));
    this.served = parts.volumeKey().map(key -> MountKeys.serve(files, key)).orElse(files);

    this.opened = opened;
    this.copied = opened;
  }

  /**
   * Formats a blank metadata volume only while a file system that is no clone is being created.
   *
   * @param whileOpening gets what must receive the mounts' calls until this returns
   */
  static OpenFileSystem open(
      Resources resources,
      AssignmentId id,
      SharedFileSystem record,
      Attempt attempt,
      MountAdmission admission,
      Consumer<FileMetadata> whileOpening) {
    Deque<Runnable> closers = new ArrayDeque<>();
    try {
      Parts parts = new Opening(resources, id, record, attempt, closers).parts(whileOpening);
      return new OpenFileSystem(resources, parts, closers, record, admission);
    } catch (KurveException e) {
      closers.forEach(Runnable::run);
      throw e;
    }
  }

  /** Opens only the namespace, which knows whether the prefix is this cluster's. */
  static void emptyPrefix(
      Resources resources, AssignmentId id, SharedFileSystem record, Attempt attempt) {
    Deque<Runnable> closers = new ArrayDeque<>();
    try {
      Opening opening = new Opening(resources, id, record, attempt, closers);
      Namespace namespace =
          opening.namespace(opening.tree(opening.volume(record.metadataVolume())));
      BucketPrefix bucket = opening.bucket();
      Ownership ownership = opening.ownership(namespace, bucket);
      RecoveryPoints points = bucket.recoveryPoints(resources.cluster(), record, Optional.empty());
      var _ = attempt.await(onLoop(resources.loop(), ownership::confirm));
      points.retireAll();
      attempt.await(onLoop(resources.loop(), ownership::emptyPrefix));
      points.release(record.ancestry().ancestors());
    } finally {
      closers.forEach(Runnable::run);
    }
  }

  private record Opening(
      Resources resources,
      AssignmentId id,
      SharedFileSystem record,
      Attempt attempt,
      Deque<Runnable> closers) {
    Parts parts(Consumer<FileMetadata> whileOpening) {
      EventLoop loop = resources.loop();
      BlockVolume metadata = volume(record.metadataVolume());
      Optional<BlockVolume> data = record.dataVolume().map(this::volume);
      TreeStore tree = tree(metadata);
      Namespace namespace = namespace(tree);
      if (record.earlyReplies()) {
        TailRecovery recovery = new TailRecovery(namespace, tree, loop, record.uuid());
        whileOpening.accept(
            metadata.dataKey().map(key -> MountKeys.serve(recovery, key)).orElse(recovery));
        recoverTails(recovery);
      }
      prepare(namespace);
      Optional<DataKey> volumeKey = metadata.dataKey();
      Optional<DataKey> sliceKey = sliceKey(namespace, volumeKey.isPresent());
      if (data.isPresent()) {
        VolumeSlices slices = attempt.await(VolumeSlices.open(loop, data.get(), tree));
        Maintenance maintenance =
            Maintenance.onVolume(
                namespace, slices, loop, resources.ports().random(), resources.volumeCompactions());
        closers.push(maintenance::close);
        return new Parts(
            tree,
            namespace,
            maintenance,
            new Orders(
                resources.mds(), namespace, Optional.empty(), CompletableFuture::allOf, loop),
            slices,
            volumeKey,
            data,
            Optional.empty(),
            Optional.empty());
      }
      BucketPrefix bucket = bucket();
      ManagedSlices objects =
          record.ancestry().ancestors().isEmpty()
              ? new BucketSlices(bucket.objects(), bucket.prefix())
              : CloneSlices.servedBy(bucket.objects(), bucket.prefix(), namespace);
      ManagedSlices slices =
          sliceKey.map(key -> SealedSlices.managed(objects, key)).orElse(objects);
      Ownership ownership = ownership(namespace, bucket);
      Maintenance maintenance =
          Maintenance.onBucket(
              namespace,
              slices,
              ownership,
              loop,
              resources.ports().random(),
              resources.bucketCompactions());
      closers.push(maintenance::close);
      PointKeeper points =
          new PointKeeper(
              resources.points(),
              bucket.recoveryPoints(resources.cluster(), record, volumeKey),
              () -> attempt.await(onLoop(loop, ownership::confirm)),
              record,
              resources.ports().clock(),
              resources.ports().threads("recovery-points"));
      closers.push(points::close);
      SnapshotTasks snapshots =
          SnapshotTasks.start(namespace, slices, resources.bucketCompactions(), points, loop);
      closers.push(() -> loop.execute(snapshots::stop));
      Orders orders =
          new Orders(
              resources.mds(), namespace, Optional.of(snapshots), points::releaseAncestors, loop);
      return new Parts(
          tree,
          namespace,
          maintenance,
          orders,
          slices,
          volumeKey,
          data,
          Optional.of(bucket),
          Optional.of(points));
    }

    private void recoverTails(TailRecovery recovery) {
      DataKey key = randomKey();
      Set<Long> missing = attempt.await(onLoop(resources.loop(), () -> recovery.run(key.bytes())));
      if (!missing.isEmpty()) {
        LOG.warn(
            "file system {}: the sessions {} have not reported in time, so their last unsynced changes may be lost",
            record.name(),
            missing);
      }
    }

    private boolean isCloning() {
      return record.ancestry().cloned() && record.state() == SharedFileSystem.State.CREATING;
    }

    /** Before maintenance starts, which would act on the origin's records. */
    private void prepare(Namespace namespace) {
      if (isCloning()) {
        requireRecordedFormat(namespace);
        List<String> ancestors =
            record.ancestry().ancestors().stream()
                .map(one -> BucketSlices.folder(one.cluster(), one.uuid()))
                .toList();
        var _ =
            attempt.await(
                onLoop(resources.loop(), () -> namespace.inherit(record.uuid(), ancestors)));
      }
      if (record.format() > SharedFileSystem.FIRST_FORMAT) {
        var _ = attempt.await(onLoop(resources.loop(), () -> namespace.upgrade(record.format())));
      }
    }

    /** The MDS cannot see the format of restored records, and relies on its own for downgrades. */
    private void requireRecordedFormat(Namespace namespace) {
      int format =
          attempt.await(onLoop(resources.loop(), () -> namespace.transact(Records::format)));
      if (format > record.format()) {
        throw new KurveException(
            ErrorCode.UNSUPPORTED,
            "the source of file system %s has file system format %d, and this cluster allows only %d"
                .formatted(record.name(), format, record.format()),
            "upgrade all metaservers, run `kurve cluster upgrade`, and restore again");
      }
    }

    /** Makes the key of a new file system. Only a restored one can disagree with its volume. */
    private Optional<DataKey> sliceKey(Namespace namespace, boolean encrypted) {
      if (!encrypted && !isCloning()) {
        return Optional.empty();
      }
      boolean isNew = record.state() == SharedFileSystem.State.CREATING && !isCloning();
      DataKey fresh = randomKey();
      Optional<DataKey> key =
          attempt.await(
              onLoop(
                  resources.loop(),
                  () ->
                      namespace.transact(records ->
                          isNew
                              ? Optional.of(new SliceKey(records).create(fresh))
                              : new SliceKey(records).find())));
      if (key.isPresent() != encrypted) {
        throw new KurveException(
            ErrorCode.BAD_STORE,
            "only one of file system %s and its metadata volume is encrypted"
                .formatted(record.name()),
            "restore it with --master-key exactly if the original was encrypted");
      }
      return key;
    }

    private DataKey randomKey() {
      byte[] secret = new byte[DataKey.BYTES];
      resources.ports().secrets().nextBytes(secret);
      return new DataKey(secret);
    }

    private Namespace namespace(TreeStore tree) {
      Namespace namespace =
          new Namespace(
              tree,
              resources.loop(),
              resources.ports().clock(),
              resources.ports().random(),
              record.quotaBytes(),
              record.cacheMode(),
              resources.leases());
      closers.push(namespace::close);
      return namespace;
    }

    private BucketPrefix bucket() {
      BucketPrefix bucket = BucketPrefix.of(resources, record, record.bucket().orElseThrow());
      closers.addLast(bucket::close);
      return bucket;
    }

    private Ownership ownership(Namespace namespace, BucketPrefix bucket) {
      return new Ownership(
          namespace,
          new Ownership.Prefix(record.name(), bucket.objects(), bucket.prefix()),
          resources.loop(),
          resources.ports().random());
    }

    private BlockVolume volume(BackingVolume backing) {
      BlockVolume volume =
          attempt.acquire(resources.volumes().apply(backing.name()), Opening::abortAndClose);
      closers.push(
          () -> awaitClose(resources.ports(), "volume " + backing.name(), abortAndClose(volume)));
      return volume;
    }

    private static CompletionStage<Void> abortAndClose(BlockVolume volume) {
      volume.abort("the metaserver has closed the file system");
      return volume.close();
    }

    private TreeStore tree(BlockVolume volume) {
      EventLoop loop = resources.loop();
      if ((record.state() == SharedFileSystem.State.READY
              || record.state() == SharedFileSystem.State.RETAINED
              || isCloning())
          && attempt.await(onLoop(loop, () -> TreeStore.readRecord(loop, volume))).isEmpty()) {
        throw new KurveException(
            ErrorCode.BAD_STORE,
            "the metadata volume of file system " + record.name() + " is blank",
            "restore the cluster's disks, or delete the file system");
      }
      TreeStore tree =
          attempt.acquire(
              TreeStore.open(
                  loop,
                  volume,
                  bytes ->
                      resources
                          .mds()
                          .growMetadataVolume(id, bytes)
                          .thenCompose(_ -> volume.refresh()),
                  resources.memory(),
                  RecordCopy.of(record),
                  resources.tuning()),
              late -> onLoop(loop, late::close));
      closers.push(() ->
          awaitClose(
              resources.ports(), "the journal of " + record.name(), onLoop(loop, tree::close)));
      return tree;
    }
  }

  FileMetadata metadata() {
    return served;
  }

  Optional<Problem> overduePoint() {
    return parts.points().flatMap(PointKeeper::overdue);
  }

  Optional<BucketPrefix> bucket() {
    return parts.bucket();
  }

  SliceStore slices() {
    return parts.slices();
  }

  /** Completes with the reason when the file system can no longer be served. */
  CompletionStage<KurveException> failure() {
    CompletableFuture<KurveException> failure = new CompletableFuture<>();
    var _ = onLoop(loop, parts.tree()::ended).thenAccept(failure::complete);
    parts
        .dataVolume()
        .ifPresent(volume -> {
          var _ =
              volume
                  .fenced()
                  .thenAccept(
                      why -> failure.complete(new KurveException(ErrorCode.FENCED, why, "")));
        });
    return failure;
  }

  /** A larger quota takes effect once the data volume is known to have grown. */
  void update(Assignment assignment) {
    SharedFileSystem latest = assignment.fileSystem();
    parts.points().ifPresent(points -> points.update(latest));
    loop.execute(() -> parts.orders().follow(assignment));
    long wantedBytes = latest.dataVolume().map(BackingVolume::sizeBytes).orElse(0L);
    Optional<BlockVolume> small =
        parts.dataVolume().filter(volume -> volume.volume().sizeBytes() < wantedBytes);
    if (small.isPresent()) {
      if (refresh.isDone()) {
        refresh = small.get().refresh().toCompletableFuture();
      }
    } else if (latest.quotaBytes() != copied.quotaBytes()
        || latest.format() != copied.format()
        || !latest.ancestry().equals(copied.ancestry())) {
      copied = latest;
      parts.namespace().setQuota(latest.quotaBytes());
      loop.execute(() -> parts.tree().updateRecord(RecordCopy.of(latest)));
    }
  }

  /** Never fails. Asks no second time while the store has not answered. */
  CompletableFuture<Report> report(BucketNotices notices) {
    if (report.isDone()) {
      long pause = admission.confirmedPause();
      Empty empty = Empty.getDefaultInstance();
      report =
          ask(FileRequest.newBuilder().setGetUsage(empty))
              .thenCombineAsync(
                  ask(FileRequest.newBuilder().setListSessions(empty)), this::reportOf, loop)
              .thenComposeAsync(parts.orders()::complete, loop)
              .thenComposeAsync(
                  known ->
                      parts
                          .namespace()
                          .isUnchangedClone()
                          .thenApply(unchanged -> known.withMountCheck(pause, unchanged)),
                  loop)
              .thenApply(this::withOverduePoint)
              .exceptionally(failure -> Report.failed(Namespace.explained(failure)))
              .thenApply(known -> known.withNotices(notices.known()))
              .toCompletableFuture();
    }
    return report;
  }

  private Report withOverduePoint(Report known) {
    return known.problem().isPresent()
        ? known
        : overduePoint().map(known::withProblem).orElse(known);
  }

  private CompletionStage<FileReply> ask(FileRequest.Builder request) {
    return parts.namespace().call(request.build());
  }

  private Report reportOf(FileReply usage, FileReply sessions) {
    List<SharedFileSystem.Session> all =
        sessions.getSessions().getSessionsList().stream()
            .map(one ->
                new SharedFileSystem.Session(
                    one.getId(), one.getHost(), Duration.ofMillis(one.getUnresponsiveMillis())))
            .toList();
    Report report =
        new Report(
            true,
            usage.getUsage().getUsedBytes(),
            usage.getUsage().getInodes(),
            all,
            HeldSpace.problem(opened, all, parts.namespace()::blocksWrites));
    return parts
        .tree()
        .damage()
        .map(SharedFileSystem.Problem::of)
        .or(parts.maintenance()::problem)
        .map(report::withProblem)
        .orElse(report);
  }

  @Override
  public void close() {
    closers.forEach(Runnable::run);
  }

  private static <T> CompletionStage<T> onLoop(EventLoop loop, Supplier<CompletionStage<T>> call) {
    return CompletableFuture.supplyAsync(call, loop).thenCompose(stage -> stage);
  }

  /** The MDS fences what is left open when it assigns the file system again. */
  private static void awaitClose(ProcessPorts ports, String what, CompletionStage<Void> closing) {
    CompletionStage<Void> logged =
        closing.whenComplete((_, failure) -> {
          if (failure != null) {
            LOG.info("{} was not closed: {}", what, Namespace.explained(failure).text());
          }
        });
    if (!ports.ends(logged, CLOSE_DEADLINE)) {
      LOG.warn("{} was not closed within {} s", what, CLOSE_DEADLINE.toSeconds());
    }
  }
}

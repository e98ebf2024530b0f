package io.kurve.mds.backup;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.DiskCopies;
import io.kurve.core.metadata.DiskCopies.CopyHeader;
import io.kurve.core.metadata.DiskCopies.CopyPiece;
import io.kurve.core.metadata.DiskCopies.CopyStatus;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.time.EventLoop;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.cluster.IdCounterRecord;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.repair.MoveRecord;
import io.kurve.mds.repair.StopPermitRecord;
import io.kurve.mds.scrub.DiskScrubRecord;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.DurableRecord;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.topology.Names;
import io.kurve.mds.topology.TopologyTable;
import io.kurve.mds.volume.AttachmentsRecord;
import io.kurve.mds.volume.ClaimRounds;
import io.kurve.mds.volume.ClaimTable;
import io.kurve.mds.volume.RetentionClockRecord;
import io.kurve.mds.volume.SegmentRecord;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the copies of the metadata on the disks current. Heartbeats tell which revision each disk
 * has, so a lost answer or a replaced disk needs no special case.
 */
public final class DiskCopyWriter {
  private static final Logger LOG = LoggerFactory.getLogger(DiskCopyWriter.class);
  private static final Duration POLL = Duration.ofSeconds(1);

  /**
   * Each copy makes its disks sync. A large copy is followed by a second for each of its pieces.
   */
  private static final Duration MIN_PAUSE = Duration.ofSeconds(5);

  private static final Duration MAX_PAUSE = Duration.ofMinutes(3);
  private static final Duration MAX_DELAY = Duration.ofMinutes(5);

  /** Also replaces a copy that has been damaged. */
  private static final Duration MAX_AGE = Duration.ofHours(1);

  private static final int HEAP_DIVISOR = 5;

  /** I/O and background work change these records. A recovery rebuilds them, or does without. */
  private static final Set<Class<?>> ROUTINE =
      Set.of(
          AttachmentsRecord.class,
          DiskScrubRecord.class,
          DurableRecord.class,
          IdCounterRecord.class,
          MoveRecord.class,
          RetentionClockRecord.class,
          SegmentRecord.class,
          StopPermitRecord.class);

  private final LeaderContext context;
  private final FailureDetector detector;
  private final BooleanSupplier isComplete;
  private final ClaimRounds claimRounds;

  /** A load does not show when records were removed, so each term begins with a copy. */
  private long loadedRevision;

  /** When the disks last had every change. */
  private long currentNanos;

  private long sentToAllNanos;
  private int lastBytes;
  private @Nullable KurveException failure;

  /**
   * @param isComplete false while the metadata store may lack something that a disk's copy has
   *     (rule 57)
   */
  public DiskCopyWriter(
      LeaderContext context,
      FailureDetector detector,
      BooleanSupplier isComplete,
      ClaimRounds claimRounds) {
    this.claimRounds = claimRounds;
    this.context = context;
    this.detector = detector;
    this.isComplete = isComplete;
  }

  /** Whenever the image has been read. */
  public void resume() {
    if (loadedRevision == 0) {
      loadedRevision = context.image().revision();
      currentNanos = context.loop().nanoTime();
      sentToAllNanos = currentNanos;
      runAfter(POLL);
    }
  }

  public CopyStatus status() {
    List<ChunkserverRecord> holders = holders();
    return new CopyStatus(
        (int) holders.stream().filter(disk -> revisionOn(disk) > 0).count(),
        isComplete.getAsBoolean()
            && !holders.isEmpty()
            && outdated(holders).isEmpty()
            && !claimRounds.areBehind(),
        context.table(ClaimTable.class).claimCount());
  }

  /** Why the copies have been outdated for five minutes. */
  public Optional<KurveException> problem() {
    return Optional.ofNullable(failure).filter(_ -> hasPassed(MAX_DELAY, currentNanos));
  }

  private void runAfter(Duration pause) {
    EventLoop.Timer _ =
        context
            .loop()
            .schedule(
                pause,
                () -> {
                  if (!context.gate().ended()) {
                    run();
                  }
                });
  }

  private void run() {
    List<ChunkserverRecord> holders = holders();
    List<ChunkserverRecord> targets =
        hasPassed(MAX_AGE, sentToAllNanos) ? holders : outdated(holders);
    long beginNanos = context.loop().nanoTime();
    if (targets.isEmpty() || !isComplete.getAsBoolean()) {
      // Other reasons of the status tell of missing disks and incomplete metadata.
      failure = null;
      currentNanos = beginNanos;
      runAfter(POLL);
      return;
    }
    // Even if a disk then fails: the other disks must not sync for each further attempt.
    if (targets.size() == holders.size()) {
      sentToAllNanos = beginNanos;
    }
    context.background(
        write(targets)
            .whenComplete((_, failed) -> {
              if (failed == null) {
                failure = null;
                currentNanos = beginNanos;

              } else if (LeaderContext.cause(failed) instanceof KurveException known) {
                if (failure == null) {
                  LOG.info(
                      "the metadata was not copied to all disks; trying again: {}", known.text());
                }
                failure = known;
              }
              runAfter(pause());
            }));
  }

  private Duration pause() {
    return failure != null && failure.code() == ErrorCode.NO_SPACE
        ? MAX_PAUSE
        : Duration.ofSeconds(
            Math.clamp(
                lastBytes / DiskCopies.PIECE_BYTES, MIN_PAUSE.toSeconds(), MAX_PAUSE.toSeconds()));
  }

  private CompletionStage<Void> write(List<ChunkserverRecord> targets) {
    long revision = context.image().revision();
    long maxBytes =
        Math.min(
            Runtime.getRuntime().maxMemory() / HEAP_DIVISOR,
            DiskCopies.maxBytes(candidates().mapToInt(ChunkserverRecord::slots).max().orElse(0)));
    long beginNanos = context.loop().nanoTime();
    return PiecewiseExport.read(context, maxBytes)
        .thenCompose(pieces -> {
          CopyHeader header = CopyHeader.of(revision, pieces);
          lastBytes = header.bytes();
          return CompletableFuture.allOf(
              targets.stream()
                  .filter(this::fits)
                  .map(disk -> send(disk, header, pieces).toCompletableFuture())
                  .toArray(CompletableFuture<?>[]::new));
        })
        .thenRun(() ->
            LOG.debug(
                "copied {} bytes of metadata to {} disks in {} ms",
                lastBytes,
                targets.size(),
                Duration.ofNanos(context.loop().nanoTime() - beginNanos).toMillis()));
  }

  private CompletionStage<Void> send(
      ChunkserverRecord disk, CopyHeader header, List<Bytes> pieces) {
    CompletionStage<Void> sent = CompletableFuture.completedStage(null);
    for (int index = 0; index < pieces.size(); index++) {
      CopyPiece piece = new CopyPiece(header, index, pieces.get(index));
      sent =
          sent.thenCompose(_ ->
              context.gate().ended() || !isComplete.getAsBoolean()
                  ? CompletableFuture.failedStage(
                      new KurveException(
                          ErrorCode.UNAVAILABLE,
                          "this MDS no longer has the newest metadata",
                          "see `kurve cluster status`"))
                  : context.soon(
                      context
                          .ports()
                          .commands()
                          .writeMetadataCopy(disk.replica(), context.authority(), piece)));
    }
    return sent.exceptionallyCompose(failed ->
        CompletableFuture.failedStage(
            LeaderContext.cause(failed) instanceof KurveException known
                ? new KurveException(
                    ErrorCode.UNAVAILABLE,
                    Names.of(disk) + ": " + known.text(),
                    "check that disk and the log of its chunkserver",
                    known)
                : failed));
  }

  private Stream<ChunkserverRecord> candidates() {
    return context.table(ClusterTable.class).format() < ClusterFormat.WITH_METADATA_COPIES
        ? Stream.empty()
        : context.table(TopologyTable.class).chunkservers().values().stream()
            .filter(detector::isAvailable);
  }

  /** If the last copy fits on no disk, all disks count, so that the next attempt tells why. */
  private List<ChunkserverRecord> holders() {
    List<ChunkserverRecord> fitting = candidates().filter(this::fits).toList();
    return CopyHolders.choose(fitting.isEmpty() ? candidates().toList() : fitting);
  }

  private boolean fits(ChunkserverRecord disk) {
    return lastBytes <= DiskCopies.maxBytes(disk.slots());
  }

  private List<ChunkserverRecord> outdated(List<ChunkserverRecord> holders) {
    long needed =
        Math.max(loadedRevision, context.image().lastChange(type -> !ROUTINE.contains(type)));
    return holders.stream().filter(disk -> revisionOn(disk) < needed).toList();
  }

  private long revisionOn(ChunkserverRecord disk) {
    return detector.report(disk.id()).map(report -> report.seen().copyRevision()).orElse(0L);
  }

  private boolean hasPassed(Duration time, long sinceNanos) {
    return context.loop().nanoTime() - sinceNanos >= time.toNanos();
  }
}

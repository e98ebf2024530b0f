package io.kurve.metaserver.recovery;

import io.kurve.backup.RecoveryPoints;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.Problem;
import io.kurve.fsprotocol.FileMetadata;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.metaserver.maintenance.ReleaseGuard;
import io.kurve.metaserver.namespace.Namespace;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The recovery points of one open file system in S3: makes them each hour and on request, and
 * respects the keep marks of other clusters (F29). The work blocks, and runs on virtual threads.
 */
public final class PointKeeper implements ReleaseGuard, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PointKeeper.class);

  /** A mark can stay for years, and each look at it costs three requests. */
  private static final Duration MARK_CHECK_INTERVAL = Duration.ofMinutes(1);

  /** Any other request counts as a change. */
  private static final Set<FileRequest.OperationCase> UNCHANGING =
      Set.of(
          FileRequest.OperationCase.OPEN_SESSION,
          FileRequest.OperationCase.RENEW,
          FileRequest.OperationCase.WATCH,
          FileRequest.OperationCase.REPORT_TAIL,
          FileRequest.OperationCase.CLOSE_SESSION,
          FileRequest.OperationCase.LOOKUP,
          FileRequest.OperationCase.GET_ATTRIBUTES,
          FileRequest.OperationCase.OPEN,
          FileRequest.OperationCase.READ_LINK,
          FileRequest.OperationCase.READ_DIRECTORY,
          FileRequest.OperationCase.GET_XATTR,
          FileRequest.OperationCase.LIST_XATTRS,
          FileRequest.OperationCase.READ_MAP,
          FileRequest.OperationCase.TEST_LOCK,
          FileRequest.OperationCase.GET_USAGE,
          FileRequest.OperationCase.SEEK,
          FileRequest.OperationCase.READ_INLINE,
          FileRequest.OperationCase.RESERVE_CREDIT,
          FileRequest.OperationCase.LOCK,
          FileRequest.OperationCase.UNLOCK,
          FileRequest.OperationCase.NOTE_ACCESSES,
          FileRequest.OperationCase.LIST_SESSIONS,
          FileRequest.OperationCase.LIST_ANCESTORS,
          FileRequest.OperationCase.GET_KEYS,
          FileRequest.OperationCase.CHECK,
          FileRequest.OperationCase.CHECK_DATA,
          FileRequest.OperationCase.PUBLISH,
          FileRequest.OperationCase.UNPUBLISH);

  private final Executor threads;
  private final InstantSource clock;
  private final PointMaker maker;
  private final RecoveryPoints points;
  private final Runnable confirmOwner;
  private final PointSchedule schedule;
  private final Map<Long, Instant> markSeenAt = new ConcurrentHashMap<>();
  private volatile SharedFileSystem record;
  private volatile Optional<Problem> lastFailure = Optional.empty();
  private volatile boolean flattened;
  private volatile boolean closed;

  /** Only the heartbeat's thread uses it. */
  private CompletableFuture<?> hourly = CompletableFuture.completedFuture(true);

  /** The last attempt to write this file system's keep marks; also only for that thread. */
  private Optional<CompletableFuture<?>> marking = Optional.empty();

  /** Held while the marks are written, so that none is written after their removal. */
  private final ReentrantLock marksLock = new ReentrantLock();

  /** A requested point that has not begun, so that later requests can share it. */
  private @Nullable CompletableFuture<Long> waiting;

  /**
   * @param confirmOwner throws unless this cluster owns the prefix
   */
  public PointKeeper(
      PointMaker maker,
      RecoveryPoints points,
      Runnable confirmOwner,
      SharedFileSystem record,
      InstantSource clock,
      Executor threads) {
    this.threads = threads;
    this.clock = clock;
    this.maker = maker;
    this.points = points;
    this.confirmOwner = confirmOwner;
    this.record = record;
    this.schedule =
        record.ancestry().cloned()
            ? PointSchedule.ofClone(clock, record.created())
            : new PointSchedule(clock, record.created());
  }

  /** Answers requests for a point, and notes which of the others change files. */
  public FileMetadata before(FileMetadata namespace) {
    return request -> {
      if (request.hasMakeRecoveryPoint()) {
        return requested()
            .thenApply(point -> FileReply.newBuilder().setRecoveryPoint(point).build());
      }
      CompletionStage<FileReply> reply = namespace.call(request);
      return UNCHANGING.contains(request.getOperationCase())
          ? reply
          : reply.whenComplete((_, _) -> schedule.changed());
    };
  }

  private synchronized CompletionStage<Long> requested() {
    if (waiting == null) {
      waiting =
          CompletableFuture.supplyAsync(
              () ->
                  maker.inTurn(() -> {
                    beginRequested();
                    return make();
                  }),
              threads);
    }
    return waiting;
  }

  private synchronized void beginRequested() {
    waiting = null;
  }

  /** Call it with each heartbeat. Starts a point if one is due. */
  public void update(SharedFileSystem latest) {
    if (!latest.wrappedKey().equals(record.wrappedKey())) {
      // After a rotation, the newest point should not need the old master key.
      schedule.changed();
    }
    record = latest;
    if (latest.state() == SharedFileSystem.State.READY
        && !latest.ancestry().ancestors().isEmpty()
        && marking.map(CompletableFuture::isCompletedExceptionally).orElse(true)) {
      marking =
          Optional.of(
              CompletableFuture.runAsync(this::keepAncestors, threads)
                  .whenComplete((_, failure) -> {
                    if (failure != null && !closed) {
                      LOG.warn(
                          "file system {} cannot mark its origin's objects as needed: {}",
                          latest.name(),
                          Namespace.explained(failure).oneLine());
                    }
                  }));
    }
    if (isHourly() && hourly.isDone() && schedule.isDue()) {
      hourly =
          CompletableFuture.runAsync(this::makeIfDue, threads)
              .whenComplete(
                  (_, failure) -> Optional.ofNullable(failure).ifPresent(this::noteFailure));
    }
  }

  /** A restored MDS may know a snapshot but not its clone, and then release the snapshot's pin. */
  private void keepAncestors() {
    marksLock.lock();
    try {
      if (!flattened && !closed) {
        points.keep(record.ancestry().ancestors());
      }
    } finally {
      marksLock.unlock();
    }
  }

  private boolean isHourly() {
    return maker.isHourly()
        && record.state() == SharedFileSystem.State.READY
        && record.format() > SharedFileSystem.FIRST_FORMAT;
  }

  private void makeIfDue() {
    // Before the turn, so that a bucket that is down delays no other file system.
    points.newestTime().ifPresent(schedule::found);
    if (schedule.isDue()) {
      var _ = maker.inTurn(this::make);
    }
  }

  private void noteFailure(Throwable thrown) {
    schedule.failed();
    if (!closed) {
      KurveException failure = Namespace.explained(thrown);
      lastFailure = Optional.of(Problem.of(failure));
      LOG.warn("file system {} gets no recovery point: {}", record.name(), failure.oneLine());
    }
  }

  private long make() {
    SharedFileSystem current = record;
    if (closed) {
      throw new KurveException(
          ErrorCode.NOT_LEADER, "this metaserver no longer serves " + current.name(), "");
    }
    confirmOwner.run();
    Instant attempt = schedule.attempting();
    long point =
        maker.make(points, current, flattened ? List.of() : current.ancestry().ancestors());
    schedule.succeeded(attempt);
    lastFailure = Optional.empty();
    LOG.info("file system {} has the recovery point {}", current.name(), point);
    return point;
  }

  /** Present while a point is more than an hour late. */
  public Optional<Problem> overdue() {
    if (!isHourly() || !schedule.isOverdue()) {
      return Optional.empty();
    }
    Problem cause =
        lastFailure.orElse(
            new Problem(
                "the points of this metaserver take too long — add a metaserver",
                Optional.empty()));
    return Optional.of(
        new Problem("its recovery point is overdue: " + cause.line(), cause.bucketFault()));
  }

  @Override
  public CompletionStage<Boolean> mayRelease(long pin) {
    markSeenAt
        .values()
        .removeIf(seen ->
            Duration.between(seen, clock.instant()).abs().compareTo(MARK_CHECK_INTERVAL) >= 0);
    return markSeenAt.containsKey(pin)
        ? CompletableFuture.completedStage(false)
        : CompletableFuture.supplyAsync(() -> retire(pin), threads);
  }

  private boolean retire(long pin) {
    confirmOwner.run();
    if (!points.retire(pin).isEmpty()) {
      markSeenAt.put(pin, clock.instant());
      return false;
    }
    points
        .collectGarbage()
        .forEach(warning -> LOG.info("recovery points of {}: {}", record.name(), warning));
    return true;
  }

  /**
   * Call it once flattening has copied everything. It waits for a point that names the ancestors.
   */
  public CompletionStage<Void> releaseAncestors() {
    return CompletableFuture.supplyAsync(
            () ->
                maker.inTurn(() -> {
                  flattened = true;
                  return true;
                }),
            threads)
        .thenRunAsync(
            () -> {
              confirmOwner.run();
              marksLock.lock();
              try {
                points.release(record.ancestry().ancestors());
              } finally {
                marksLock.unlock();
              }
            },
            threads);
  }

  @Override
  public void close() {
    closed = true;
  }
}

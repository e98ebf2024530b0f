package io.kurve.metaserver.server;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.MetaserverRegistry.Assignment;
import io.kurve.core.metadata.MetaserverRegistry.AssignmentId;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.Report;
import io.kurve.core.metadata.SharedFileSystem.State;
import io.kurve.fsprotocol.FileMetadata;
import io.kurve.objectstore.S3ObjectStore;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One assignment. A thread of its own does what the file system's state asks for, and starts again
 * after a failure, until the assignment ends.
 */
final class AssignedFileSystem {
  private static final Logger LOG = LoggerFactory.getLogger(AssignedFileSystem.class);
  private static final int RETRY_MILLIS = 1000;

  /** The kubelet updates a mounted Secret up to about 90 s after it has changed. */
  private static final Duration STORE_FOLDER_LAG = Duration.ofMinutes(2);

  /** A keep mark can hold a purge up for years. */
  private static final Duration KEEP_MARK_PAUSE = Duration.ofSeconds(20);

  private final long startNanos;
  private final Resources resources;
  private final AssignmentId id;
  private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
  private final BucketNotices notices = new BucketNotices();
  private final MountAdmission admission = new MountAdmission();
  private final AtomicReference<CompletableFuture<Boolean>> nextReport =
      new AtomicReference<>(new CompletableFuture<>());
  private volatile SharedFileSystem record;
  private volatile boolean stopped;

  /** Completing it ends the waits of the present attempt. */
  private volatile CompletableFuture<Boolean> attemptOver = new CompletableFuture<>();

  private volatile Optional<OpenFileSystem> served = Optional.empty();
  private volatile Optional<FileMetadata> whileOpening = Optional.empty();
  private volatile Report unserved = Report.notServing(Optional.empty());

  private AssignedFileSystem(Resources resources, Assignment assignment) {
    this.resources = resources;
    this.startNanos = resources.ports().nanoTime();
    this.id = assignment.id();
    this.record = assignment.fileSystem();
    admission.follow(assignment);
  }

  static AssignedFileSystem start(Resources resources, Assignment assignment) {
    AssignedFileSystem assigned = new AssignedFileSystem(resources, assignment);
    resources.ports().threads("file-system-" + assignment.fileSystem().id()).execute(assigned::run);
    return assigned;
  }

  AssignmentId id() {
    return id;
  }

  /** A retained file system is open only to be flattened, and admits no mount (F27). */
  Optional<OpenFileSystem> served() {
    return served.filter(_ -> record.state() != State.RETAINED);
  }

  Optional<FileMetadata> metadata() {
    return served().map(OpenFileSystem::metadata).or(() -> whileOpening);
  }

  void update(Assignment assignment) {
    SharedFileSystem latest = assignment.fileSystem();
    boolean purgeBegins = latest.state() == State.PURGING && record.state() != State.PURGING;
    record = latest;
    admission.follow(assignment);
    if (purgeBegins) {
      attemptOver.complete(true);
    } else {
      served.ifPresent(open -> open.update(assignment));
    }
  }

  /** Never fails. */
  CompletableFuture<Report> report() {
    nextReport.getAndSet(new CompletableFuture<>()).complete(true);
    served.flatMap(OpenFileSystem::bucket).ifPresent(notices::refreshIfDue);
    return served
        .map(open -> open.report(notices))
        .orElseGet(() -> CompletableFuture.completedFuture(unserved.withNotices(notices.known())));
  }

  void stop() {
    stopped = true;
    attemptOver.complete(true);
  }

  void awaitEnd() {
    var _ = ended.join();
  }

  private void run() {
    // A new signal is in place before the reasons for a signal are read, so none is missed.
    for (; !stopped; attemptOver = new CompletableFuture<>()) {
      Attempt attempt = new Attempt(attemptOver);
      try {
        switch (record.state()) {
          case CREATING, READY, RETAINED -> serve(attempt);
          case PURGING -> purge(attempt);
          case DELETED -> attempt.awaitEnd();
        }
      } catch (KurveException e) {
        if (!attempt.isOver()) {
          noteProblem(e);
          if (e.code() == ErrorCode.IN_USE && record.state() == State.PURGING) {
            pause(attempt, KEEP_MARK_PAUSE);
          }
          pause(
              attempt,
              Duration.ofMillis(
                  RETRY_MILLIS / 2 + resources.ports().random().nextLong(RETRY_MILLIS)));
        }
      }
    }
    ended.complete(true);
  }

  private void pause(Attempt attempt, Duration span) {
    var _ = resources.ports().ends(attempt.over(), span);
  }

  private void noteProblem(KurveException failure) {
    Report failed = Report.failed(failure);
    if (!failed.equals(unserved)) {
      LOG.warn("file system {}: {}", record.name(), failure.oneLine());
    }
    unserved = failed;
  }

  private void serve(Attempt attempt) {
    SharedFileSystem opening = record;
    boolean creating = opening.state() == State.CREATING;
    if (creating && !bucketWorks(opening, attempt)) {
      attempt.awaitEnd();
      return;
    }
    try (OpenFileSystem open = open(opening, attempt)) {
      if (creating) {
        awaitNoticesReported(attempt);
        attempt.await(resources.mds().creationSucceeded(id));
      }
      unserved = Report.notServing(Optional.empty());
      notices.opened();
      served = Optional.of(open);
      LOG.info("file system {} is served", opening.name());
      try {
        throw attempt.await(open.failure());
      } finally {
        served = Optional.empty();
      }
    } catch (KurveException e) {
      // Another attempt would find the same copy.
      if (opening.ancestry().cloned()
          && creating
          && record.state() == State.CREATING
          && (e.code() == ErrorCode.BAD_STORE || e.code() == ErrorCode.UNSUPPORTED)) {
        attempt.await(resources.mds().creationFailed(id, e.oneLine()));
      }
      throw e;
    }
  }

  private OpenFileSystem open(SharedFileSystem opening, Attempt attempt) {
    try {
      return OpenFileSystem.open(
          resources, id, opening, attempt, admission, calls -> whileOpening = Optional.of(calls));
    } finally {
      whileOpening = Optional.empty();
    }
  }

  /** So that the creator sees them. A heartbeat has ended when the next one asks for a report. */
  private void awaitNoticesReported(Attempt attempt) {
    if (!notices.known().isEmpty()) {
      var _ = attempt.await(nextReport.get().thenCompose(_ -> nextReport.get()));
    }
  }

  private boolean bucketWorks(SharedFileSystem opening, Attempt attempt) {
    if (opening.bucket().isPresent()) {
      boolean keysMayCome =
          resources.ports().nanoTime() - startNanos < STORE_FOLDER_LAG.toNanos()
              && S3ObjectStore.isUnlisted(opening.bucket().get());
      try (BucketPrefix prefix = BucketPrefix.of(resources, opening, opening.bucket().get())) {
        prefix.probe(attempt);
        notices.update(attempt.await(prefix.notices()));
      } catch (KurveException e) {
        // A failed creation would discard all that a restore has copied.
        if (keysMayCome || (opening.ancestry().cloned() && e.code() == ErrorCode.UNAVAILABLE)) {
          throw e;
        }
        if (!attempt.isOver()) {
          attempt.await(resources.mds().creationFailed(id, e.oneLine()));
        }
        return false;
      }
    }
    return true;
  }

  private void purge(Attempt attempt) {
    SharedFileSystem purged = record;
    if (purged.bucket().isPresent()) {
      OpenFileSystem.emptyPrefix(resources, id, purged, attempt);
    }
    attempt.await(resources.mds().prefixEmptied(id));
    attempt.awaitEnd();
  }
}

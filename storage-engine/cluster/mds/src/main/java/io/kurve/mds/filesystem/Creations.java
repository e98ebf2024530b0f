package io.kurve.mds.filesystem;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.FileSystems.NewFileSystem;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.Report;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.volume.VolumeRules;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/** What all ways to create a file system share: retries, names, and the wait for a metaserver. */
record Creations(LeaderContext context, FileSystemTable table, FileSystemViews views) {
  static final String CHECK_METASERVERS =
      "check that a metaserver is running; see `kurve cluster status`";

  static void check(String requestId, NewFileSystem wanted) {
    VolumeRules.label("a request id", requestId);
    VolumeRules.name("file system", wanted.name());
    FileSystemSizes.checkQuota(wanted.quotaBytes());
    wanted.retention().ifPresent(VolumeRules::retention);
  }

  /**
   * Whether an earlier attempt of the request has recorded its file system.
   *
   * @throws KurveException ALREADY_EXISTS if that does not match, INVALID_ARGUMENT if it has failed
   */
  boolean isRecorded(String requestId, String name, Predicate<FileSystemRecord> matches) {
    Optional<FileSystemRecord> made = table.byRequest(requestId);
    if (made.isEmpty()) {
      refuseFailed(requestId, name);
    } else if (!matches.test(made.get())) {
      throw reused(made.get());
    }
    return made.isPresent();
  }

  void requireUnused(String requestId) {
    Optional<FileSystemRecord> made = table.byRequest(requestId);
    if (made.isPresent()) {
      throw reused(made.get());
    }
  }

  private static KurveException reused(FileSystemRecord made) {
    return new KurveException(
        ErrorCode.ALREADY_EXISTS,
        "the same request id already created file system "
            + made.name()
            + " with different parameters",
        "use a new request id for another file system");
  }

  void requireFree(String name) {
    if (table.byName(name).isPresent()) {
      throw new KurveException(
          ErrorCode.ALREADY_EXISTS,
          "file system " + name + " exists already",
          "choose another name, or delete it first");
    }
  }

  UUID newUuid() {
    UUID uuid;
    do {
      uuid = new UUID(context.random().nextLong(), context.random().nextLong());
    } while (table.hasUuid(uuid));
    return uuid;
  }

  Instant now() {
    return context.now().truncatedTo(ChronoUnit.MILLIS);
  }

  /** Ends when the recorded file system is READY. */
  CompletionStage<SharedFileSystem> await(String requestId, String name) {
    views.assignments().start();
    table.byRequest(requestId).ifPresent(views.assignments()::noteAwaited);
    return Polling.decide(context, () -> Decision.reply(created(requestId, name)));
  }

  private void refuseFailed(String requestId, String name) {
    Optional<String> reason = views.assignments().failures().tell(requestId);
    if (reason.isPresent()) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "file system " + name + " was not created: " + reason.get(),
          "correct the cause, then create it again");
    }
  }

  /** A failure is reported only when the record is gone, so that nothing is left behind. */
  private SharedFileSystem created(String requestId, String name) {
    Optional<FileSystemRecord> found = table.byRequest(requestId);
    if (found.isEmpty()) {
      refuseFailed(requestId, name);
      throw FileSystemTable.notFound(name);
    }
    FileSystemRecord record = found.get();
    return switch (record.phase()) {
      case Phase.Ready _ -> views.describe(record);
      case Phase.Creating _ ->
          throw new KurveException(
              ErrorCode.UNAVAILABLE,
              (record.descent().replaced().isEmpty() ? "" : "the rollback is committed; ")
                  + "the MDS is waiting for a metaserver to "
                  + (record.descent().cloned() ? "start" : "format")
                  + " file system "
                  + name
                  + views
                      .assignments()
                      .report(record)
                      .flatMap(Report::problem)
                      .map(": "::concat)
                      .orElse(""),
              CHECK_METASERVERS);
      case Phase.Destroying(Optional<String> failure) when failure.isPresent() ->
          throw new KurveException(
              ErrorCode.UNAVAILABLE,
              "the MDS is removing file system "
                  + name
                  + ", which was not created: "
                  + failure.get(),
              "see `kurve cluster status`");
      case Phase.Deleted _, Phase.Retained _, Phase.Emptying _, Phase.Destroying _ ->
          throw FileSystemTable.notFound(name);
    };
  }
}

package io.kurve.cli.command;

import io.kurve.cli.output.Console;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.State;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Repeats a request that makes a file system, under one request id. Trying a bucket that is slow or
 * unreachable takes longer than one call to the MDS may.
 *
 * @param onKubernetes where the operator starts the metaservers for the first file system
 */
record FileSystemCreation(FileSystems mds, Console console, boolean onKubernetes) {
  private static final Duration CREATE_LIMIT = Duration.ofMinutes(3);
  private static final Set<ErrorCode> UNFINISHED =
      Set.of(ErrorCode.UNKNOWN_OUTCOME, ErrorCode.UNAVAILABLE, ErrorCode.DEADLINE_EXCEEDED);

  FileSystemCreation(FileSystems mds, Console console) {
    this(mds, console, System.getenv("KUBERNETES_SERVICE_HOST") != null);
  }

  SharedFileSystem await(String name, Function<String, CompletionStage<SharedFileSystem>> attempt) {
    String request = UUID.randomUUID().toString();
    long begin = System.nanoTime();
    while (true) {
      try {
        return VolumeCommand.call(attempt.apply(request));
      } catch (KurveException e) {
        if (!UNFINISHED.contains(e.code())) {
          throw e;
        }
        boolean overdue = System.nanoTime() - begin > CREATE_LIMIT.toNanos();
        Optional<SharedFileSystem> recorded = recorded(name);
        boolean unassigned = recorded.filter(one -> one.metaserver().isEmpty()).isPresent();
        String committed =
            recorded.filter(one -> one.firstId() != one.id()).isPresent()
                ? "the rollback is committed; "
                : "";
        if (unassigned && (overdue || !onKubernetes)) {
          throw new KurveException(
              ErrorCode.UNAVAILABLE,
              committed
                  + "file system "
                  + name
                  + " waits for a metaserver, which then completes it",
              onKubernetes
                  ? "see the KurveCluster's condition MetaserversReady"
                  : "start a metaserver; see `kurve cluster status`",
              e);
        }
        if (overdue) {
          throw e;
        }
        console.progress(
            committed
                + (unassigned
                    ? "waiting for the operator to start a metaserver ..."
                    : "waiting for file system " + name + " ..."));
        recorded
            .flatMap(SharedFileSystem::report)
            .flatMap(SharedFileSystem.Report::problem)
            .ifPresent(console::progress);
      }
    }
  }

  private Optional<SharedFileSystem> recorded(String name) {
    return VolumeCommand.call(mds.listFileSystems()).stream()
        .filter(one -> one.name().equals(name) && one.state() == State.CREATING)
        .findFirst();
  }
}

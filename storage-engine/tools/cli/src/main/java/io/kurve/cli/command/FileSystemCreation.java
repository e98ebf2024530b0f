package io.kurve.cli.command;

import io.kurve.cli.output.Console;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.State;
import java.time.Duration;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Repeats a request that makes a file system, under one request id. Trying a bucket that is slow or
 * unreachable takes longer than one call to the MDS may.
 */
record FileSystemCreation(FileSystems mds, Console console) {
  private static final Duration CREATE_LIMIT = Duration.ofMinutes(3);
  private static final Set<ErrorCode> UNFINISHED =
      Set.of(ErrorCode.UNKNOWN_OUTCOME, ErrorCode.UNAVAILABLE, ErrorCode.DEADLINE_EXCEEDED);

  SharedFileSystem await(String name, Function<String, CompletionStage<SharedFileSystem>> attempt) {
    String request = UUID.randomUUID().toString();
    long begin = System.nanoTime();
    while (true) {
      try {
        return VolumeCommand.call(attempt.apply(request));
      } catch (KurveException e) {
        if (!UNFINISHED.contains(e.code()) || System.nanoTime() - begin > CREATE_LIMIT.toNanos()) {
          throw e;
        }
        if (VolumeCommand.call(mds.listFileSystems()).stream()
            .filter(one -> one.name().equals(name) && one.state() == State.CREATING)
            .anyMatch(one -> one.metaserver().isEmpty())) {
          throw new KurveException(
              ErrorCode.UNAVAILABLE,
              "file system " + name + " waits for a metaserver, which then completes it",
              "start a metaserver; see `kurve cluster status`",
              e);
        }
        console.progress("waiting for file system " + name + " ...");
      }
    }
  }
}

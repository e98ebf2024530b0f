package io.kurve.metaserver.server;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.MetaserverRegistry.Assignment;
import io.kurve.core.metadata.SharedFileSystem.State;
import io.kurve.fsprotocol.FileMetadata;
import java.util.concurrent.CompletableFuture;

/**
 * Opens no session while the MDS decides on a deletion or a rollback. Otherwise a mount could
 * begin, and sync data, between the report that shows no mount and the MDS's commit.
 */
final class MountAdmission {
  private long pause;
  private boolean closed;
  private int opening;

  synchronized void follow(Assignment assignment) {
    pause = assignment.mountPause();
    State state = assignment.fileSystem().state();
    closed = pause != 0 || (state != State.READY && state != State.CREATING);
  }

  /** The pause for a report that begins now, or 0 while a session may still appear. */
  synchronized long confirmedPause() {
    return opening == 0 ? pause : 0;
  }

  FileMetadata before(FileMetadata files) {
    return request -> {
      if (!request.hasOpenSession()) {
        return files.call(request);
      }
      return enter()
          ? files.call(request).whenComplete((_, _) -> leave())
          : CompletableFuture.failedStage(
              new KurveException(
                  ErrorCode.UNAVAILABLE,
                  "the file system admits no new mount while its deletion or rollback is decided",
                  "the mount continues by itself if the file system stays"));
    };
  }

  private synchronized boolean enter() {
    if (!closed) {
      opening++;
    }
    return !closed;
  }

  private synchronized void leave() {
    opening--;
  }
}

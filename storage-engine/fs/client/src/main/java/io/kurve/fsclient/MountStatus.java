package io.kurve.fsclient;

import io.kurve.core.failure.ExceptionNames;
import io.kurve.fsprotocol.v1.Usage;
import java.util.Optional;

/**
 * A mount at one moment.
 *
 * @param usage as of the last renewal
 * @param pendingBytes written, but not committed yet
 * @param problem why the mount has failed, or why its uploads are failing
 */
public record MountStatus(
    State state,
    long session,
    Usage usage,
    long pendingBytes,
    int openHandles,
    Optional<String> problem) {

  public MountStatus {
    problem = problem.map(ExceptionNames::toWords);
  }

  /** Only SERVING is ever left. */
  public enum State {
    SERVING,
    /** The session is fenced, or the file system is deleted. Calls fail with EIO. */
    FENCED,
    SUSPENDED,
    CLOSED
  }
}

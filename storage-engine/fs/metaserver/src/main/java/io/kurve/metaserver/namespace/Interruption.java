package io.kurve.metaserver.namespace;

import io.kurve.core.failure.Errno;
import io.kurve.metaserver.records.Block;

/** Ends an operation before it has written anything. It is an outcome, so it has no stack trace. */
final class Interruption extends RuntimeException {
  private static final long serialVersionUID = 1;

  sealed interface Cause {}

  record Refused(Errno errno) implements Cause {}

  record OverQuota() implements Cause {}

  /** The block must be compacted first. */
  record Crowded(Block block) implements Cause {}

  private final transient Cause why;

  Interruption(Cause why) {
    super(null, null, false, false);
    this.why = why;
  }

  Cause why() {
    return why;
  }
}

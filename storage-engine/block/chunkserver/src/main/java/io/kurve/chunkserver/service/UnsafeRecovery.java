package io.kurve.chunkserver.service;

import io.kurve.chunkserver.copyset.CopysetStateMachine;
import io.kurve.core.id.CopysetKey;

/** How a copyset goes on in its next generation with the one replica that is left. */
@FunctionalInterface
public interface UnsafeRecovery {
  /**
   * Makes all that the replica has, acknowledged or not, the beginning of the next generation, of
   * which this store is the only member. Of the old one a tombstone stays. Durable on return.
   *
   * @param last its log is closed; not to be used any more afterwards
   */
  void bootstrap(CopysetKey old, CopysetKey next, CopysetStateMachine last);
}

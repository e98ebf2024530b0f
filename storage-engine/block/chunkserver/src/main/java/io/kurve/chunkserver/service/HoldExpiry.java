package io.kurve.chunkserver.service;

import io.kurve.chunkserver.copyset.Command;
import io.kurve.chunkserver.copyset.CommandCodec;
import io.kurve.chunkserver.copyset.CommandReply;
import io.kurve.chunkserver.copyset.CopysetStateMachine;
import io.kurve.core.id.VolumeId;
import io.kurve.core.log.ReplicatedLog;
import io.kurve.core.metadata.SnapshotStep;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends a hold that the MDS has not released in time (rule 42). The delayed writes drive this: their
 * clients retry, so no timer is needed, and a hold that delays nothing may stay.
 */
final class HoldExpiry {
  private static final Logger log = LoggerFactory.getLogger(HoldExpiry.class);

  private final CopysetStateMachine machine;
  private final ReplicatedLog<CommandReply> replicated;
  private final LongSupplier nanoTime;

  /** Since when each hold has delayed writes, or since the last attempt to end the hold. */
  private final Map<Command.EndHold, Long> sinceNanos = new HashMap<>();

  HoldExpiry(
      CopysetStateMachine machine, ReplicatedLog<CommandReply> replicated, LongSupplier nanoTime) {
    this.machine = machine;
    this.replicated = replicated;
    this.nanoTime = nanoTime;
  }

  void delayedWrite(VolumeId volume, long snapshot) {
    Command.EndHold end = new Command.EndHold(volume, snapshot);
    OptionalLong term = machine.leadingTerm();
    if (term.isPresent() && isOverdue(end)) {
      log.warn(
          "{}: the MDS has not finished a snapshot of {} in time; writes continue without it",
          machine.copyset(),
          volume);
      // If this proposal fails, the next delayed write repeats it.
      replicated.propose(CommandCodec.encode(end), term.getAsLong(), _ -> {});
    }
  }

  private synchronized boolean isOverdue(Command.EndHold end) {
    long now = nanoTime.getAsLong();
    Long since = sinceNanos.get(end);
    boolean overdue = since != null && now - since >= SnapshotStep.LONGEST_HOLD.toNanos();
    if (since == null || overdue) {
      sinceNanos.keySet().removeIf(other -> !stands(other));
      sinceNanos.put(end, now);
    }
    return overdue;
  }

  private boolean stands(Command.EndHold end) {
    return machine
        .withLayers(layers -> layers.hold(end.volume()))
        .equals(OptionalLong.of(end.snapshot()));
  }
}

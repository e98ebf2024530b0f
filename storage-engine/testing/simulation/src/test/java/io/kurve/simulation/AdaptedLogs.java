package io.kurve.simulation;

import io.kurve.chunkserver.copyset.CommandReply;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.log.LogPosition;
import io.kurve.core.log.Membership;
import io.kurve.core.log.ReplicatedLog;
import io.kurve.core.log.ReplicatedLogs;
import io.kurve.core.log.ReplicatedStateMachine;
import io.kurve.testkit.log.ForwardedLogs;
import java.nio.ByteBuffer;
import java.util.function.BiConsumer;

/** Puts the adapters between a copyset and its log. */
final class AdaptedLogs extends ForwardedLogs {
  private final Adapters adapters;
  private final BiConsumer<CopysetKey, ByteBuffer> beforeApply;

  AdaptedLogs(
      ReplicatedLogs logs, Adapters adapters, BiConsumer<CopysetKey, ByteBuffer> beforeApply) {
    super(logs);
    this.adapters = adapters;
    this.beforeApply = beforeApply;
  }

  /** Chunkservers open groups of copyset commands only. */
  @Override
  @SuppressWarnings("unchecked")
  public <R> ReplicatedLog<R> open(
      CopysetKey copyset, Membership initial, ReplicatedStateMachine<R> stateMachine) {
    ReplicatedStateMachine<CommandReply> machine =
        adapters.machine((ReplicatedStateMachine<CommandReply>) stateMachine);
    ForwardedMachine watched =
        new ForwardedMachine(machine) {
          @Override
          public CommandReply apply(LogPosition at, ByteBuffer command) {
            beforeApply.accept(copyset, command);
            return machine.apply(at, command);
          }
        };
    return (ReplicatedLog<R>) adapters.log(super.open(copyset, initial, watched));
  }
}

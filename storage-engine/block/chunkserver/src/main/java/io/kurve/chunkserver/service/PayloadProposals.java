package io.kurve.chunkserver.service;

import io.kurve.chunkserver.copyset.Command;
import io.kurve.chunkserver.copyset.CommandCodec;
import io.kurve.chunkserver.copyset.CommandReply;
import io.kurve.chunkserver.copyset.CopysetStateMachine;
import io.kurve.core.failure.FaultHandler;
import io.kurve.core.log.Proposal;
import io.kurve.core.log.ProposalListener;
import io.kurve.core.log.ReplicatedLog;
import java.nio.ByteBuffer;

/**
 * Proposes the commands that can carry blocks (rule 17).
 *
 * <p>A leader whose memory has damaged a payload may have sent the damage to its followers. The
 * intact command therefore follows before anyone hears of a success. Replicas that have applied the
 * first entry ignore the repeat.
 */
record PayloadProposals(
    CopysetStateMachine machine, ReplicatedLog<CommandReply> log, FaultHandler faults) {

  void propose(Command command, long term, ProposalListener<CommandReply> listener) {
    log.propose(
        CommandCodec.encode(command),
        term,
        end -> {
          if (end instanceof Proposal.Applied<CommandReply> first
              && first.reply() instanceof CommandReply.Reread(ByteBuffer intact)) {
            log.propose(intact, term, repeat -> listener.ended(afterRepeat(command, repeat)));
          } else {
            listener.ended(end);
          }
        });
  }

  /** Never a rejection, because the first entry has taken effect here. */
  private Proposal<CommandReply> afterRepeat(Command command, Proposal<CommandReply> repeat) {
    return switch (repeat) {
      case Proposal.Unknown<CommandReply> unknown -> unknown;
      case Proposal.Rejected<CommandReply> rejected ->
          switch (rejected.reason()) {
            case NOT_LEADER -> new Proposal.Unknown<>(rejected.why());
            case OVERLOAD -> throw halt(rejected.why());
          };
      case Proposal.Applied<CommandReply> _ when isHeld(command) ->
          throw halt("a snapshot holds the volume's writes");
      case Proposal.Applied<CommandReply> applied ->
          applied.reply() instanceof CommandReply.Reread
              ? new Proposal.Applied<>(applied.at(), new CommandReply.Done())
              : applied;
    };
  }

  /** A follower that has refused the first entry then refuses the repeat too. */
  private boolean isHeld(Command command) {
    return command instanceof Command.BlockChange change
        && machine.withLayers(layers -> layers.hold(change.address().volume()).isPresent());
  }

  /** An error reply is not enough: this leader would confirm the client's retry as a duplicate. */
  private Error halt(String why) {
    return faults.halt(
        log.copyset()
            + ": an entry was damaged in memory, and can't be repeated for the followers; check this machine's memory",
        new IllegalStateException(why));
  }
}

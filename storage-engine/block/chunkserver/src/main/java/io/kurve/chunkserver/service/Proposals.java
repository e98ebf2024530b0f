package io.kurve.chunkserver.service;

import io.kurve.chunkserver.copyset.Command;
import io.kurve.chunkserver.copyset.CommandCodec;
import io.kurve.chunkserver.copyset.CommandReply;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.LogPosition;
import io.kurve.core.log.Proposal;
import io.kurve.core.log.ProposalListener;
import io.kurve.core.log.ReplicatedLog;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Proposes commands, and turns the outcomes of those that are not a client's into errors. */
final class Proposals {
  private Proposals() {}

  /** Ends when the command is applied: false if it was a snapshot step that did not succeed. */
  static CompletableFuture<Boolean> commit(
      ReplicatedLog<CommandReply> log, Command command, long term) {
    CompletableFuture<Boolean> answer = new CompletableFuture<>();
    propose(log, command, term, end -> ended(log.copyset(), end, answer));
    return answer;
  }

  /**
   * A leader whose memory has damaged a payload may have sent the damage to its followers. The
   * intact command therefore follows before anyone hears of a success. Replicas that have applied
   * the first entry ignore the duplicate (rule 17).
   */
  static void propose(
      ReplicatedLog<CommandReply> log,
      Command command,
      long term,
      ProposalListener<CommandReply> listener) {
    log.propose(
        CommandCodec.encode(command),
        term,
        end -> {
          if (end instanceof Proposal.Applied<CommandReply> first
              && first.reply() instanceof CommandReply.Reread(ByteBuffer intact)) {
            log.propose(intact, term, repeat -> listener.ended(afterRepeat(first.at(), repeat)));
          } else {
            listener.ended(end);
          }
        });
  }

  /** Never a rejection, because the first entry has taken effect here. */
  private static Proposal<CommandReply> afterRepeat(
      LogPosition first, Proposal<CommandReply> repeat) {
    return switch (repeat) {
      case Proposal.Unknown<CommandReply> unknown -> unknown;
      case Proposal.Rejected<CommandReply> rejected
          when rejected.reason() == Proposal.Reason.NOT_LEADER ->
          new Proposal.Unknown<>(rejected.why());
      // After an overload, an unknown outcome would block the blocks for the rest of the term.
      case Proposal.Applied<CommandReply> _, Proposal.Rejected<CommandReply> _ ->
          new Proposal.Applied<>(first, new CommandReply.Done());
    };
  }

  private static void ended(
      CopysetKey copyset, Proposal<CommandReply> end, CompletableFuture<Boolean> answer) {
    switch (end) {
      case Proposal.Applied<CommandReply> applied -> {
        if (applied.reply() instanceof CommandReply.Done) {
          answer.complete(true);
        } else if (applied.reply() instanceof CommandReply.Declined) {
          answer.complete(false);
        } else {
          answer.completeExceptionally(
              new KurveException(
                  ErrorCode.REFUSED,
                  copyset + " refuses the command: " + applied.reply(),
                  "look the volume up again: a newer command has superseded this one"));
        }
      }
      case Proposal.Rejected<CommandReply> rejected ->
          answer.completeExceptionally(
              switch (rejected.reason()) {
                case NOT_LEADER -> notLeader(copyset, rejected.leader(), rejected.why());
                case OVERLOAD ->
                    new KurveException(
                        ErrorCode.OVERLOAD, copyset + ": " + rejected.why(), "try again later");
              });
      case Proposal.Unknown<CommandReply> unknown ->
          answer.completeExceptionally(
              new KurveException(
                  ErrorCode.UNKNOWN_OUTCOME, copyset + ": " + unknown.why(), "send it again"));
    }
  }

  static KurveException notLeader(CopysetKey copyset, Optional<ReplicaId> leader, String why) {
    return new KurveException(
        ErrorCode.NOT_LEADER,
        copyset + " has no leader on this chunkserver: " + why,
        leader.map(known -> "ask " + known).orElse("ask another member"));
  }
}

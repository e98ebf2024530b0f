package io.kurve.chunkserver.service;

import io.kurve.chunkserver.copyset.Command;
import io.kurve.chunkserver.copyset.CommandCodec;
import io.kurve.chunkserver.copyset.CommandReply;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.Proposal;
import io.kurve.core.log.ProposalListener;
import io.kurve.core.log.ReplicatedLog;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Proposes commands that are not a client's, and turns their outcomes into errors. */
final class Proposals {
  private Proposals() {}

  /** Ends when the command is applied: false if it was a snapshot step that did not succeed. */
  static CompletableFuture<Boolean> commit(
      ReplicatedLog<CommandReply> log, Command command, long term) {
    return outcome(
        log.copyset(), listener -> log.propose(CommandCodec.encode(command), term, listener));
  }

  /** As {@link #commit}, for a proposal that the caller makes. */
  static CompletableFuture<Boolean> outcome(
      CopysetKey copyset, Consumer<ProposalListener<CommandReply>> proposal) {
    CompletableFuture<Boolean> answer = new CompletableFuture<>();
    proposal.accept(end -> ended(copyset, end, answer));
    return answer;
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

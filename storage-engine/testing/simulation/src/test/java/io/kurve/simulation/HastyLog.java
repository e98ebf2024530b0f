package io.kurve.simulation;

import io.kurve.chunkserver.copyset.Command;
import io.kurve.chunkserver.copyset.CommandCodec;
import io.kurve.chunkserver.copyset.CommandReply;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.LogPosition;
import io.kurve.core.log.Membership;
import io.kurve.core.log.Proposal;
import io.kurve.core.log.ProposalListener;
import io.kurve.core.log.ReadPermission;
import io.kurve.core.log.ReplicaStatus;
import io.kurve.core.log.ReplicatedLog;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** Says Applied of a change of blocks when it has appended. */
record HastyLog(ReplicatedLog<CommandReply> log) implements ReplicatedLog<CommandReply> {
  @Override
  public CopysetKey copyset() {
    return log.copyset();
  }

  @Override
  public void propose(
      ByteBuffer command, long expectedTerm, ProposalListener<CommandReply> listener) {
    ReplicaStatus status = log.status();
    if (status.role() != ReplicaStatus.Role.LEADER
        || status.term() != expectedTerm
        || !changesBlocks(command)) {
      log.propose(command, expectedTerm, listener);
      return;
    }
    log.propose(command, expectedTerm, end -> {});
    listener.ended(
        new Proposal.Applied<>(
            new LogPosition(expectedTerm, status.indexes().applied()), new CommandReply.Done()));
  }

  private static boolean changesBlocks(ByteBuffer command) {
    try {
      return CommandCodec.decode(command.duplicate()) instanceof Command.BlockChange;
    } catch (CommandCodec.BadCommand e) {
      throw new AssertionError("a leader proposes what it can't read", e);
    }
  }

  @Override
  public ReadPermission readPermission() {
    return log.readPermission();
  }

  @Override
  public ReplicaStatus status() {
    return log.status();
  }

  @Override
  public void unapplied(Consumer<ByteBuffer> command) {
    log.unapplied(command);
  }

  @Override
  public CompletionStage<LogPosition> checkpoint() {
    return log.checkpoint();
  }

  @Override
  public CompletionStage<Void> transferLeadership(ReplicaId target) {
    return log.transferLeadership(target);
  }

  @Override
  public CompletionStage<Void> changeMembership(Membership wanted) {
    return log.changeMembership(wanted);
  }

  @Override
  public void close() {
    log.close();
  }
}

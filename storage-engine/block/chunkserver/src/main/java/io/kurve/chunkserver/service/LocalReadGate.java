package io.kurve.chunkserver.service;

import io.kurve.chunkserver.copyset.CommandReply;
import io.kurve.chunkserver.copyset.CopysetStateMachine;
import io.kurve.core.data.DataReply;
import io.kurve.core.data.DataRequest;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.log.ReplicatedLog;
import java.util.Optional;

/**
 * A replica's part in the reads that bypass the leader (ADR 209).
 *
 * <p>After a start or an install, blocks can be newer than the applied index, so that the index
 * says nothing about them. The client therefore names the replica's incarnation, and an index that
 * the leader has committed after that incarnation began (rule D28).
 */
final class LocalReadGate {
  private final CopysetStateMachine machine;
  private final ReplicatedLog<CommandReply> log;
  private final ReadMode mode;
  private final long startNanos;

  LocalReadGate(
      CopysetStateMachine machine,
      ReplicatedLog<CommandReply> log,
      ReadMode mode,
      long startNanos) {
    this.machine = machine;
    this.log = log;
    this.mode = mode;
    this.startNanos = startNanos;
  }

  /**
   * For a leader that has just proved its leadership. Not the applied index: a follower can have
   * applied more than its leader.
   */
  long floor() {
    return switch (mode) {
      case LEASE -> log.status().indexes().committed();
      case QUORUM -> 0;
    };
  }

  /** To be asked before the blocks are read, and again afterwards: an install may lie between. */
  Optional<DataReply> refusal(DataRequest.AnyReplica wanted) {
    if (mode == ReadMode.QUORUM) {
      return Optional.of(
          Replies.failed(
              ErrorCode.UNSUPPORTED, "with --reads quorum, only the leader serves reads"));
    }
    long incarnation = startNanos + machine.completedInstalls();
    if (wanted.incarnation() != incarnation) {
      return Optional.of(new DataReply.NewIncarnation(incarnation));
    }
    return machine.applied().index() < wanted.minIndex()
        ? Optional.of(referral("this replica has not applied the latest change yet"))
        : Optional.empty();
  }

  /** A follower's view can be old, so it leaves every verdict to the leader. */
  static DataReply referral(String why) {
    return Replies.notLeader(Optional.empty(), why);
  }
}

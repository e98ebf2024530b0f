package io.kurve.chunkserver.service;

import io.kurve.chunkserver.copyset.CommandReply;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.data.DataReply;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.Proposal;
import io.kurve.core.metadata.Lineage;
import java.util.Locale;
import java.util.Optional;

/** From the words of the log and of the state machine to those of the data plane. */
final class Replies {
  static final String DONE = "done";

  private Replies() {}

  static DataReply of(Proposal<CommandReply> end) {
    return switch (end) {
      case Proposal.Applied<CommandReply> applied -> of(applied.reply());
      case Proposal.Rejected<CommandReply> rejected ->
          switch (rejected.reason()) {
            case NOT_LEADER ->
                new DataReply.Failed(ErrorCode.NOT_LEADER, rejected.leader(), rejected.why());
            case OVERLOAD -> failed(ErrorCode.OVERLOAD, rejected.why());
          };
      case Proposal.Unknown<CommandReply> unknown ->
          failed(ErrorCode.UNKNOWN_OUTCOME, unknown.why());
    };
  }

  static DataReply of(CommandReply reply) {
    return switch (reply) {
      case CommandReply.Done _, CommandReply.Reread _ -> new DataReply.Done();
      case CommandReply.Fenced fenced -> failed(ErrorCode.FENCED, fenced.why());
      case CommandReply.AlreadyAnswered late ->
          failed(ErrorCode.REFUSED, "a late duplicate of a request that was answered");
      case CommandReply.WindowFull full ->
          failed(
              ErrorCode.OVERLOAD, "too many unacknowledged requests: the request window is full");
      case CommandReply.Held _ ->
          failed(ErrorCode.OVERLOAD, "the volume's writes are paused for a snapshot");
      case CommandReply.Declined _ -> failed(ErrorCode.REFUSED, "the snapshot step had no effect");
      case CommandReply.OriginLost(Lineage.Origin origin) ->
          failed(
              ErrorCode.DATA_LOST,
              "the clone's origin, epoch %d of %s, is missing from its copyset"
                  .formatted(origin.epoch(), origin.volume()));
      case CommandReply.DamagedPayload damaged ->
          failed(
              ErrorCode.UNAVAILABLE,
              "block " + damaged.block() + " was damaged in transit and must be sent again");
      case CommandReply.Refused refused -> failed(ErrorCode.REFUSED, refused.why());
      case CommandReply.NotServing installing ->
          failed(ErrorCode.UNAVAILABLE, "the replica is being installed");
      case CommandReply.StaleTerm stale ->
          failed(
              ErrorCode.REFUSED, "the MDS is outdated: this copyset has seen " + stale.highest());
      case CommandReply.StaleGrant stale ->
          failed(
              ErrorCode.REFUSED,
              "the grant is outdated: grant " + stale.appliedRevision() + " is already applied");
    };
  }

  static DataReply failed(ErrorCode code, String why) {
    return new DataReply.Failed(code, Optional.empty(), why);
  }

  static DataReply lost(ChunkAddress address, int block) {
    return failed(
        ErrorCode.DATA_LOST, "block " + block + " of " + address + " is damaged on all replicas");
  }

  static DataReply notLeader(Optional<ReplicaId> leader, String why) {
    return new DataReply.Failed(ErrorCode.NOT_LEADER, leader, why);
  }

  /** For metrics. */
  static String outcome(DataReply reply) {
    return switch (reply) {
      case DataReply.Done done -> DONE;
      case DataReply.Data data -> DONE;
      case DataReply.Mismatch mismatch -> "mismatch";
      case DataReply.NewIncarnation _ -> "not_leader";
      case DataReply.Failed failed -> failed.code().name().toLowerCase(Locale.ROOT);
    };
  }
}

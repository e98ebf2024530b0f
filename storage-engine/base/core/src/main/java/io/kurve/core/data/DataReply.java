package io.kurve.core.data;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.id.ReplicaId;
import java.nio.ByteBuffer;
import java.util.Optional;

/** What a chunkserver answers. */
public sealed interface DataReply {
  /**
   * Durable on a majority, now or by an earlier try.
   *
   * @param index a replica that has applied this log index has the change; 0 if unknown
   */
  record Done(long index) implements DataReply {
    public Done() {
      this(0);
    }
  }

  /**
   * @param data lent to who is told of it, until that call returns; see {@link DataReply#kept}
   * @param checksums CRC32C of each block, from the store's own table
   * @param floor the leader's commit index, if the read has asked for it; 0 if the read has not, or
   *     if the leader allows no reads from other replicas
   */
  record Data(ByteBuffer data, int[] checksums, long floor) implements DataReply {
    public Data(ByteBuffer data, int[] checksums) {
      this(data, checksums, 0);
    }
  }

  /**
   * Refuses a read from {@link DataRequest.AnyReplica} that names another incarnation. Each start
   * and each install gives a replica a new one.
   */
  record NewIncarnation(long incarnation) implements DataReply {}

  /** A compare-and-write found this checksum instead; nothing was written. */
  record Mismatch(int present) implements DataReply {}

  /**
   * @param code {@link ErrorCode#NOT_LEADER}, {@link ErrorCode#OVERLOAD}, {@link
   *     ErrorCode#UNKNOWN_OUTCOME} and {@link ErrorCode#UNAVAILABLE} are to be tried again under
   *     the same id; {@link ErrorCode#FENCED} and {@link ErrorCode#DATA_LOST} are final; {@link
   *     ErrorCode#REFUSED} means the sender's map is old
   * @param leader who leads, if known
   */
  record Failed(ErrorCode code, Optional<ReplicaId> leader, String why) implements DataReply {}

  /** The code and the cause, if this is a failure. */
  default Optional<String> failure() {
    return this instanceof Failed failed
        ? Optional.of(failed.code() + ": " + failed.why())
        : Optional.empty();
  }

  /** This, for who looks at it later. */
  default DataReply kept() {
    return this instanceof Data(ByteBuffer lent, int[] checksums, long floor)
        ? new Data(
            ByteBuffer.allocate(lent.remaining()).put(lent.duplicate()).flip(), checksums, floor)
        : this;
  }
}

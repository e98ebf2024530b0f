package io.kurve.core.data;

import io.kurve.core.checksum.Digest128;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.RequestId;
import io.kurve.core.id.StoreId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;

/** One sub-request, which touches one chunk. */
public record DataRequest(Context context, ChunkAddress address, Operation operation) {

  /**
   * Who asks whom, under which right.
   *
   * @param id the same over all retries
   * @param answeredBelow every request of this attachment with a lower number was answered
   * @param volumeSequence the volume's snapshot sequence number; 1 until it has snapshots
   * @param remaining how long the sender still waits at least, from now
   * @param waited for how long it has been trying, here and elsewhere
   */
  public record Context(
      ClusterId cluster,
      StoreId target,
      CopysetKey copyset,
      RequestId id,
      long answeredBelow,
      long volumeSequence,
      Duration remaining,
      Duration waited) {}

  /** Offsets are in the chunk; offsets and lengths are whole blocks; lengths are positive. */
  public sealed interface Operation {
    int offset();

    int length();
  }

  public record Read(int offset, int length, Source source) implements Operation {
    /** From the leader. */
    public Read(int offset, int length) {
      this(offset, length, Leader.DATA_ONLY);
    }
  }

  /** Which replica may serve a read. */
  public sealed interface Source {}

  /**
   * @param wantsFloor whether the reply is to carry {@link DataReply.Data#floor}
   */
  public record Leader(boolean wantsFloor) implements Source {
    public static final Leader DATA_ONLY = new Leader(false);
    public static final Leader WITH_FLOOR = new Leader(true);
  }

  /**
   * The replica that gets the request, if it still has this incarnation and has applied this log
   * index (ADR 209).
   */
  public record AnyReplica(long incarnation, long minIndex) implements Source {}

  /**
   * Writes whole blocks.
   *
   * @param data its remaining bytes are the blocks; read-only from here on
   * @param checksums CRC32C of each block
   * @param expected only if the first block's present CRC32C is this (a block never written has the
   *     CRC32C of zeros); else {@link DataReply.Mismatch}. Sent with single blocks only.
   * @param expectedDigest with {@code expected}: the block must have this digest too. The CRC32C
   *     does not change with a sector that ends in its own CRC32C, as ext4's superblock does.
   */
  public record Write(
      int offset,
      ByteBuffer data,
      int[] checksums,
      Optional<Integer> expected,
      Optional<Digest128> expectedDigest)
      implements Operation {
    public Write(int offset, ByteBuffer data, int[] checksums, Optional<Integer> expected) {
      this(offset, data, checksums, expected, Optional.empty());
    }

    @Override
    public int length() {
      return data.remaining();
    }
  }

  /** The blocks read as zeros afterwards; durable as a write is. */
  public record WriteZeroes(int offset, int length) implements Operation {}

  /** As zeroes, and gives the space back. */
  public record Discard(int offset, int length) implements Operation {}
}

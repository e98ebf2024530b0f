package io.kurve.core.metadata;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.unit.Geometry;
import java.util.List;
import java.util.OptionalLong;

/**
 * The small steps in which the MDS has a replica scrubbed (ADR 108). A step covers slots in the
 * order of their chunk ids; a slot of extents has a chunk id too.
 */
public final class ScrubSteps {
  /** The most slots in one step. A comparison delays the copyset's writes while it reads tables. */
  public static final int MOST_SLOTS = 16;

  /** Beyond every chunk id. */
  public static final long END = Long.MAX_VALUE;

  private ScrubSteps() {}

  /** A block of a replica. The chunk need not exist. */
  public record Position(long chunk, int block) {
    public static final Position START = new Position(0, 0);

    public Position {
      if (chunk < 0 || block < 0 || block >= Geometry.BLOCKS_PER_CHUNK) {
        throw new IllegalArgumentException("there is no block " + block + " of chunk " + chunk);
      }
    }
  }

  /**
   * @param endChunk exclusive
   * @param bytes the step ends with the slot in which it has read this much
   */
  public record Verify(Position from, long endChunk, long bytes) {}

  /**
   * @param next everything before it is verified; its chunk is {@link #END} if nothing follows
   * @param slots that the step has finished
   * @param damage what remains damaged after the step
   */
  public record Verified(
      Position next, int slots, long readBytes, int repairedBlocks, List<Damage> damage) {}

  /**
   * @param lostBlocks are damaged on every replica
   * @param waitingBlocks may have a good copy on a replica that cannot provide it now
   */
  public record Damage(ChunkAddress chunk, int lostBlocks, int waitingBlocks) {}

  /**
   * @param ticket is void after a restart or an install of the replica
   * @param empty the replica has no slot to compare
   */
  public record Prepared(long ticket, boolean empty) {}

  /**
   * A replica's slots, exactly as of one log entry.
   *
   * @param endChunk exclusive; the list has every slot from the requested chunk up to here
   */
  public record Digests(long logIndex, long endChunk, List<ChunkDigest> chunks) {}

  /**
   * @param digest of the slot's masks and block checksums; empty if a checksum is damaged
   */
  public record ChunkDigest(ChunkAddress chunk, OptionalLong digest) {}
}

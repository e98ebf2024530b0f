package io.kurve.chunkserver.copyset;

import io.kurve.chunkserver.layer.FoldTarget;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.MdsTerm;
import io.kurve.core.id.RequestId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ChunkserverCommands.Grant;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.SnapshotStep;
import java.nio.ByteBuffer;

/**
 * What a copyset's log holds. Whether a command takes effect is decided when it is applied, by
 * control state and command only, so that every replica and every replay decides the same.
 */
public sealed interface Command {

  /** A change of blocks that a client asked for under an attachment. */
  sealed interface BlockChange extends Command {
    Origin origin();

    ChunkAddress address();

    int firstBlock();

    int blockCount();
  }

  /** A command of the MDS; one with a lower term than this copyset has applied is refused. */
  sealed interface MdsCommand extends Command {
    MdsTerm term();
  }

  /**
   * Who asked, and what it no longer asks for.
   *
   * @param answeredBelow every request of the attachment with a lower number was answered
   */
  record Origin(RequestId id, long answeredBelow, long volumeSequence) {}

  /**
   * @param blocks its remaining bytes are whole blocks; read-only
   * @param checksums CRC32C of each block, as the client computed it
   */
  record Write(
      Origin origin, ChunkAddress address, int firstBlock, ByteBuffer blocks, int[] checksums)
      implements BlockChange {
    @Override
    public int blockCount() {
      return checksums.length;
    }
  }

  record WriteZeroes(Origin origin, ChunkAddress address, int firstBlock, int blockCount)
      implements BlockChange {}

  record Discard(Origin origin, ChunkAddress address, int firstBlock, int blockCount)
      implements BlockChange {}

  /**
   * @param sentAtRevision of the metadata store, that the MDS had reached when it sent the command
   */
  record SetGrant(MdsTerm term, long sentAtRevision, Grant grant) implements MdsCommand {}

  /**
   * @param sentAtRevision as of {@link SetGrant}
   */
  record ChangeSnapshots(MdsTerm term, long sentAtRevision, Lineage lineage, SnapshotStep step)
      implements MdsCommand {}

  /** The leader ends a hold that the MDS has not released in time (rule 42). */
  record EndHold(VolumeId volume, long snapshot) implements Command {}

  /**
   * Blocks that the leader has read from one layer, for another place. The command carries the
   * blocks because applying an entry never reads a block (rule 36).
   */
  sealed interface Copy extends Command {
    ChunkAddress address();

    int piece();

    ByteBuffer blocks();

    int[] checksums();
  }

  /** Merges an extent with what lies below, after the snapshot between the two was deleted. */
  record Fold(FoldTarget target, ByteBuffer blocks, int[] checksums) implements Copy {
    @Override
    public ChunkAddress address() {
      return target.chunk();
    }

    @Override
    public int piece() {
      return target.piece();
    }
  }

  /**
   * Moves the blocks that a piece has in one layer to adjacent places.
   *
   * @param mayAddSlot whether the leader has reserved a slot, in case no free range fits
   */
  record Repack(FoldTarget target, boolean mayAddSlot, ByteBuffer blocks, int[] checksums)
      implements Copy {
    @Override
    public ChunkAddress address() {
      return target.chunk();
    }

    @Override
    public int piece() {
      return target.piece();
    }
  }

  /**
   * Later entries place their extents as format 3 does (rule D26). A second one changes nothing.
   */
  record UseDenseExtents() implements Command {}

  /**
   * Copies blocks of the origin into a clone.
   *
   * @param mask the blocks of the piece that the command carries
   */
  record Fill(ChunkAddress address, int piece, long mask, ByteBuffer blocks, int[] checksums)
      implements Copy {}

  /** Changes nothing; replicas that expect this entry take digests. See {@link Comparisons}. */
  record Compare(long id) implements Command {}

  /** Changes nothing. */
  record Barrier() implements Command {}

  /**
   * @param deletingTransaction the revision of the transaction that made the volume Deleting
   */
  record PurgeVolume(MdsTerm term, VolumeId volume, long deletingTransaction)
      implements MdsCommand {}
}

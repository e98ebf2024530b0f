package io.kurve.chunkserver.copyset;

import io.kurve.chunkserver.store.StoredLayers;
import io.kurve.core.checksum.Digest128;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.data.ReplicaMessages;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.LogPosition;
import io.kurve.core.log.Membership;
import io.kurve.core.metastore.Bytes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;

/**
 * The port to other replicas of a copyset, for installs and repairs. Calls block, with a deadline
 * of the adapter's, and fail with an {@link IOException} when the other side is unreachable, is
 * itself installing, or can't read what is asked for.
 */
public interface ReplicaPeer {
  /**
   * The newest durable checkpoint: what it decides by, and which chunks it has.
   *
   * @param previous what an earlier call returned; its layers need not be transferred again
   */
  Manifest manifest(ReplicaId source, CopysetKey copyset, Optional<Manifest> previous)
      throws IOException, InterruptedException;

  /** As of now; empty when the chunk is gone by now. */
  Optional<BlockTable> table(ReplicaId source, CopysetKey copyset, ChunkId chunk)
      throws IOException, InterruptedException;

  /**
   * The digest of all of the chunk's bytes, which the source reads from its disk now; empty if the
   * chunk is gone or partly unreadable.
   */
  Optional<Digest128> contentDigest(ReplicaId source, CopysetKey copyset, ChunkId chunk)
      throws IOException, InterruptedException;

  /**
   * The digests of single blocks, read as for {@link #contentDigest}; empty if the chunk is gone.
   *
   * @param blocks block numbers in the chunk, ascending, at most {@link ReplicaMessages#MAX_BLOCKS}
   */
  Optional<BlockDigests> blockDigests(
      ReplicaId source, CopysetKey copyset, ChunkId chunk, int[] blocks)
      throws IOException, InterruptedException;

  /**
   * Verified blocks as of now, but for those that no replica has; empty when the chunk is gone by
   * now.
   *
   * @param blocks numbers in the chunk, rising, at most {@link ReplicaMessages#MAX_BLOCKS}
   */
  Optional<Blocks> blocks(ReplicaId source, CopysetKey copyset, ChunkId chunk, int[] blocks)
      throws IOException, InterruptedException;

  /**
   * @param chunks in order of chunk id
   */
  record Manifest(
      LogPosition at,
      Membership membership,
      Bytes state,
      List<ChunkAddress> chunks,
      List<StoredLayers> layers) {
    /** Without dense extents. */
    public Manifest(LogPosition at, Membership membership, Bytes state, List<ChunkAddress> chunks) {
      this(at, membership, state, chunks, List.of());
    }
  }

  /**
   * @param written which of the chunk's blocks have data
   * @param checksums CRC32C of each block of the chunk; 0 also where the source has lost it
   */
  record BlockTable(ChunkAddress address, BitSet written, int[] checksums) {}

  /**
   * @param digests in the order asked for
   * @param unreadable at the source, by position: their digests mean nothing
   */
  record BlockDigests(List<Digest128> digests, BitSet unreadable) {}

  /**
   * @param data the blocks in the order asked for
   * @param written which of them have data, by position
   * @param lost of which the source finds no good copy, by position; zeros stand for them, and
   *     their checksums are what they should have, 0 where that is not known
   */
  record Blocks(ByteBuffer data, int[] checksums, BitSet written, BitSet lost) {}
}

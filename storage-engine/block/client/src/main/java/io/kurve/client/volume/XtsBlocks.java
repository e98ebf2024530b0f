package io.kurve.client.volume;

import static io.kurve.core.unit.Geometry.BLOCK_BYTES;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.security.DataKey;
import io.kurve.core.unit.Geometry;
import io.kurve.crypto.Hkdf;
import io.kurve.crypto.Xts;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The blocks of an encrypted volume (ADR 187).
 *
 * <pre>
 *   key            HKDF-SHA256(data key, "kurve blocks 1"), 64 bytes
 *   stored block   AES-256-XTS(key, tweak = the block's number in the volume, 4 KiB)
 *                  or 4 KiB of zeros, which read as zeros
 * </pre>
 *
 * Chunkservers return zeros for unwritten and discarded blocks. No ciphertext can be mistaken for
 * them: one is all zeros with a probability of 2^-32768. The tweak names neither the volume nor the
 * chunk's id, so clones and snapshots read the blocks that they share.
 */
final class XtsBlocks implements BlockCipher {
  private static final String PURPOSE = "kurve blocks 1";
  private static final byte[] ZEROS = new byte[BLOCK_BYTES];

  private final Xts xts;
  private final byte[] block = new byte[BLOCK_BYTES];

  XtsBlocks(DataKey key) {
    this.xts = new Xts(Hkdf.derive(key.bytes(), PURPOSE, Xts.KEY_BYTES));
  }

  /** The result is a new buffer, because a successor of this process may send the source again. */
  @Override
  public ByteBuffer encrypt(ChunkAddress chunk, int offset, ByteBuffer blocks) {
    byte[] stored = new byte[blocks.remaining()];
    blocks.get(blocks.position(), stored);
    for (int start = 0; start < stored.length; start += BLOCK_BYTES) {
      xts.encrypt(number(chunk, offset + start), stored, start, BLOCK_BYTES);
    }
    return ByteBuffer.wrap(stored);
  }

  @Override
  public void decrypt(
      ChunkAddress chunk, int offset, ByteBuffer stored, int skip, ByteBuffer target) {
    for (int start = 0; target.hasRemaining(); start += BLOCK_BYTES) {
      stored.get(stored.position() + start, block);
      if (!Arrays.equals(block, ZEROS)) {
        xts.decrypt(number(chunk, offset + start), block, 0, BLOCK_BYTES);
      }
      int from = start == 0 ? skip : 0;
      target.put(block, from, Math.min(target.remaining(), BLOCK_BYTES - from));
    }
  }

  private static long number(ChunkAddress chunk, int offset) {
    return chunk.index() * Geometry.BLOCKS_PER_CHUNK + offset / BLOCK_BYTES;
  }
}

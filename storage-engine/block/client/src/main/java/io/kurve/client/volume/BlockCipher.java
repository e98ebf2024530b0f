package io.kurve.client.volume;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.MetadataService.Opened;
import java.nio.ByteBuffer;

/**
 * Translates between a volume's blocks and the blocks that chunkservers store. No method moves the
 * position of its source or changes its bytes. Used only on the volume's loop.
 */
sealed interface BlockCipher permits BlockCipher.Plain, XtsBlocks {
  /**
   * @throws KurveException KEY_UNAVAILABLE for an encrypted volume without its key, UNSUPPORTED if
   *     this machine lacks the cipher
   */
  static BlockCipher of(Opened opened) {
    if (opened.key().isPresent()) {
      return new XtsBlocks(opened.key().get());
    }
    if (opened.volume().masterKey().isPresent()) {
      throw new KurveException(
          ErrorCode.KEY_UNAVAILABLE,
          "volume '%s' is encrypted, but %s has no key for it"
              .formatted(opened.volume().name(), opened.attachment()),
          "attach the volume again");
    }
    return new Plain();
  }

  /**
   * @param offset of the first block in its chunk
   * @param blocks whole blocks
   */
  ByteBuffer encrypt(ChunkAddress chunk, int offset, ByteBuffer blocks);

  /**
   * Fills the target's remaining bytes.
   *
   * @param offset of the first block in its chunk
   * @param stored whole blocks
   * @param skip the bytes of the first block that the target does not get
   */
  void decrypt(ChunkAddress chunk, int offset, ByteBuffer stored, int skip, ByteBuffer target);

  /** For a volume that is not encrypted. */
  record Plain() implements BlockCipher {
    @Override
    public ByteBuffer encrypt(ChunkAddress chunk, int offset, ByteBuffer blocks) {
      return blocks;
    }

    @Override
    public void decrypt(
        ChunkAddress chunk, int offset, ByteBuffer stored, int skip, ByteBuffer target) {
      target.put(stored.slice(stored.position() + skip, target.remaining()));
    }
  }
}

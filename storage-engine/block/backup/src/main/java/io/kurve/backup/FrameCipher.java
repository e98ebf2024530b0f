package io.kurve.backup;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.HexFormat;
import java.util.Optional;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;

/**
 * AES-GCM for one pack or index, in frames of 64 KiB. The JVM uses the processor's AES instructions
 * only after many calls, which one call for each object would not reach.
 *
 * <pre>
 *   nonce             kind (1) | frame number (3) | first block (8)
 *   associated data   digest (16, or 0 for an index) | whether the frame is the last (1)
 * </pre>
 */
@SuppressWarnings("ByteBufferBackingArray") // All buffers wrap whole arrays.
final class FrameCipher {
  static final int FRAME_BYTES = 64 << 10;
  static final int TAG_BYTES = EncryptionKey.TAG_BITS / Byte.SIZE;

  private final SecretKey key;
  private final Part.Id id;

  FrameCipher(EncryptionKey secret, Part.Id id) {
    this.key = secret.dataKey(id.owner());
    this.id = id;
  }

  /** The result has the same position, which leaves space for a header. */
  ByteBuffer encrypt(ByteBuffer plain) {
    return transform(Cipher.ENCRYPT_MODE, plain, FRAME_BYTES).orElseThrow();
  }

  /** Empty unless exactly these bytes were encrypted with this key and id. */
  Optional<ByteBuffer> decrypt(ByteBuffer encrypted) {
    int frameBytes = FRAME_BYTES + TAG_BYTES;
    int lastBytes = (encrypted.remaining() - 1) % frameBytes + 1;
    return lastBytes <= TAG_BYTES
        ? Optional.empty()
        : transform(Cipher.DECRYPT_MODE, encrypted, frameBytes);
  }

  private Optional<ByteBuffer> transform(int mode, ByteBuffer input, int frameBytes) {
    int frames = Math.ceilDiv(input.remaining(), frameBytes);
    byte[] output = new byte[input.limit() + frames * TAG_BYTES];
    byte[] digest = HexFormat.of().parseHex(id.digest());
    int end = input.position();
    try {
      Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
      for (int frame = 0; frame < frames; frame++) {
        int start = input.position() + frame * frameBytes;
        int length = Math.min(frameBytes, input.limit() - start);
        cipher.init(mode, key, new GCMParameterSpec(EncryptionKey.TAG_BITS, nonce(frame)));
        cipher.updateAAD(digest);
        cipher.updateAAD(new byte[] {(byte) (frame == frames - 1 ? 1 : 0)});
        end += cipher.doFinal(input.array(), start, length, output, end);
      }
    } catch (AEADBadTagException forged) {
      return Optional.empty();
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException("every JDK has AES-GCM", impossible);
    }
    return Optional.of(ByteBuffer.wrap(output, input.position(), end - input.position()));
  }

  private byte[] nonce(int frame) {
    return ByteBuffer.allocate(EncryptionKey.NONCE_BYTES)
        .putInt(frame)
        .putLong(id.firstBlock())
        .put(0, id.kind().code)
        .array();
  }
}

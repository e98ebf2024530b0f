package io.kurve.fsprotocol;

import static io.kurve.fsprotocol.FileLimits.CHECKSUM_BYTES;

import io.kurve.core.security.DataKey;
import io.kurve.crypto.Gcm;
import io.kurve.crypto.Hkdf;
import io.kurve.fsprotocol.v1.SliceId;
import java.nio.ByteBuffer;
import java.util.HexFormat;

/**
 * Seals one slice for a bucket or the read cache. Each part of 64 KiB is sealed alone and has a
 * fixed place, so a range can be read without the rest.
 *
 * <pre>
 * part 0: nonce 12 | ciphertext 65,536 | tag 16    ...    last part: nonce 12 | the rest | tag 16
 * </pre>
 *
 * The key belongs to the slice, and the part's number is associated data, so no part is valid in
 * another place (S15). The slice's record has its length, which reveals missing parts.
 */
public final class SliceCipher {
  private static final int SEALED_PART_BYTES = CHECKSUM_BYTES + Gcm.OVERHEAD_BYTES;

  private final Gcm gcm;

  public SliceCipher(DataKey sliceKey, SliceId slice) {
    HexFormat hex = HexFormat.of();
    String purpose =
        "kurve fs 1 slice " + hex.toHexDigits(slice.getId()) + hex.toHexDigits(slice.getToken());
    this.gcm = new Gcm(Hkdf.derive(sliceKey.bytes(), purpose, Gcm.KEY_BYTES));
  }

  /** The sealed size of so many bytes from a part's start on. */
  public static int sealedBytes(int plainBytes) {
    return plainBytes + Math.ceilDiv(plainBytes, CHECKSUM_BYTES) * Gcm.OVERHEAD_BYTES;
  }

  /**
   * The content's position does not move.
   *
   * @param offset of the content in the slice, at a part's start
   */
  public ByteBuffer seal(int offset, ByteBuffer content) {
    ByteBuffer plain = content.slice();
    ByteBuffer sealed = ByteBuffer.allocate(sealedBytes(plain.limit()));
    for (int at = 0; at < plain.limit(); at += CHECKSUM_BYTES) {
      gcm.seal(
          plain.slice(at, Math.min(CHECKSUM_BYTES, plain.limit() - at)),
          partAt(offset + at),
          sealed);
    }
    return sealed.flip();
  }

  /**
   * Appends the content of the sealed parts to the target.
   *
   * @param offset of the first part in the slice
   * @return false if a part is altered, misplaced or cut short
   */
  public boolean open(int offset, ByteBuffer parts, ByteBuffer target) {
    ByteBuffer sealed = parts.slice();
    for (int part = 0; part * SEALED_PART_BYTES < sealed.limit(); part++) {
      int at = part * SEALED_PART_BYTES;
      ByteBuffer one = sealed.slice(at, Math.min(SEALED_PART_BYTES, sealed.limit() - at));
      if (!gcm.open(one, partAt(offset + part * CHECKSUM_BYTES), target)) {
        return false;
      }
    }
    return true;
  }

  private static byte[] partAt(int offset) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(offset / CHECKSUM_BYTES).array();
  }
}

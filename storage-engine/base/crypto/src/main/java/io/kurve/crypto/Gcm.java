package io.kurve.crypto;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Optional;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * AES-256-GCM with a random nonce for each message. Safe for use by several threads.
 *
 * <pre>
 *   sealed message   nonce (12) | ciphertext | tag (16)
 * </pre>
 *
 * Random nonces limit one key to 2^32 messages.
 */
public final class Gcm {
  public static final int KEY_BYTES = 32;
  private static final int NONCE_BYTES = 12;
  private static final int TAG_BYTES = 16;

  /** A sealed message is this much longer than its plaintext. */
  public static final int OVERHEAD_BYTES = NONCE_BYTES + TAG_BYTES;

  private static final SecureRandom NONCES = new SecureRandom();

  private final SecretKey key;

  public Gcm(byte[] key) {
    if (key.length != KEY_BYTES) {
      throw new IllegalArgumentException(
          "an AES-256 key has %d bytes, not %d".formatted(KEY_BYTES, key.length));
    }
    this.key = new SecretKeySpec(key, "AES");
  }

  public byte[] seal(byte[] plain, byte[] associatedData) {
    byte[] sealed = new byte[plain.length + OVERHEAD_BYTES];
    seal(ByteBuffer.wrap(plain), associatedData, ByteBuffer.wrap(sealed));
    return sealed;
  }

  /** Appends the sealed message to the target. The plaintext's position does not move. */
  public void seal(ByteBuffer plain, byte[] associatedData, ByteBuffer target) {
    requireSpace(target, plain.remaining() + OVERHEAD_BYTES);
    byte[] nonce = new byte[NONCE_BYTES];
    NONCES.nextBytes(nonce);
    try {
      cipher(Cipher.ENCRYPT_MODE, nonce, associatedData)
          .doFinal(plain.duplicate(), target.put(nonce));
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException("every JDK has AES-GCM", impossible);
    }
  }

  /** Empty unless exactly these bytes were sealed with this key and associated data. */
  public Optional<byte[]> open(byte[] sealed, byte[] associatedData) {
    byte[] plain = new byte[Math.max(0, sealed.length - OVERHEAD_BYTES)];
    return open(ByteBuffer.wrap(sealed), associatedData, ByteBuffer.wrap(plain))
        ? Optional.of(plain)
        : Optional.empty();
  }

  /**
   * Appends the plaintext to the target. The sealed message's position does not move.
   *
   * @return false unless exactly these bytes were sealed with this key and associated data. The
   *     target's position is then unchanged, and its remaining bytes are undefined.
   */
  public boolean open(ByteBuffer sealed, byte[] associatedData, ByteBuffer target) {
    if (sealed.remaining() < OVERHEAD_BYTES) {
      return false;
    }
    requireSpace(target, sealed.remaining() - OVERHEAD_BYTES);
    ByteBuffer input = sealed.duplicate();
    byte[] nonce = new byte[NONCE_BYTES];
    input.get(nonce);
    try {
      int length =
          cipher(Cipher.DECRYPT_MODE, nonce, associatedData).doFinal(input, target.duplicate());
      target.position(target.position() + length);
      return true;
    } catch (AEADBadTagException altered) {
      return false;
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException("every JDK has AES-GCM", impossible);
    }
  }

  private Cipher cipher(int mode, byte[] nonce, byte[] associatedData)
      throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(mode, key, new GCMParameterSpec(TAG_BYTES * Byte.SIZE, nonce));
    cipher.updateAAD(associatedData);
    return cipher;
  }

  private static void requireSpace(ByteBuffer target, int bytes) {
    if (target.remaining() < bytes) {
      throw new IllegalArgumentException(
          "the target has space for %d of %d bytes".formatted(target.remaining(), bytes));
    }
  }
}

package io.kurve.crypto;

import com.amazon.corretto.crypto.provider.AmazonCorrettoCryptoProvider;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.GeneralSecurityException;
import java.security.Provider;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * AES-256-XTS (IEEE 1619), whose tweak is the number of the data unit in little-endian order. An
 * instance belongs to one thread at a time.
 *
 * <p>The JDK has no XTS, so the cipher comes from Amazon Corretto Crypto Provider. The first
 * instance loads its native library. The provider is not registered, so no other code uses it.
 */
public final class Xts {
  public static final int KEY_BYTES = 64;
  private static final int TWEAK_BYTES = 16;

  private final SecretKey key;
  private final Cipher cipher;
  private final byte[] tweak = new byte[TWEAK_BYTES];
  private final ByteBuffer tweakView = ByteBuffer.wrap(tweak).order(ByteOrder.LITTLE_ENDIAN);

  /**
   * @throws KurveException UNSUPPORTED if the native library cannot be loaded
   */
  public Xts(byte[] key) {
    if (key.length != KEY_BYTES) {
      throw new IllegalArgumentException(
          "an AES-256-XTS key has %d bytes, not %d".formatted(KEY_BYTES, key.length));
    }
    this.key = new SecretKeySpec(key, "AES-XTS");
    try {
      this.cipher = Cipher.getInstance("AES/XTS/NoPadding", provider());
    } catch (GeneralSecurityException | LinkageError failure) {
      throw unavailable(failure);
    }
  }

  private static Provider provider() {
    AmazonCorrettoCryptoProvider provider = AmazonCorrettoCryptoProvider.INSTANCE;
    Throwable failure = provider.getLoadingError();
    if (failure != null) {
      throw unavailable(failure);
    }
    return provider;
  }

  private static KurveException unavailable(Throwable cause) {
    return new KurveException(
        ErrorCode.UNSUPPORTED,
        "the native library for AES-XTS cannot be loaded on %s/%s: %s"
            .formatted(System.getProperty("os.name"), System.getProperty("os.arch"), cause),
        "use the build of Kurve for this architecture on Linux with glibc, and make %s writable"
                .formatted(System.getProperty("java.io.tmpdir"))
            + " and not noexec; then restart this process",
        cause);
  }

  /** Encrypts one data unit in place. */
  public void encrypt(long unit, byte[] data, int offset, int length) {
    transform(Cipher.ENCRYPT_MODE, unit, data, offset, length);
  }

  /** Decrypts one data unit in place. */
  public void decrypt(long unit, byte[] data, int offset, int length) {
    transform(Cipher.DECRYPT_MODE, unit, data, offset, length);
  }

  private void transform(int mode, long unit, byte[] data, int offset, int length) {
    boolean sameUnit = tweakView.getLong(0) == unit;
    tweakView.putLong(0, unit);
    IvParameterSpec parameters = new IvParameterSpec(tweak);
    try {
      if (sameUnit && mode == Cipher.ENCRYPT_MODE) {
        // The provider refuses two encryptions in a row with one tweak, to catch callers that
        // forget to advance it. Overwriting a unit is what XTS is designed for.
        cipher.init(Cipher.DECRYPT_MODE, key, parameters);
      }
      cipher.init(mode, key, parameters);
      cipher.doFinal(data, offset, length, data, offset);
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException("AES-XTS refused a valid key and tweak", impossible);
    }
  }
}

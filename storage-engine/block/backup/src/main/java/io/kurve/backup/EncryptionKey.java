package io.kurve.backup;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.security.DataKey;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;
import java.util.stream.Stream;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.KDF;
import javax.crypto.Mac;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.HKDFParameterSpec;

/** The user's secret. Only keys derived from it with HKDF-SHA256 are used, one for each purpose. */
public final class EncryptionKey {
  public static final int MAX_FILE_BYTES = 4096;
  static final int ID_BYTES = 8;
  private static final int MIN_BYTES = 16;
  private static final int KEY_BYTES = 32;
  static final int NONCE_BYTES = 12;
  static final int TAG_BITS = 128;

  /** White space, and in UTF-8 the no-break space and the byte order mark. */
  private static final String PADDING = "(?:\\s|\\xC2\\xA0|\\xEF\\xBB\\xBF)++";

  private final byte[] secret;

  private EncryptionKey(byte[] secret) {
    this.secret = secret;
  }

  /** Ignores line breaks at the end, which editors and Secrets add or drop. */
  public static EncryptionKey of(String file, byte[] content) {
    int length = content.length;
    while (length > 0 && (content[length - 1] == '\n' || content[length - 1] == '\r')) {
      length--;
    }
    if (length < MIN_BYTES || content.length > MAX_FILE_BYTES) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "the encryption key in %s must have %d to %d bytes"
              .formatted(file, MIN_BYTES, MAX_FILE_BYTES),
          "create a key with `openssl rand -hex 32`");
    }
    return new EncryptionKey(Arrays.copyOf(content, length));
  }

  /** For the recovery points of an encrypted file system. */
  static EncryptionKey of(DataKey ofMetadataVolume) {
    return new EncryptionKey(ofMetadataVolume.bytes());
  }

  /**
   * The key as given, or else without the white space that pasting adds, whichever has the needed
   * id. If neither has, returns the given key.
   */
  static Optional<EncryptionKey> fitted(Optional<EncryptionKey> given, Optional<String> needed) {
    return given.stream()
        .flatMap(EncryptionKey::variants)
        .filter(variant -> needed.equals(Optional.of(variant.id())))
        .findFirst()
        .or(() -> given);
  }

  static boolean fits(Optional<EncryptionKey> given, Optional<String> needed) {
    return fitted(given, needed).map(EncryptionKey::id).equals(needed);
  }

  private Stream<EncryptionKey> variants() {
    // ISO 8859-1 keeps every byte of a binary key.
    String text = new String(secret, StandardCharsets.ISO_8859_1);
    String endTrimmed = text.replaceFirst(PADDING + "\\z", "");
    return Stream.of(text, endTrimmed, endTrimmed.replaceFirst("^" + PADDING, ""))
        .distinct()
        .filter(variant -> variant.length() >= MIN_BYTES)
        .map(variant -> new EncryptionKey(variant.getBytes(StandardCharsets.ISO_8859_1)));
  }

  /** Tells keys apart without revealing them. */
  String id() {
    return HexFormat.of().formatHex(derive("id", "Generic").getEncoded(), 0, ID_BYTES);
  }

  /**
   * Also refuses a key for an object that is not encrypted: otherwise anyone who can write to the
   * bucket could replace an encrypted backup with a plain one of their own.
   *
   * @param needed the id of the key that the subject was written with
   */
  static void require(String subject, Optional<String> needed, Optional<EncryptionKey> given) {
    Optional<String> id = given.map(EncryptionKey::id);
    if (id.equals(needed)) {
      return;
    }
    if (needed.isEmpty()) {
      throw new KurveException(
          ErrorCode.REFUSED,
          subject + " is not encrypted, so the key cannot authenticate it",
          "omit --encryption-key-file if you expect it to be unencrypted");
    }
    throw new KurveException(
        ErrorCode.REFUSED,
        "%s is encrypted with key %s, but %s"
            .formatted(
                subject,
                needed.get(),
                id.map(other -> "the given key is " + other).orElse("no key is given")),
        "name the file with the right key in --encryption-key-file; for a KurveRestore, put that key into its encryptionKeySecret");
  }

  String authenticate(byte[] manifest) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(derive("manifest", "HmacSHA256"));
      return HexFormat.of().formatHex(mac.doFinal(manifest));
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException("every JDK has HMAC-SHA256", impossible);
    }
  }

  /** Each owner has its own key and encrypts each position once, so no nonce repeats. */
  byte[] encrypt(BackupId owner, long position, byte[] plain) {
    try {
      return cipher(Cipher.ENCRYPT_MODE, owner, position).doFinal(plain);
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException("every JDK has AES-GCM", impossible);
    }
  }

  /** Empty if the bytes were not encrypted with this key, owner and position. */
  Optional<byte[]> decrypt(BackupId owner, long position, byte[] encrypted) {
    try {
      return Optional.of(cipher(Cipher.DECRYPT_MODE, owner, position).doFinal(encrypted));
    } catch (AEADBadTagException forged) {
      return Optional.empty();
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException("every JDK has AES-GCM", impossible);
    }
  }

  private Cipher cipher(int mode, BackupId owner, long position) throws GeneralSecurityException {
    byte[] nonce = ByteBuffer.allocate(NONCE_BYTES).putInt(0).putLong(position).array();
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(mode, dataKey(owner), new GCMParameterSpec(TAG_BITS, nonce));
    return cipher;
  }

  SecretKey dataKey(BackupId owner) {
    return derive("data " + owner, "AES");
  }

  private SecretKey derive(String purpose, String algorithm) {
    byte[] info = ("kurve backup 1 " + purpose).getBytes(StandardCharsets.US_ASCII);
    try {
      return KDF.getInstance("HKDF-SHA256")
          .deriveKey(
              algorithm, HKDFParameterSpec.ofExtract().addIKM(secret).thenExpand(info, KEY_BYTES));
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException("every JDK has HKDF-SHA256", impossible);
    }
  }
}

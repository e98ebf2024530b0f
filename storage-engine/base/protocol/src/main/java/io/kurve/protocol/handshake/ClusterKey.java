package io.kurve.protocol.handshake;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.InvalidKeyException;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.Set;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * The secret that all processes of a cluster share: 32 random bytes, in a file as one line of hex
 * that only its owner can read. Never printed; {@link #fingerprint} names it.
 */
public final class ClusterKey {
  private static final int KEY_BYTES = 32;
  private static final long MAX_FILE_BYTES = 1024;
  private static final Set<PosixFilePermission> OWNER_ONLY =
      EnumSet.of(
          PosixFilePermission.OWNER_READ,
          PosixFilePermission.OWNER_WRITE,
          PosixFilePermission.OWNER_EXECUTE);

  private final SecretKeySpec key;

  private ClusterKey(byte[] secret) {
    this.key = new SecretKeySpec(secret, "HmacSHA256");
  }

  /**
   * @throws KurveException REFUSED when others can read the file, BAD_STORE when it is no key,
   *     NOT_FOUND when it is not there
   */
  public static ClusterKey load(Path file) {
    try {
      Set<PosixFilePermission> permissions = Files.getPosixFilePermissions(file);
      if (!OWNER_ONLY.containsAll(permissions)) {
        throw new KurveException(
            ErrorCode.REFUSED,
            "key file "
                + file
                + " has mode "
                + PosixFilePermissions.toString(permissions)
                + ": users other than its owner may read or write it",
            "chmod 600 " + file);
      }
      if (Files.size(file) > MAX_FILE_BYTES) {
        throw notAKey("key file " + file);
      }
      return parse(Files.readString(file, StandardCharsets.ISO_8859_1), "key file " + file);
    } catch (NoSuchFileException missing) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          "key file " + file + " does not exist",
          "copy it from where the cluster was created, or name another file",
          missing);

    } catch (IOException unreadable) {
      throw new KurveException(
          ErrorCode.REFUSED,
          "key file " + file + " can't be read: " + unreadable,
          "run this as the file's owner, or name another file",
          unreadable);
    }
  }

  /**
   * Makes a new key and its file, durable on return.
   *
   * @throws KurveException ALREADY_EXISTS when there is such a file
   */
  public static ClusterKey create(Path file) {
    String secret = draw();
    byte[] text = (secret + "\n").getBytes(StandardCharsets.US_ASCII);
    Path directory = file.toAbsolutePath().getParent();
    try (FileChannel channel =
        FileChannel.open(
            file,
            EnumSet.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
            PosixFilePermissions.asFileAttribute(
                EnumSet.of(PosixFilePermission.OWNER_READ, PosixFilePermission.OWNER_WRITE)))) {
      ByteBuffer content = ByteBuffer.wrap(text);
      while (content.hasRemaining()) {
        var _ = channel.write(content);
      }
      channel.force(true);
      if (directory != null) {
        try (FileChannel parent = FileChannel.open(directory)) {
          parent.force(true);
        }
      }
      return parse(secret, "key file " + file);
    } catch (FileAlreadyExistsException exists) {
      throw new KurveException(
          ErrorCode.ALREADY_EXISTS,
          "key file " + file + " already exists",
          "a cluster's key is created only once: use the existing file, or choose another path",
          exists);
    } catch (IOException failed) {
      throw new UncheckedIOException("key file " + file + " can't be written", failed);
    }
  }

  /** A new key, as its file would have it. */
  public static String draw() {
    byte[] secret = new byte[KEY_BYTES];
    new SecureRandom().nextBytes(secret);
    return HexFormat.of().formatHex(secret);
  }

  /**
   * @param origin names it in errors
   * @throws KurveException BAD_STORE when it is no key
   */
  public static ClusterKey parse(String text, String origin) {
    String digits = text.strip();
    if (digits.length() != 2 * KEY_BYTES || !digits.chars().allMatch(HexFormat::isHexDigit)) {
      throw notAKey(origin);
    }
    return new ClusterKey(HexFormat.of().parseHex(digits));
  }

  private static KurveException notAKey(String origin) {
    return new KurveException(
        ErrorCode.BAD_STORE,
        origin + " is not a Kurve key: it must be 64 hex digits",
        "restore it from where the cluster was created");
  }

  /** Eight hex digits by which people can compare keys; they tell nothing about the key. */
  public String fingerprint() {
    byte[] digest = hmac("kurve key fingerprint".getBytes(StandardCharsets.US_ASCII));
    return HexFormat.of().formatHex(digest, 0, 4);
  }

  /** HMAC-SHA256 over the parts, one after the other. */
  byte[] hmac(byte[]... parts) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(key);
      for (byte[] part : parts) {
        mac.update(part);
      }
      return mac.doFinal();
    } catch (NoSuchAlgorithmException | InvalidKeyException e) {
      throw new IllegalStateException("every JDK has HmacSHA256", e);
    }
  }

  @Override
  public String toString() {
    return "key " + fingerprint();
  }
}

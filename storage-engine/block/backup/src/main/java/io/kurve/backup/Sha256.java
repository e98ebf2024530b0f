package io.kurve.backup;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** The hash that verifies every object. */
final class Sha256 {
  static final int BYTES = 32;

  private Sha256() {}

  static String hex(byte[] content) {
    return hex(content, content.length);
  }

  static String hex(byte[] content, int length) {
    return hex(ByteBuffer.wrap(content, 0, length));
  }

  static String hex(ByteBuffer content) {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      digest.update(content.duplicate());
      return HexFormat.of().formatHex(digest.digest());
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException("every JDK has SHA-256", impossible);
    }
  }
}

package io.kurve.fsclient.cache;

import io.kurve.core.security.DataKey;
import io.kurve.crypto.Gcm;
import io.kurve.crypto.Hkdf;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Optional;

/**
 * Seals the entries of one generation of a write log. They hold no content and no names, but the
 * checksums of successive small writes would reveal the bytes written.
 */
final class LogCipher {
  private final Gcm gcm;

  LogCipher(DataKey pendingKey, long salt) {
    String purpose = "kurve fs 1 write log " + HexFormat.of().toHexDigits(salt);
    this.gcm = new Gcm(Hkdf.derive(pendingKey.bytes(), purpose, Gcm.KEY_BYTES));
  }

  byte[] seal(int position, byte[] entry) {
    return gcm.seal(entry, associatedData(position));
  }

  Optional<byte[]> open(int position, byte[] sealed) {
    return gcm.open(sealed, associatedData(position));
  }

  private static byte[] associatedData(int position) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(position).array();
  }
}

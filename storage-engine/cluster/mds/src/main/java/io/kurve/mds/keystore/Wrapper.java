package io.kurve.mds.keystore;

import io.kurve.core.security.DataKey;
import io.kurve.core.security.WrappedKey;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/** One master key. The methods block, and throw KEY_UNAVAILABLE. */
sealed interface Wrapper permits FileWrapper, TransitWrapper {
  int newestVersion() throws IOException;

  /** Wraps with the newest version. */
  WrappedKey wrap(UUID id, DataKey key) throws IOException;

  DataKey unwrap(WrappedKey key) throws IOException;

  /**
   * Keeps a ciphertext from being taken for another key, or for anything else that Vault has
   * sealed.
   */
  static byte[] associatedData(UUID id) {
    return ("kurve data key " + id).getBytes(StandardCharsets.US_ASCII);
  }
}

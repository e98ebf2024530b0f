package io.kurve.csi.controller;

import io.grpc.Status;
import io.kurve.core.security.MasterKeyName;
import io.kurve.csi.call.CsiException;
import java.util.Optional;

/** A clone shares its source's data key, so its class can't choose another master key, or none. */
final class Encryption {
  private Encryption() {}

  /**
   * @param source names the source in the message
   * @throws CsiException INVALID_ARGUMENT if the keys differ
   */
  static void requireSame(
      String source, Optional<MasterKeyName> ofSource, Optional<MasterKeyName> ofClass) {
    if (!ofSource.equals(ofClass)) {
      throw new CsiException(
          Status.Code.INVALID_ARGUMENT,
          "%s has %s, but the StorageClass has %s, and a clone keeps its source's encryption"
              .formatted(source, describe(ofSource), describe(ofClass)),
          "use a StorageClass with the source's masterKey");
    }
  }

  private static String describe(Optional<MasterKeyName> key) {
    return key.map(name -> "master key " + name).orElse("no master key");
  }
}

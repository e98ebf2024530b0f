package io.kurve.mds.keystore;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.security.DataKey;
import io.kurve.core.security.MasterKeyFolder;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.security.WrappedKey;
import io.kurve.crypto.Gcm;
import java.io.IOException;
import java.util.NavigableSet;
import java.util.UUID;

/**
 * A master key whose versions are files. It wraps with AES-256-GCM.
 *
 * @param versions not empty
 */
record FileWrapper(MasterKeyFolder folder, MasterKeyName name, NavigableSet<Integer> versions)
    implements Wrapper {
  /** Reads the file, so that a malformed new version shows before a volume needs it. */
  @Override
  public int newestVersion() throws IOException {
    byte[] _ = folder.read(name, versions.last());
    return versions.last();
  }

  @Override
  public WrappedKey wrap(UUID id, DataKey key) throws IOException {
    int version = versions.last();
    byte[] sealed =
        new Gcm(folder.read(name, version)).seal(key.bytes(), Wrapper.associatedData(id));
    return new WrappedKey(name, version, id, Bytes.copyOf(sealed));
  }

  @Override
  public DataKey unwrap(WrappedKey key) throws IOException {
    if (!versions.contains(key.version())) {
      throw unavailable(key, "is missing");
    }
    return new Gcm(folder.read(name, key.version()))
        .open(key.ciphertext().toArray(), Wrapper.associatedData(key.id()))
        .filter(secret -> secret.length == DataKey.BYTES)
        .map(DataKey::new)
        .orElseThrow(() -> unavailable(key, "is not the one that wrapped the data key"));
  }

  private KurveException unavailable(WrappedKey key, String why) {
    return new KurveException(
        ErrorCode.KEY_UNAVAILABLE,
        "version %d of master key %s %s".formatted(key.version(), name, why),
        "restore %s from your copy of the master key; no data has been changed"
            .formatted(folder.file(name, key.version())));
  }
}

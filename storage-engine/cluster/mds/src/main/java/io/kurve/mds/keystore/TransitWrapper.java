package io.kurve.mds.keystore;

import io.kurve.core.metastore.Bytes;
import io.kurve.core.security.DataKey;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.security.WrappedKey;
import java.io.IOException;
import java.util.Base64;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A master key in the transit engine, whose ciphertexts have the form {@code vault:vN:BASE64}. */
record TransitWrapper(MasterKeyName name, VaultSettings settings, VaultClient vault)
    implements Wrapper {
  private static final Pattern CIPHERTEXT = Pattern.compile("vault:v([0-9]+):(.+)");

  @Override
  public int newestVersion() throws IOException {
    return vault.get(path("keys")).parse("/data/latest_version", Integer::parseInt);
  }

  @Override
  public WrappedKey wrap(UUID id, DataKey key) throws IOException {
    // With a generous policy, encrypting would create a key that is misspelled or was deleted.
    int _ = newestVersion();
    VaultClient.Reply reply =
        vault.post(
            path("encrypt"),
            Map.of(
                "plaintext", base64(key.bytes()),
                "associated_data", base64(Wrapper.associatedData(id))));
    return reply.parse("/data/ciphertext", text -> wrapped(id, text));
  }

  @Override
  public DataKey unwrap(WrappedKey key) throws IOException {
    VaultClient.Reply reply =
        vault.post(
            path("decrypt"),
            Map.of(
                "ciphertext",
                "vault:v" + key.version() + ":" + base64(key.ciphertext().toArray()),
                "associated_data",
                base64(Wrapper.associatedData(key.id()))));
    return reply.parse("/data/plaintext", text -> new DataKey(Base64.getDecoder().decode(text)));
  }

  private WrappedKey wrapped(UUID id, String ciphertext) {
    Matcher parts = CIPHERTEXT.matcher(ciphertext);
    if (!parts.matches()) {
      throw new IllegalArgumentException("not a ciphertext of the transit engine");
    }
    return new WrappedKey(
        name,
        Integer.parseInt(parts.group(1)),
        id,
        Bytes.copyOf(Base64.getDecoder().decode(parts.group(2))));
  }

  private String path(String operation) {
    return settings.mount() + "/" + operation + "/" + settings.key();
  }

  private static String base64(byte[] bytes) {
    return Base64.getEncoder().encodeToString(bytes);
  }
}

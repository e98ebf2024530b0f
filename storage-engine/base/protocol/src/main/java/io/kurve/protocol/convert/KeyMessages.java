package io.kurve.protocol.convert;

import com.google.protobuf.ByteString;
import io.kurve.core.security.DataKey;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.security.WrappedKey;
import java.util.Optional;

/** Keys and their names as fields of messages. An empty field means that nothing is encrypted. */
public final class KeyMessages {
  private KeyMessages() {}

  public static String masterKeyField(Optional<MasterKeyName> name) {
    return name.map(MasterKeyName::value).orElse("");
  }

  public static Optional<MasterKeyName> masterKey(String field) {
    return field.isEmpty()
        ? Optional.empty()
        : Optional.of(Ids.checked(() -> new MasterKeyName(field)));
  }

  public static ByteString dataKeyField(Optional<DataKey> key) {
    return key.map(present -> ByteString.copyFrom(present.bytes())).orElse(ByteString.EMPTY);
  }

  public static Optional<DataKey> dataKey(ByteString field) {
    return field.isEmpty()
        ? Optional.empty()
        : Optional.of(Ids.checked(() -> new DataKey(field.toByteArray())));
  }

  public static ByteString wrappedKeyField(Optional<WrappedKey> key) {
    return key.map(present -> ByteString.copyFrom(present.toBytes())).orElse(ByteString.EMPTY);
  }

  public static Optional<WrappedKey> wrappedKey(ByteString field) {
    return field.isEmpty()
        ? Optional.empty()
        : Optional.of(Ids.checked(() -> WrappedKey.parse(field.toByteArray())));
  }
}

package io.kurve.protocol.convert;

import com.google.protobuf.ByteString;
import io.kurve.core.metadata.MasterKeyUse;
import io.kurve.core.security.DataKey;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.security.WrappedKey;
import io.kurve.protocol.v1.MasterKeyList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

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

  public static MasterKeyList uses(List<MasterKeyUse> uses) {
    MasterKeyList.Builder list = MasterKeyList.newBuilder();
    for (MasterKeyUse use : uses) {
      MasterKeyList.Use.Builder message =
          list.addKeysBuilder()
              .setName(use.name().value())
              .putAllVolumesByVersion(use.volumesByVersion())
              .setRewrapping(use.rewrapping());
      use.newestVersion().ifPresent(message::setNewestVersion);
      use.problem().ifPresent(message::setProblem);
    }
    return list.build();
  }

  public static List<MasterKeyUse> uses(MasterKeyList list) {
    return list.getKeysList().stream().map(KeyMessages::use).toList();
  }

  private static MasterKeyUse use(MasterKeyList.Use message) {
    return new MasterKeyUse(
        Ids.checked(() -> new MasterKeyName(message.getName())),
        message.hasNewestVersion() ? Optional.of(message.getNewestVersion()) : Optional.empty(),
        new TreeMap<>(message.getVolumesByVersionMap()),
        message.getRewrapping(),
        message.hasProblem() ? Optional.of(message.getProblem()) : Optional.empty());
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

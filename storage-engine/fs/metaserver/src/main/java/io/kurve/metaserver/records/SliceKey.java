package io.kurve.metaserver.records;

import com.google.protobuf.ByteString;
import io.kurve.core.security.DataKey;
import io.kurve.fsprotocol.v1.Feature;
import java.util.Optional;

/**
 * The key of an encrypted file system's slices. It is a record on the encrypted metadata volume, so
 * it follows the slices into every snapshot, clone, recovery point and backup (ADR 189).
 */
public record SliceKey(Records records) {
  /** Empty unless the file system is encrypted. */
  public Optional<DataKey> find() {
    if (!records.isEnabled(Feature.ENCRYPTION)) {
      return Optional.empty();
    }
    ByteString stored = records.split(Table.SLICE_KEY.key());
    if (stored.size() != DataKey.BYTES) {
      throw Records.damaged("the key of the slices is missing");
    }
    return Optional.of(new DataKey(stored.toByteArray()));
  }

  /**
   * Encrypts a file system that has never been mounted. Keeps the key of an earlier attempt.
   *
   * @return the key that counts
   */
  public DataKey create(DataKey fresh) {
    Optional<DataKey> earlier = find();
    if (earlier.isEmpty()) {
      var _ = records.upgrade();
      records.header().addEnabled(Feature.ENCRYPTION);
      records.putSplit(Table.SLICE_KEY.key(), ByteString.copyFrom(fresh.bytes()));
    }
    return earlier.orElse(fresh);
  }
}

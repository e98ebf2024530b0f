package io.kurve.mds.volume;

import com.google.protobuf.ByteString;
import io.kurve.core.id.VolumeId;
import io.kurve.core.security.WrappedKey;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.StoredRecord;
import io.kurve.protocol.v1.StoredVolumeKey;

/**
 * The data key of an encrypted volume, created and removed with its {@link VolumeRecord}. It is a
 * record of its own because a deleted volume's record is never rewritten, while its snapshots still
 * need their key rotated.
 *
 * @param grantsOutdated whether some copysets may still have the key as it was before a rotation
 */
public record VolumeKeyRecord(VolumeId volume, WrappedKey wrapped, boolean grantsOutdated)
    implements StoredRecord {
  static final RecordKind<VolumeKeyRecord> KIND =
      RecordKind.protobuf(
          40,
          VolumeKeyRecord.class,
          StoredVolumeKey.parser(),
          VolumeKeyRecord::write,
          VolumeKeyRecord::read);

  public VolumeKeyRecord(VolumeId volume, WrappedKey wrapped) {
    this(volume, wrapped, false);
  }

  boolean needsRotation(int newestVersion) {
    return grantsOutdated || wrapped.version() < newestVersion;
  }

  @Override
  public String key() {
    return Keys.of("volume-key", volume.value());
  }

  @Override
  public RecordKind<VolumeKeyRecord> kind() {
    return KIND;
  }

  private StoredVolumeKey write() {
    return StoredVolumeKey.newBuilder()
        .setVolume(volume.value())
        .setWrappedKey(ByteString.copyFrom(wrapped.toBytes()))
        .setGrantsOutdated(grantsOutdated)
        .build();
  }

  private static VolumeKeyRecord read(StoredVolumeKey in) {
    return new VolumeKeyRecord(
        new VolumeId(in.getVolume()),
        WrappedKey.parse(in.getWrappedKey().toByteArray()),
        in.getGrantsOutdated());
  }
}

package io.kurve.mds.volume;

import io.kurve.core.metadata.SavedClaim;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.StoredRecord;
import io.kurve.protocol.v1.StoredClaim;

/** Stores a {@link SavedClaim}. */
public record ClaimRecord(SavedClaim claim) implements StoredRecord {
  static final RecordKind<ClaimRecord> KIND =
      RecordKind.protobuf(
          41, ClaimRecord.class, StoredClaim.parser(), ClaimRecord::write, ClaimRecord::read);

  @Override
  public String key() {
    return Keys.of("claim/" + claim.key());
  }

  @Override
  public RecordKind<ClaimRecord> kind() {
    return KIND;
  }

  private StoredClaim write() {
    return StoredClaim.newBuilder()
        .setSnapshot(claim.kind() == SavedClaim.Kind.SNAPSHOT)
        .setNamespace(claim.namespace())
        .setName(claim.name())
        .setStamp(claim.stamp())
        .setReserved(claim.reserved())
        .setDetails(claim.details())
        .build();
  }

  private static ClaimRecord read(StoredClaim in) {
    return new ClaimRecord(
        new SavedClaim(
            in.getSnapshot() ? SavedClaim.Kind.SNAPSHOT : SavedClaim.Kind.VOLUME,
            in.getNamespace(),
            in.getName(),
            in.getStamp(),
            in.getReserved(),
            in.getDetails()));
  }
}

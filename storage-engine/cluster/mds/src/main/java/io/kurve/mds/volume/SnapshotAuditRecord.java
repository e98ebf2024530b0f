package io.kurve.mds.volume;

import io.kurve.core.id.CopysetId;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.StoredRecord;
import io.kurve.protocol.v1.StoredSnapshotAudit;

/**
 * A copyset continues from its last replica, and the MDS has yet to check which snapshots that
 * replica missed. Until then the copyset is told no lineage, because a lineage would hide the gap.
 * It purges nothing either, because a clone there may still need a deleted volume.
 */
public record SnapshotAuditRecord(CopysetId copyset) implements StoredRecord {
  static final RecordKind<SnapshotAuditRecord> KIND =
      RecordKind.protobuf(
          23,
          SnapshotAuditRecord.class,
          StoredSnapshotAudit.parser(),
          record -> StoredSnapshotAudit.newBuilder().setCopyset(record.copyset().value()).build(),
          stored -> new SnapshotAuditRecord(new CopysetId(stored.getCopyset())));

  @Override
  public String key() {
    return Keys.of("snapshot-audit", copyset.value());
  }

  @Override
  public RecordKind<SnapshotAuditRecord> kind() {
    return KIND;
  }
}

package io.kurve.mds.repair;

import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.RecordReader;
import io.kurve.mds.record.RecordWriter;
import io.kurve.mds.record.StoredRecord;

/**
 * The tombstone of a replica that has left its copyset and may be removed from its disk. The
 * command that removes the replica carries the revision of this record.
 */
public record RetiredRecord(CopysetKey copyset, ReplicaId replica) implements StoredRecord {

  static final RecordKind<RetiredRecord> KIND =
      RecordKind.fixedLayout(12, 1, RetiredRecord.class, RetiredRecord::write, (in, _) -> read(in));

  @Override
  public String key() {
    return Keys.of("retired", copyset.id().value(), replica.chunkserver().value());
  }

  @Override
  public RecordKind<RetiredRecord> kind() {
    return KIND;
  }

  private void write(RecordWriter out) {
    out.copyset(copyset).replica(replica);
  }

  private static RetiredRecord read(RecordReader in) {
    return new RetiredRecord(in.copyset(), in.replica());
  }
}

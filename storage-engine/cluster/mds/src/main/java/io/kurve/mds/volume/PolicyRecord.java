package io.kurve.mds.volume;

import io.kurve.core.metadata.VolumePolicy;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.RecordReader;
import io.kurve.mds.record.RecordWriter;
import io.kurve.mds.record.StoredRecord;

/** The settings for all volumes. Without this record the standard policy applies. */
public record PolicyRecord(VolumePolicy policy) implements StoredRecord {

  static final RecordKind<PolicyRecord> KIND =
      RecordKind.fixedLayout(9, 1, PolicyRecord.class, PolicyRecord::write, (in, _) -> read(in));

  @Override
  public String key() {
    return Keys.of("policy");
  }

  @Override
  public RecordKind<PolicyRecord> kind() {
    return KIND;
  }

  private void write(RecordWriter out) {
    out.i32(policy.overcommitPercent()).duration(policy.retention());
  }

  private static PolicyRecord read(RecordReader in) {
    return new PolicyRecord(new VolumePolicy(in.i32(), in.duration()));
  }
}

package io.kurve.mds.repair;

import io.kurve.core.metadata.RebuildLimits;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.StoredRecord;
import io.kurve.protocol.v1.StoredRebuildLimits;

/** The administrator's limits on moves. Without this record there are none. */
public record RebuildLimitsRecord(RebuildLimits limits) implements StoredRecord {
  static final RecordKind<RebuildLimitsRecord> KIND =
      RecordKind.protobuf(
          28,
          RebuildLimitsRecord.class,
          StoredRebuildLimits.parser(),
          record ->
              StoredRebuildLimits.newBuilder()
                  .setBytesPerSecond(record.limits().bytesPerSecond())
                  .setMoves(record.limits().moves())
                  .build(),
          stored ->
              new RebuildLimitsRecord(
                  new RebuildLimits(stored.getBytesPerSecond(), stored.getMoves())));

  @Override
  public String key() {
    return Keys.of("rebuild-limits");
  }

  @Override
  public RecordKind<RebuildLimitsRecord> kind() {
    return KIND;
  }
}

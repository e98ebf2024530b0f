package io.kurve.mds.volume;

import io.kurve.core.id.ChunkId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.RecordReader;
import io.kurve.mds.record.RecordWriter;
import io.kurve.mds.record.StoredRecord;

/** The chunks and copysets of one mapped segment. */
public record SegmentRecord(SegmentMap map) implements StoredRecord {

  static final RecordKind<SegmentRecord> KIND =
      RecordKind.fixedLayout(8, 1, SegmentRecord.class, SegmentRecord::write, (in, _) -> read(in));

  @Override
  public String key() {
    return Keys.of("segment", map.volume().value(), map.index());
  }

  @Override
  public RecordKind<SegmentRecord> kind() {
    return KIND;
  }

  private void write(RecordWriter out) {
    out.i64(map.volume().value()).i64(map.index()).i64(map.firstChunk().value());
    out.list(map.copysets(), (w, copyset) -> w.i64(copyset.value()));
  }

  private static SegmentRecord read(RecordReader in) {
    return new SegmentRecord(
        new SegmentMap(
            new VolumeId(in.i64()),
            in.i64(),
            new ChunkId(in.i64()),
            in.list(r -> new CopysetId(r.i64()))));
  }
}

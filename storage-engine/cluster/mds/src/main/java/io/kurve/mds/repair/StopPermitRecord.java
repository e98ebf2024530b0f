package io.kurve.mds.repair;

import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.StoreGeneration;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.RecordReader;
import io.kurve.mds.record.RecordWriter;
import io.kurve.mds.record.StoredRecord;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The permit to stop a server. A cluster has at most one.
 *
 * @param length counted from the last request, by the leading MDS's clock
 * @param starts the generations of the server's stores when the permit was given; the permit ends
 *     when all stores have started again
 */
public record StopPermitRecord(
    String server,
    Duration length,
    Instant since,
    NavigableMap<ChunkserverId, StoreGeneration> starts)
    implements StoredRecord {

  static final RecordKind<StopPermitRecord> KIND =
      RecordKind.fixedLayout(
          16, 1, StopPermitRecord.class, StopPermitRecord::write, (in, _) -> read(in));

  public StopPermitRecord {
    starts = Collections.unmodifiableNavigableMap(new TreeMap<>(starts));
  }

  @Override
  public String key() {
    return Keys.of("stop-permit");
  }

  @Override
  public RecordKind<StopPermitRecord> kind() {
    return KIND;
  }

  private void write(RecordWriter out) {
    out.text(server).duration(length).instant(since);
    out.list(
        starts.entrySet(),
        (w, start) -> w.i64(start.getKey().value()).i64(start.getValue().value()));
  }

  private static StopPermitRecord read(RecordReader in) {
    return new StopPermitRecord(
        in.text(),
        in.duration(),
        in.instant(),
        in.map(r -> new ChunkserverId(r.i64()), r -> new StoreGeneration(r.i64())));
  }
}

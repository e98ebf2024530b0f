package io.kurve.mds.cluster;

import io.kurve.core.id.ClusterId;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.RecordReader;
import io.kurve.mds.record.RecordWriter;
import io.kurve.mds.record.StoredRecord;
import java.time.Instant;

/**
 * The cluster's identity and shape, written once at bootstrap.
 *
 * @param chunkservers how many must register before the pool is created
 * @param copysets how many the pool has
 */
public record ClusterRecord(
    ClusterId cluster, int replicas, int chunkservers, int copysets, Instant created)
    implements StoredRecord {

  static final RecordKind<ClusterRecord> KIND =
      RecordKind.fixedLayout(1, 1, ClusterRecord.class, ClusterRecord::write, (in, _) -> read(in));

  @Override
  public String key() {
    return Keys.CLUSTER;
  }

  @Override
  public RecordKind<ClusterRecord> kind() {
    return KIND;
  }

  private void write(RecordWriter out) {
    out.uuid(cluster.value()).i32(replicas).i32(chunkservers).i32(copysets).instant(created);
  }

  private static ClusterRecord read(RecordReader in) {
    return new ClusterRecord(new ClusterId(in.uuid()), in.i32(), in.i32(), in.i32(), in.instant());
  }
}

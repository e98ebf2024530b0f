package io.kurve.mds.topology;

import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.Pool;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.StoredRecord;
import io.kurve.protocol.v1.StoredPool;

/**
 * A pool's settings. The default pool has a record only once its failure domain has been set; until
 * then the cluster's record describes it.
 */
public record PoolRecord(String name, int replicas, FailureDomain failureDomain)
    implements StoredRecord {
  static final RecordKind<PoolRecord> KIND =
      RecordKind.protobuf(
          29, PoolRecord.class, StoredPool.parser(), PoolRecord::write, PoolRecord::read);

  public PoolRecord {
    if (replicas < 1 || replicas > Pool.MOST_REPLICAS) {
      throw new IllegalArgumentException("pool " + name + " can't have " + replicas + " replicas");
    }
  }

  @Override
  public String key() {
    return Keys.of("pool/" + name);
  }

  @Override
  public RecordKind<PoolRecord> kind() {
    return KIND;
  }

  private StoredPool write() {
    return StoredPool.newBuilder()
        .setName(name)
        .setReplicas(replicas)
        .setFailureDomain(failureDomain.label())
        .build();
  }

  private static PoolRecord read(StoredPool in) {
    return new PoolRecord(
        in.getName(), in.getReplicas(), FailureDomain.parse(in.getFailureDomain()));
  }
}

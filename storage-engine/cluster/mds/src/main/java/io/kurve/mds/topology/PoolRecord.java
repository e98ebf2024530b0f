package io.kurve.mds.topology;

import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.Pool;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.StoredRecord;
import io.kurve.protocol.v1.StoredPool;
import java.util.Optional;

/**
 * A pool's settings. In a cluster from before format 3, the default pool has a record only once a
 * setting has been changed; until then the cluster's record describes it.
 */
public record PoolRecord(
    String name,
    int replicas,
    FailureDomain failureDomain,
    Optional<Integer> snapshotReservePercent)
    implements StoredRecord {
  static final RecordKind<PoolRecord> KIND =
      RecordKind.protobuf(
          29, PoolRecord.class, StoredPool.parser(), PoolRecord::write, PoolRecord::read);

  public PoolRecord {
    if (replicas < 1 || replicas > Pool.MOST_REPLICAS) {
      throw new IllegalArgumentException("pool " + name + " can't have " + replicas + " replicas");
    }
  }

  /** Without a snapshot reserve, as format 2 stores a pool. */
  public PoolRecord(String name, int replicas, FailureDomain failureDomain) {
    this(name, replicas, failureDomain, Optional.empty());
  }

  public PoolRecord withSnapshotReserve(int percent) {
    return new PoolRecord(name, replicas, failureDomain, Optional.of(percent));
  }

  public PoolRecord withReplicas(int count) {
    return new PoolRecord(name, count, failureDomain, snapshotReservePercent);
  }

  public PoolRecord withFailureDomain(FailureDomain domain) {
    return new PoolRecord(name, replicas, domain, snapshotReservePercent);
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
    StoredPool.Builder out = StoredPool.newBuilder();
    snapshotReservePercent.ifPresent(out::setSnapshotReservePercent);
    return out.setName(name).setReplicas(replicas).setFailureDomain(failureDomain.label()).build();
  }

  private static PoolRecord read(StoredPool in) {
    return new PoolRecord(
        in.getName(),
        in.getReplicas(),
        FailureDomain.parse(in.getFailureDomain()),
        in.hasSnapshotReservePercent()
            ? Optional.of(in.getSnapshotReservePercent())
            : Optional.empty());
  }
}

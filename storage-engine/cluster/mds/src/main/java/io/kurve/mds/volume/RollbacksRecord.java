package io.kurve.mds.volume;

import io.kurve.core.id.VolumeId;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.StoredRecord;
import io.kurve.protocol.v1.StoredRollbacks;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The ids of a volume that has been rolled back. Each rollback replaces the volume with a clone,
 * and the earlier ids resolve to the last one.
 *
 * @param ids oldest first
 * @param requestIds of the latest rollbacks, so that a retry does not roll back again
 */
public record RollbacksRecord(List<VolumeId> ids, List<String> requestIds) implements StoredRecord {
  static final RecordKind<RollbacksRecord> KIND =
      RecordKind.protobuf(
          22,
          RollbacksRecord.class,
          StoredRollbacks.parser(),
          RollbacksRecord::write,
          RollbacksRecord::read);

  private static final int REMEMBERED_REQUESTS = 32;

  /** The record must fit into a transaction. */
  private static final int REMEMBERED_IDS = 10_000;

  public RollbacksRecord {
    ids = List.copyOf(ids);
    requestIds = List.copyOf(requestIds);
    if (ids.isEmpty()) {
      throw new IllegalArgumentException("it names no volume");
    }
  }

  /** Keeps the first id for CSI handles, the latest ids, and those that still have a volume. */
  public RollbacksRecord followedBy(
      VolumeId next, String requestId, Predicate<VolumeId> hasVolume) {
    Stream<VolumeId> kept =
        IntStream.range(0, ids.size())
            .filter(index ->
                index == 0
                    || index >= ids.size() - REMEMBERED_IDS
                    || hasVolume.test(ids.get(index)))
            .mapToObj(ids::get);
    return new RollbacksRecord(
        Stream.concat(kept, Stream.of(next)).toList(),
        Stream.concat(requestIds.stream(), Stream.of(requestId))
            .skip(Math.max(0, requestIds.size() + 1 - REMEMBERED_REQUESTS))
            .toList());
  }

  @Override
  public String key() {
    return Keys.of("rollbacks", ids.getFirst().value());
  }

  @Override
  public RecordKind<RollbacksRecord> kind() {
    return KIND;
  }

  private StoredRollbacks write() {
    return StoredRollbacks.newBuilder()
        .addAllVolumes(ids.stream().map(VolumeId::value).toList())
        .addAllRequestIds(requestIds)
        .build();
  }

  private static RollbacksRecord read(StoredRollbacks in) {
    return new RollbacksRecord(
        in.getVolumesList().stream().map(VolumeId::new).toList(), in.getRequestIdsList());
  }
}

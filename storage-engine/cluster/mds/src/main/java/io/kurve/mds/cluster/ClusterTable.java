package io.kurve.mds.cluster;

import io.kurve.core.metadata.ClusterFormat;
import io.kurve.mds.record.RecordCodec;
import io.kurve.mds.state.Table;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The cluster's identity and format, the state of its metadata store and its id counters. */
public final class ClusterTable implements Table {
  private @Nullable ClusterRecord cluster;
  private int format = ClusterFormat.FIRST;
  private RevisionsRecord revisions = RevisionsRecord.START;
  private @Nullable RecoveryRecord recovery;
  private final Map<IdKind, Long> reservedIds = new EnumMap<>(IdKind.class);

  /** Decodes the records that are read before there is an image. */
  public static RecordCodec codec() {
    return new RecordCodec(List.of(ClusterRecord.KIND, RevisionsRecord.KIND));
  }

  @Override
  public List<Handler<?>> handlers() {
    return List.of(
        new Handler<>(ClusterRecord.KIND, (record, _) -> cluster = record, _ -> cluster = null),
        new Handler<>(
            FormatRecord.KIND,
            (record, _) -> format = record.version(),
            _ -> format = ClusterFormat.FIRST),
        new Handler<>(
            RevisionsRecord.KIND,
            (record, _) -> revisions = record,
            _ -> revisions = RevisionsRecord.START),
        new Handler<>(RecoveryRecord.KIND, (record, _) -> recovery = record, _ -> recovery = null),
        new Handler<>(
            IdCounterRecord.KIND,
            (record, _) -> reservedIds.put(record.sequence(), record.reservedThrough()),
            record -> reservedIds.remove(record.sequence())));
  }

  @Override
  public void clear() {
    cluster = null;
    format = ClusterFormat.FIRST;
    revisions = RevisionsRecord.START;
    recovery = null;
    reservedIds.clear();
  }

  public Optional<ClusterRecord> cluster() {
    return Optional.ofNullable(cluster);
  }

  /** The {@link ClusterFormat} that the cluster writes. */
  public int format() {
    return format;
  }

  public RevisionsRecord revisions() {
    return revisions;
  }

  public Optional<RecoveryRecord> recovery() {
    return Optional.ofNullable(recovery);
  }

  /** While true, the store may lack what copysets hold: serve no volume and remove nothing. */
  public boolean isRecovering() {
    return recovery != null && !recovery.done();
  }

  public long reservedThrough(IdKind kind) {
    return reservedIds.getOrDefault(kind, 0L);
  }
}

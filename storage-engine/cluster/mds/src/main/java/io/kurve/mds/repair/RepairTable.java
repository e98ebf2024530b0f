package io.kurve.mds.repair;

import io.kurve.core.id.CopysetId;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.metadata.RebuildLimits;
import io.kurve.mds.state.Change;
import io.kurve.mds.state.Table;
import io.kurve.mds.state.Versioned;
import io.kurve.mds.topology.CopysetRecord;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Moves of replicas and their limits, tombstones of replicas, and the permit to stop a server. */
public final class RepairTable implements Table {
  private final NavigableMap<CopysetId, MoveRecord> moves = new TreeMap<>();
  private final NavigableMap<String, Versioned<RetiredRecord>> retired = new TreeMap<>();
  private @Nullable StopPermitRecord stopPermit;
  private RebuildLimits limits = RebuildLimits.NONE;

  @Override
  public List<Handler<?>> handlers() {
    return List.of(
        new Handler<>(
            MoveRecord.KIND,
            (record, _) -> moves.put(record.copyset(), record),
            record -> moves.remove(record.copyset())),
        new Handler<>(
            RetiredRecord.KIND,
            (record, revision) -> retired.put(record.key(), new Versioned<>(record, revision)),
            record -> retired.remove(record.key())),
        new Handler<>(
            RebuildLimitsRecord.KIND,
            (record, _) -> limits = record.limits(),
            _ -> limits = RebuildLimits.NONE),
        new Handler<>(
            StopPermitRecord.KIND, (record, _) -> stopPermit = record, _ -> stopPermit = null));
  }

  @Override
  public void clear() {
    moves.clear();
    retired.clear();
    stopPermit = null;
    limits = RebuildLimits.NONE;
  }

  /** Replicas that are being moved. */
  public NavigableMap<CopysetId, MoveRecord> moves() {
    return Collections.unmodifiableNavigableMap(moves);
  }

  /** The replica that the copyset's running move replaces. */
  public Optional<ReplicaId> leaving(CopysetId copyset) {
    return Optional.ofNullable(moves.get(copyset)).map(MoveRecord::leaving);
  }

  /** Tombstones of replicas, with the revision that each was written at. */
  public List<Versioned<RetiredRecord>> retired() {
    return List.copyOf(retired.values());
  }

  public Optional<StopPermitRecord> stopPermit() {
    return Optional.ofNullable(stopPermit);
  }

  public RebuildLimits limits() {
    return limits;
  }

  /** The changes that remove a copyset and its move, and leave a tombstone for each member. */
  public List<Change> removal(CopysetRecord copyset) {
    List<Change> changes = new ArrayList<>(List.of(new Change.Remove(copyset)));
    Optional.ofNullable(moves().get(copyset.copyset().id()))
        .ifPresent(move -> changes.add(new Change.Remove(move)));
    copyset
        .members()
        .forEach(
            member -> changes.add(new Change.Put(new RetiredRecord(copyset.copyset(), member))));
    return changes;
  }
}

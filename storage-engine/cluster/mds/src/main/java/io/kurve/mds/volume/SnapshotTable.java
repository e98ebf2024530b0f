package io.kurve.mds.volume;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.Lineage.Origin;
import io.kurve.core.metadata.Volume;
import io.kurve.mds.state.Table;
import io.kurve.mds.volume.SnapshotRecord.State;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Snapshots, the volumes that depend on them, and the ids of volumes that were rolled back. */
public final class SnapshotTable implements Table {
  private final NavigableMap<SnapshotId, SnapshotRecord> snapshots = new TreeMap<>();
  private final Map<VolumeId, NavigableMap<Long, SnapshotRecord>> byEpoch = new TreeMap<>();
  private final NavigableMap<VolumeId, CloneRecord> clones = new TreeMap<>();
  private final Map<Origin, Set<VolumeId>> dependants = new HashMap<>();

  /** Each record is listed under all of its ids. */
  private final Map<VolumeId, RollbacksRecord> rollbacks = new TreeMap<>();

  private final NavigableSet<CopysetId> unaudited = new TreeSet<>();

  @Override
  public List<Handler<?>> handlers() {
    return List.of(
        new Handler<>(
            SnapshotRecord.KIND, (record, _) -> putSnapshot(record), this::removeSnapshot),
        new Handler<>(CloneRecord.KIND, (record, _) -> putClone(record), this::removeClone),
        new Handler<>(
            RollbacksRecord.KIND,
            (record, _) -> putRollbacks(record),
            record -> record.ids().forEach(rollbacks::remove)),
        new Handler<>(
            SnapshotAuditRecord.KIND,
            (record, _) -> unaudited.add(record.copyset()),
            record -> unaudited.remove(record.copyset())));
  }

  @Override
  public void clear() {
    snapshots.clear();
    byEpoch.clear();
    clones.clear();
    dependants.clear();
    rollbacks.clear();
    unaudited.clear();
  }

  private void putSnapshot(SnapshotRecord record) {
    snapshots.put(record.id(), record);
    byEpoch.computeIfAbsent(record.volume(), _ -> new TreeMap<>()).put(record.epoch(), record);
  }

  private void removeSnapshot(SnapshotRecord record) {
    snapshots.remove(record.id());
    byEpoch.computeIfPresent(
        record.volume(),
        (_, epochs) -> {
          epochs.remove(record.epoch());
          return epochs.isEmpty() ? null : epochs;
        });
  }

  private void putRollbacks(RollbacksRecord record) {
    rollbacks(record.ids().getFirst()).ids().forEach(rollbacks::remove);
    record.ids().forEach(id -> rollbacks.put(id, record));
  }

  private void putClone(CloneRecord record) {
    clones.put(record.volume(), record);
    dependants.computeIfAbsent(record.origin(), _ -> new TreeSet<>()).add(record.volume());
  }

  private void removeClone(CloneRecord record) {
    clones.remove(record.volume());
    dependants.computeIfPresent(
        record.origin(),
        (_, volumes) -> {
          volumes.remove(record.volume());
          return volumes.isEmpty() ? null : volumes;
        });
  }

  /** In every state, by id. */
  public Collection<SnapshotRecord> snapshots() {
    return Collections.unmodifiableCollection(snapshots.values());
  }

  public Optional<SnapshotRecord> snapshot(SnapshotId id) {
    return Optional.ofNullable(snapshots.get(id));
  }

  public Optional<SnapshotRecord> snapshot(Origin origin) {
    return Optional.ofNullable(byEpoch.get(origin.volume()))
        .map(epochs -> epochs.get(origin.epoch()));
  }

  /** In every state, by epoch; only those that were taken under this very id. */
  public Collection<SnapshotRecord> snapshotsOf(VolumeId volume) {
    return Collections.unmodifiableCollection(
        byEpoch.getOrDefault(volume, Collections.emptyNavigableMap()).values());
  }

  /** Whether a snapshot in any state needs the volume's chunks and segments (rule 47). */
  public boolean hasSnapshots(VolumeId volume) {
    return byEpoch.containsKey(volume);
  }

  /** Whether the volume is destroyed for its users, and stays only because of its snapshots. */
  public boolean retains(VolumeRecord volume) {
    return volume.state() == Volume.State.DELETING && hasSnapshots(volume.id());
  }

  /** Whether the volume is destroyed and nothing needs its chunks. */
  public boolean isPurgeable(VolumeRecord volume) {
    return volume.state() == Volume.State.DELETING && !hasSnapshots(volume.id());
  }

  public boolean isBeingCut(VolumeId volume) {
    return snapshotsOf(volume).stream().anyMatch(snapshot -> snapshot.state() == State.TAKING);
  }

  /** Readers included. */
  public Collection<CloneRecord> clones() {
    return Collections.unmodifiableCollection(clones.values());
  }

  public Optional<CloneRecord> asClone(VolumeId volume) {
    return Optional.ofNullable(clones.get(volume));
  }

  public SnapshotRecord originOf(CloneRecord clone) {
    return snapshot(clone.origin()).orElseThrow();
  }

  public boolean hasDependants(SnapshotRecord snapshot) {
    return dependants.containsKey(snapshot.asOrigin());
  }

  /** A record with only this id for a volume that was never rolled back. */
  public RollbacksRecord rollbacks(VolumeId volume) {
    RollbacksRecord found = rollbacks.get(volume);
    return found == null ? new RollbacksRecord(List.of(volume), List.of()) : found;
  }

  /** The id that the volume has now, given any id that it has had. */
  public VolumeId currentId(VolumeId volume) {
    return rollbacks(volume).ids().getLast();
  }

  /** The volume that the snapshot is listed under, or what is left of that volume. */
  public VolumeRecord owner(SnapshotRecord snapshot, VolumeTable volumes) {
    return volumes
        .volume(currentId(snapshot.volume()))
        .or(() -> volumes.volume(snapshot.volume()))
        .orElseThrow();
  }

  /** The id with which the volume was created; no rollback changes it. */
  public VolumeId firstId(VolumeId volume) {
    return rollbacks(volume).ids().getFirst();
  }

  /** See {@link SnapshotAuditRecord}. */
  public NavigableSet<CopysetId> unaudited() {
    return Collections.unmodifiableNavigableSet(unaudited);
  }

  /**
   * What grants and steps tell a copyset. A snapshot that is being taken is left out with its new
   * epoch: only its Cut may bring that news, or the copyset would end the epoch without a hold.
   */
  public Lineage lineage(VolumeRecord volume) {
    long epoch = volume.sequence();
    List<Long> epochs = new ArrayList<>();
    for (SnapshotRecord snapshot : snapshotsOf(volume.id())) {
      switch (snapshot.state()) {
        case TAKING -> epoch = snapshot.epoch();
        case READY, HIDDEN -> epochs.add(snapshot.epoch());
        case DROPPING -> {}
      }
    }
    return new Lineage(volume.id(), epoch, epochs, asClone(volume.id()).map(CloneRecord::origin));
  }

  /**
   * @throws KurveException UNAVAILABLE while the copyset must not be told a lineage
   */
  public void requireAudited(CopysetId copyset) {
    if (unaudited.contains(copyset)) {
      throw notAudited(copyset);
    }
  }

  /** Sends a purge or a command with a lineage, or fails as {@link #requireAudited} does. */
  public <T extends @Nullable Object> CompletionStage<T> ifAudited(
      CopysetId copyset, Supplier<CompletionStage<T>> send) {
    return unaudited.contains(copyset)
        ? CompletableFuture.failedStage(notAudited(copyset))
        : send.get();
  }

  private static KurveException notAudited(CopysetId copyset) {
    return new KurveException(
        ErrorCode.UNAVAILABLE,
        copyset + " was recovered from its last replica, and its snapshots are not checked yet",
        "try again when the copyset has a leader; see `kurve cluster status`");
  }
}

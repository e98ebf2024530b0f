package io.kurve.mds.topology;

import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.Pool;
import io.kurve.mds.state.Table;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/** Pools, disks and copysets. */
public final class TopologyTable implements Table {
  private final NavigableMap<String, PoolRecord> pools = new TreeMap<>();
  private final NavigableMap<ChunkserverId, ChunkserverRecord> chunkservers = new TreeMap<>();
  private final Map<StoreId, ChunkserverId> chunkserverOfStore = new TreeMap<>();
  private final Map<ChunkserverId, DurableRecord> durable = new HashMap<>();
  private final NavigableMap<ChunkserverId, DrainRecord> drains = new TreeMap<>();
  private final NavigableMap<CopysetId, CopysetRecord> copysets = new TreeMap<>();
  private final Map<CopysetId, Long> copysetRevisions = new HashMap<>();
  private final Map<ReplicaId, NavigableMap<CopysetId, CopysetRecord>> byMember = new HashMap<>();

  // Every second, each replica in the cluster is looked up several times: too often for the trees.
  private final Map<ChunkserverId, ChunkserverRecord> chunkserverById = new HashMap<>();
  private final Map<CopysetId, CopysetRecord> copysetById = new HashMap<>();

  @Override
  public List<Handler<?>> handlers() {
    return List.of(
        new Handler<>(
            ChunkserverRecord.KIND, (record, _) -> putChunkserver(record), this::removeChunkserver),
        new Handler<>(
            DurableRecord.KIND,
            (record, _) -> durable.put(record.chunkserver(), record),
            record -> durable.remove(record.chunkserver())),
        new Handler<>(
            DrainRecord.KIND,
            (record, _) -> drains.put(record.chunkserver(), record),
            record -> drains.remove(record.chunkserver())),
        new Handler<>(
            PoolRecord.KIND,
            (record, _) -> pools.put(record.name(), record),
            record -> pools.remove(record.name())),
        new Handler<>(CopysetRecord.KIND, this::putCopyset, this::removeCopyset));
  }

  @Override
  public void clear() {
    pools.clear();
    chunkservers.clear();
    chunkserverOfStore.clear();
    durable.clear();
    drains.clear();
    copysets.clear();
    copysetRevisions.clear();
    byMember.clear();
    chunkserverById.clear();
    copysetById.clear();
  }

  private void putChunkserver(ChunkserverRecord record) {
    chunkservers.put(record.id(), record);
    chunkserverById.put(record.id(), record);
    chunkserverOfStore.put(record.replica().store(), record.id());
  }

  private void removeChunkserver(ChunkserverRecord record) {
    chunkservers.remove(record.id());
    chunkserverById.remove(record.id());
    chunkserverOfStore.remove(record.replica().store());
  }

  private void putCopyset(CopysetRecord record, long revision) {
    removeCopyset(record);
    for (ReplicaId member : record.members()) {
      byMember.computeIfAbsent(member, _ -> new TreeMap<>()).put(record.copyset().id(), record);
    }
    copysets.put(record.copyset().id(), record);
    copysetById.put(record.copyset().id(), record);
    copysetRevisions.put(record.copyset().id(), revision);
  }

  private void removeCopyset(CopysetRecord record) {
    CopysetId id = record.copyset().id();
    CopysetRecord before = copysets.remove(id);
    if (before != null) {
      before.members().forEach(member -> Objects.requireNonNull(byMember.get(member)).remove(id));
    }
    copysetById.remove(id);
    copysetRevisions.remove(id);
  }

  /** The stored records. {@link PoolLayout} also knows a default pool that has none. */
  public NavigableMap<String, PoolRecord> pools() {
    return Collections.unmodifiableNavigableMap(pools);
  }

  public boolean hasPool(String name) {
    return name.equals(Pool.DEFAULT) || pools.containsKey(name);
  }

  /** The pool of the copyset's disks, which can't change it while they hold a replica. */
  public String poolOf(CopysetRecord copyset) {
    for (ReplicaId voter : copyset.membership().voters()) {
      ChunkserverRecord disk = chunkserverById.get(voter.chunkserver());
      if (disk != null) {
        return disk.pool();
      }
    }
    return Pool.DEFAULT;
  }

  /** The disks of the copyset's voters. */
  public List<ChunkserverRecord> voters(CopysetRecord copyset) {
    return copyset.membership().voters().stream()
        .flatMap(voter -> chunkserver(voter.chunkserver()).stream())
        .toList();
  }

  public NavigableMap<ChunkserverId, ChunkserverRecord> chunkservers() {
    return Collections.unmodifiableNavigableMap(chunkservers);
  }

  public Optional<ChunkserverRecord> chunkserver(ChunkserverId id) {
    return Optional.ofNullable(chunkserverById.get(id));
  }

  public Optional<ChunkserverRecord> chunkserverOf(StoreId store) {
    return Optional.ofNullable(chunkserverOfStore.get(store)).flatMap(this::chunkserver);
  }

  public Optional<DurableRecord> durable(ChunkserverId id) {
    return Optional.ofNullable(durable.get(id));
  }

  /** Disks that are to be emptied. */
  public NavigableMap<ChunkserverId, DrainRecord> drains() {
    return Collections.unmodifiableNavigableMap(drains);
  }

  public NavigableMap<CopysetId, CopysetRecord> copysets() {
    return Collections.unmodifiableNavigableMap(copysets);
  }

  /**
   * Whether a copyset that a volume names has lost every replica, and was given up (rule 67). The
   * answer is reliable only inside the gate, because an image that is being loaded lacks records.
   */
  public boolean isDead(CopysetId copyset) {
    return !copysetById.containsKey(copyset);
  }

  /** The copysets that have the replica as a voter or a learner, by id. */
  public Collection<CopysetRecord> copysetsOf(ReplicaId replica) {
    return Collections.unmodifiableCollection(
        byMember.getOrDefault(replica, Collections.emptyNavigableMap()).values());
  }

  /** The revision of the last change of the copyset's record. */
  public long changedAt(CopysetId copyset) {
    return copysetRevisions.getOrDefault(copyset, 0L);
  }

  /** Whether the MDS counts this replica to the copyset. */
  public boolean belongs(ReplicaId replica, CopysetKey copyset) {
    CopysetRecord record = copysetById.get(copyset.id());
    return record != null && record.copyset().equals(copyset) && record.hasMember(replica);
  }

  /** Voters that are not alone in their failure domain: a disk was put into another server. */
  public List<ReplicaId> sharingAServer(CopysetRecord copyset) {
    List<ReplicaId> sharing = new ArrayList<>();
    for (ReplicaId one : copyset.membership().voters()) {
      for (ReplicaId other : copyset.membership().voters()) {
        if (!one.equals(other) && areOnOneServer(one, other)) {
          sharing.add(one);
          break;
        }
      }
    }
    return sharing;
  }

  private boolean areOnOneServer(ReplicaId one, ReplicaId other) {
    ChunkserverRecord here = chunkserverById.get(one.chunkserver());
    ChunkserverRecord there = chunkserverById.get(other.chunkserver());
    return here != null && there != null && here.failureDomain().equals(there.failureDomain());
  }
}

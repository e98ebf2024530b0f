package io.kurve.mds.recovery;

import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.MdsTerm;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.ChunkserverReport.Seen;
import io.kurve.core.metadata.DiskCopies.ExpectedDisk;
import io.kurve.core.metadata.DiskCopies.RecoveryNeeds;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.metastore.MetaStore;
import io.kurve.mds.backup.CopyImport;
import io.kurve.mds.backup.MetadataCopy;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.cluster.IdKind;
import io.kurve.mds.record.StoredRecord;
import io.kurve.mds.state.Change;
import io.kurve.mds.state.Image;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.DrainRecord;
import io.kurve.mds.topology.Names;
import io.kurve.mds.topology.TopologyTable;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/** A disk's copy of the metadata, and what a recovery from that copy needs. */
public final class RecoverySource {
  private final MetadataCopy copy;
  private final Image image;

  /**
   * @param name of the copy, for errors
   * @param empty takes the copy's records
   * @throws KurveException BAD_STORE if this software can't read the copy
   */
  public RecoverySource(String name, List<Bytes> pieces, Image empty) {
    copy = MetadataCopy.decode(name, pieces, empty.codec());
    image = empty;
    copy.recordsExceptSegments(image.codec())
        .forEach(record -> image.replay(new Change.Put(record), copy.revision()));
  }

  /** Each recovery raises the highest id, which therefore tells recoveries apart. */
  DiskRecoveryOrder.Occasion occasion() {
    return image
        .table(ClusterTable.class)
        .recovery()
        .map(last -> new DiskRecoveryOrder.Occasion(last.highestId(), last.findings()))
        .orElse(new DiskRecoveryOrder.Occasion(0, List.of()));
  }

  /** The disks that may hold replicas or a newer copy. */
  private List<ChunkserverRecord> expectedDisks() {
    TopologyTable topology = image.table(TopologyTable.class);
    return topology.chunkservers().values().stream()
        .filter(disk -> disk.suspended().isEmpty())
        .filter(disk -> {
          DrainRecord drain = topology.drains().get(disk.id());
          return drain == null
              || !drain.forGood()
              || !topology.copysetsOf(disk.replica()).isEmpty();
        })
        .toList();
  }

  /** Says which copysets have no majority with only these stores. */
  public Optional<String> lostMajorities(Set<StoreId> present) {
    List<CopysetId> lost = withoutMajority(present);
    List<CopysetId> dead = deadIds(present);
    return lost.isEmpty() || missingDisks(present).isEmpty()
        ? Optional.empty()
        : Optional.of(
            "without "
                + Recovery.names(missingDisks(present))
                + ", there is no majority for "
                + Names.of(lost)
                + (dead.isEmpty() ? "" : "; all data of " + Names.of(dead) + " would be lost"));
  }

  /** For a tool that knows the present stores before any server runs. */
  public RecoveryNeeds needs(Set<StoreId> present) {
    boolean losesData = lostMajorities(present).isPresent();
    List<CopysetId> dead = deadIds(present);
    return new RecoveryNeeds(
        expectedDisks().stream()
            .map(disk -> new ExpectedDisk(disk.replica(), disk.diskName(), disk.labels()))
            .toList(),
        missingDisks(present).stream().map(occasion()::name).toList(),
        losesData ? OptionalLong.of(occasion().number()) : OptionalLong.empty(),
        withoutMajority(present).stream().filter(id -> losesData && !dead.contains(id)).toList());
  }

  private List<CopysetId> withoutMajority(Set<StoreId> present) {
    Set<ReplicaId> usable = usable(present);
    return image.table(TopologyTable.class).copysets().values().stream()
        .filter(copyset -> {
          List<ReplicaId> voters = copyset.membership().voters();
          return voters.stream().filter(usable::contains).count() <= voters.size() / 2;
        })
        .map(copyset -> copyset.copyset().id())
        .toList();
  }

  private List<CopysetId> deadIds(Set<StoreId> present) {
    return deadCopysets(present).stream().map(copyset -> copyset.copyset().id()).toList();
  }

  /** The missing disks of the copysets that have no replica on these stores. */
  List<ChunkserverRecord> disksOfDeadCopysets(Set<StoreId> present) {
    List<CopysetRecord> dead = deadCopysets(present);
    return missingDisks(present).stream()
        .filter(disk -> dead.stream().anyMatch(copyset -> copyset.hasMember(disk.replica())))
        .toList();
  }

  private List<CopysetRecord> deadCopysets(Set<StoreId> present) {
    Set<ReplicaId> usable = usable(present);
    return image.table(TopologyTable.class).copysets().values().stream()
        .filter(copyset -> copyset.members().stream().noneMatch(usable::contains))
        .toList();
  }

  private Set<ReplicaId> usable(Set<StoreId> present) {
    return expectedDisks().stream()
        .map(ChunkserverRecord::replica)
        .filter(replica -> present.contains(replica.store()))
        .collect(Collectors.toSet());
  }

  List<ChunkserverRecord> missingDisks(Set<StoreId> present) {
    return expectedDisks().stream()
        .filter(disk -> !present.contains(disk.replica().store()))
        .toList();
  }

  /**
   * The store then holds a cluster whose {@link Recovery} has begun.
   *
   * @param lost the suspended records of the disks that are declared lost
   * @param options that permit a loss
   */
  CompletionStage<Void> importInto(
      MetaStore store,
      List<Seen> reported,
      List<ChunkserverRecord> lost,
      List<String> options,
      Instant now) {
    ClusterTable cluster = image.table(ClusterTable.class);
    Seen own =
        new Seen(
            new MdsTerm(0),
            copy.revision(),
            cluster.reservedThrough(IdKind.GENERAL),
            new AttachmentId(cluster.reservedThrough(IdKind.ATTACHMENT)));
    List<StoredRecord> records =
        new ArrayList<>(
            Recovery.raise(
                reported.stream().reduce(own, Seen::raisedBy), image, now, lost, options));
    // As removed disks, they are rebuilt at once, and then leave the status.
    lost.forEach(disk -> records.add(new DrainRecord(disk.id(), now, true)));
    return CopyImport.run(store, copy, records);
  }
}

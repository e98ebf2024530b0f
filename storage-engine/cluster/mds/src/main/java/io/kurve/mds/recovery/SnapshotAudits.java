package io.kurve.mds.recovery;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.Lineage.Origin;
import io.kurve.core.telemetry.LogMarkers;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.cluster.IdKind;
import io.kurve.mds.cluster.Ids;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Change;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.topology.TopologyTable;
import io.kurve.mds.volume.AttachmentTable;
import io.kurve.mds.volume.CloneRecord;
import io.kurve.mds.volume.Fencing;
import io.kurve.mds.volume.SnapshotAuditRecord;
import io.kurve.mds.volume.SnapshotRecord;
import io.kurve.mds.volume.SnapshotRecord.State;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.mds.volume.VolumeTable;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MarkerFactory;

/**
 * Checks a copyset that continues from its last replica, which may lack the end of the log.
 *
 * <pre>
 *   the replica missed   then
 *   a Cut                the snapshot is damaged, and its readers are fenced
 *   a Drop               the snapshot is dropped again
 *   a DropOrigin         the clone is flattened again, and a deleted origin is kept until then;
 *                        if the origin's volume is gone, the clone's snapshots are damaged
 *   a discard            the chunk is logged if its segment has been unmapped since
 * </pre>
 *
 * See {@link SnapshotAuditRecord}.
 */
public final class SnapshotAudits {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotAudits.class);

  /** Below the number of writes that a transaction takes. */
  private static final int CHANGES_AT_ONCE = 100;

  private final LeaderContext context;
  private final AttachmentTable attachmentTable;
  private final ClusterTable clusterTable;
  private final SnapshotTable snapshotTable;
  private final TopologyTable topologyTable;
  private final VolumeTable volumeTable;
  private final FailureDetector detector;
  private final Fencing fencing;
  private final Set<CopysetId> running = new TreeSet<>();

  public SnapshotAudits(LeaderContext context, FailureDetector detector, Fencing fencing) {
    this.context = context;
    this.attachmentTable = context.table(AttachmentTable.class);
    this.clusterTable = context.table(ClusterTable.class);
    this.snapshotTable = context.table(SnapshotTable.class);
    this.topologyTable = context.table(TopologyTable.class);
    this.volumeTable = context.table(VolumeTable.class);
    this.detector = detector;
    this.fencing = fencing;
  }

  /** Belongs in the transaction that starts the copyset's next generation. */
  Optional<Change> request(CopysetId copyset) {
    return clusterTable.format() < ClusterFormat.WITH_SNAPSHOTS
        ? Optional.empty()
        : Optional.of(new Change.Put(new SnapshotAuditRecord(copyset)));
  }

  /** Audits the copysets that wait for it and have a leader. */
  void resume() {
    for (CopysetId id : List.copyOf(snapshotTable.unaudited())) {
      CopysetRecord copyset = Objects.requireNonNull(topologyTable.copysets().get(id));
      Optional<ReplicaId> leader = detector.leader(copyset);
      if (leader.isPresent() && running.add(id)) {
        context.background(
            context
                .soon(context.ports().commands().contents(leader.get(), copyset.copyset()))
                .thenCompose(contents ->
                    audit(copyset.copyset(), contents.lineages())
                        .thenRun(() -> logStrays(id, contents.chunks())))
                .whenComplete((_, failure) -> {
                  running.remove(id);
                  if (failure != null) {
                    LOG.warn(
                        "the snapshots in {} can't be checked yet: {}",
                        id,
                        LeaderContext.cause(failure).getMessage());
                  }
                }));
      }
    }
  }

  private CompletionStage<Void> audit(CopysetKey copyset, List<Lineage> lineages) {
    return context
        .gate()
        .write(() -> decide(copyset, lineages))
        .thenCompose(
            more -> more ? audit(copyset, lineages) : CompletableFuture.completedStage(null));
  }

  /** Replies whether there is more to decide. Each stage sees the changes of the stage before. */
  private Decision<Boolean> decide(CopysetKey copyset, List<Lineage> lineages) {
    CopysetRecord current = topologyTable.copysets().get(copyset.id());
    if (current == null || !current.copyset().equals(copyset)) {
      return Decision.reply(false);
    }
    // A recovery of the metadata repeats flattens and drops itself, from all copysets.
    boolean repeats = !clusterTable.isRecovering();
    // First, because a clone's snapshots are intact if its origin can be kept.
    List<Change> changes = repeats ? missedFlatten(lineages) : List.of();
    if (changes.isEmpty()) {
      changes = damage(copyset.id(), lineages).limit(CHANGES_AT_ONCE).toList();
      if (!changes.isEmpty()) {
        LOG.warn(
            "{} lacks part of {} snapshots: they are marked as damaged",
            copyset.id(),
            changes.size());
      }
    }
    if (changes.isEmpty()) {
      changes = readerFences().limit(CHANGES_AT_ONCE).toList();
    }
    if (changes.isEmpty() && repeats) {
      changes = missedDrop(lineages).toList();
    }
    if (!changes.isEmpty()) {
      return new Decision<>(changes, () -> true);
    }
    return new Decision<>(
        List.of(new Change.Remove(new SnapshotAuditRecord(copyset.id()))),
        () -> {
          fencing.resume();
          return false;
        });
  }

  private Stream<Change> damage(CopysetId copyset, List<Lineage> lineages) {
    Map<VolumeId, Lineage> known =
        lineages.stream().collect(Collectors.toMap(Lineage::volume, lineage -> lineage));
    return snapshotTable.snapshots().stream()
        .filter(snapshot -> snapshot.state() != State.DROPPING && snapshot.damage().isEmpty())
        .filter(snapshot ->
            Optional.ofNullable(known.get(snapshot.volume()))
                .filter(lineage -> canShow(lineage, snapshot))
                .isEmpty())
        .filter(snapshot -> volumeTable.mayHaveData(snapshot, copyset))
        .map(snapshot ->
            new Change.Put(
                snapshot.damaged(
                    copyset + " was recovered from a replica that lacks part of the snapshot")));
  }

  private boolean canShow(Lineage lineage, SnapshotRecord snapshot) {
    return lineage.snapshots().contains(snapshot.epoch())
        && lineage.origin().map(this::exists).orElse(true);
  }

  private boolean exists(Origin origin) {
    return snapshotTable
        .snapshot(origin)
        .filter(snapshot -> snapshot.state() != State.DROPPING)
        .isPresent();
  }

  private Stream<Change> readerFences() {
    return snapshotTable.clones().stream()
        .filter(
            clone -> volumeTable.volume(clone.volume()).filter(VolumeRecord::isReader).isPresent())
        .filter(clone ->
            snapshotTable.snapshot(clone.origin()).flatMap(SnapshotRecord::damage).isPresent())
        .flatMap(
            clone -> attachmentTable.attachments(clone.volume()).record().fencingAll().stream())
        .map(Change.Put::new);
  }

  /** One at a time: a hidden snapshot is discarded unless its clone is recorded with it. */
  private List<Change> missedFlatten(List<Lineage> lineages) {
    return lineages.stream()
        .filter(lineage ->
            unpurged(lineage.volume()).isPresent()
                && snapshotTable.asClone(lineage.volume()).isEmpty())
        .flatMap(lineage ->
            lineage.origin().filter(origin -> exists(origin) || canKeep(origin, lineages)).stream()
                .map(origin ->
                    new CloneRecord(lineage.volume(), origin, CloneRecord.Phase.FLATTENING)))
        .findFirst()
        .map(this::flattenAgain)
        .orElse(List.of());
  }

  /** Other copysets may have purged the origin's volume already. They no longer need it. */
  private boolean canKeep(Origin origin, List<Lineage> lineages) {
    return volumeTable.volume(origin.volume()).isPresent()
        && lineages.stream()
            .anyMatch(lineage ->
                lineage.volume().equals(origin.volume())
                    && lineage.snapshots().contains(origin.epoch()));
  }

  private List<Change> flattenAgain(CloneRecord clone) {
    Stream<Change> origin =
        exists(clone.origin())
            ? Stream.empty()
            : restore(
                clone.origin(),
                snapshot -> snapshot.in(State.HIDDEN).damaged("some copysets have dropped it"));
    return Stream.concat(origin, Stream.of(new Change.Put(clone))).toList();
  }

  /** One at a time, because each takes an id. A snapshot that a clone here still reads stays. */
  private Stream<Change> missedDrop(List<Lineage> lineages) {
    Set<Origin> origins =
        lineages.stream().flatMap(lineage -> lineage.origin().stream()).collect(Collectors.toSet());
    return lineages.stream()
        .flatMap(lineage ->
            lineage.snapshots().stream().map(epoch -> new Origin(lineage.volume(), epoch)))
        .filter(
            snapshot -> snapshotTable.snapshot(snapshot).isEmpty() && !origins.contains(snapshot))
        .filter(snapshot ->
            unpurged(snapshot.volume())
                .filter(volume -> snapshot.epoch() < volume.sequence())
                .isPresent())
        .findFirst()
        .stream()
        .flatMap(missed -> restore(missed, snapshot -> snapshot.in(State.DROPPING)));
  }

  /** Changes the record of a deleted snapshot, or makes a new one if that is gone. */
  private Stream<Change> restore(Origin snapshot, UnaryOperator<SnapshotRecord> change) {
    Optional<SnapshotRecord> known = snapshotTable.snapshot(snapshot);
    if (known.isPresent()) {
      return Stream.of(new Change.Put(change.apply(known.get())));
    }
    Ids.Taken id = context.ids().take(IdKind.GENERAL, 1);
    SnapshotRecord found =
        SnapshotRecord.found(
            new SnapshotId(id.first()),
            volumeTable.volume(snapshot.volume()).orElseThrow(),
            snapshot.epoch(),
            context.now());
    return Stream.concat(id.changes().stream(), Stream.of(new Change.Put(change.apply(found))));
  }

  /** No command removes a single chunk, so only the administrator can repair this. */
  private void logStrays(CopysetId copyset, List<ChunkAddress> chunks) {
    // During a recovery of the metadata, a segment may only be missing from the copy.
    if (clusterTable.isRecovering()) {
      return;
    }
    chunks.stream()
        .filter(chunk -> !volumeTable.maps(chunk))
        .collect(
            Collectors.groupingBy(
                ChunkAddress::volume,
                TreeMap::new,
                Collectors.mapping(
                    chunk -> chunk.index() / Geometry.CHUNKS_PER_SEGMENT,
                    Collectors.toCollection(TreeSet::new))))
        .forEach((id, segments) ->
            unpurged(id)
                .ifPresent(volume ->
                    LOG.warn(
                        MarkerFactory.getMarker(LogMarkers.ALWAYS),
                        "{} was recovered with discarded chunks of volume {} ({}): I/O can fail in"
                            + " its 1 GiB segments {}; copy the data to a new volume",
                        copyset,
                        volume.name(),
                        id,
                        segments)));
  }

  private Optional<VolumeRecord> unpurged(VolumeId id) {
    return volumeTable.volume(id).filter(volume -> !snapshotTable.isPurgeable(volume));
  }
}

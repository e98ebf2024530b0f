package io.kurve.mds.volume;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetGeneration;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ChunkserverCommands;
import io.kurve.core.metadata.ChunkserverCommands.Authority;
import io.kurve.core.metadata.ChunkserverCommands.Grant;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.Volume;
import io.kurve.core.security.WrappedKey;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.leadership.Timeouts;
import io.kurve.mds.state.Versioned;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.topology.LeaderCall;
import io.kurve.mds.topology.TopologyTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps copysets told who may use a volume there.
 *
 * <p>A grant is the volume's whole set of admitted attachments with the revision of the transaction
 * that made it so. For each volume and copyset this remembers the highest revision that the copyset
 * has committed, so that a grant is sent once for each change. A grant is only ever sent to a
 * copyset that a durable segment of the volume names: so those are all that must hear of a fence.
 *
 * <p>What a copyset has committed counts in its generation only: the next one begins with what a
 * single replica had, which may lack the last grants.
 */
public final class Grants {
  private final LeaderContext context;
  private final AttachmentTable attachmentTable;
  private final ClusterTable clusterTable;
  private final TopologyTable topologyTable;
  private final SnapshotTable snapshotTable;
  private final VolumeTable volumeTable;
  private final FailureDetector detector;
  private final ChunkserverCommands commands;
  private final CommittedGrants committed = new CommittedGrants();

  /** Later generations that know of all volumes. */
  private final Set<CopysetKey> informed = new TreeSet<>();

  /** The later generation that has been told the lineage of a clone's origin. */
  private final Map<Place, CopysetKey> toldOrigins = new TreeMap<>();

  private final Map<Place, LeaderCall> running = new TreeMap<>();
  private final Map<VolumeId, List<Waiter>> waiters = new TreeMap<>();

  /** A dead copyset serves nobody, so it counts as having every grant (rule 67). */
  private final Set<CopysetId> dead = new TreeSet<>();

  private final Set<VolumeId> foundShared = new TreeSet<>();

  public Grants(LeaderContext context, FailureDetector detector, ChunkserverCommands commands) {
    this.context = context;
    this.attachmentTable = context.table(AttachmentTable.class);
    this.clusterTable = context.table(ClusterTable.class);
    this.topologyTable = context.table(TopologyTable.class);
    this.snapshotTable = context.table(SnapshotTable.class);
    this.volumeTable = context.table(VolumeTable.class);
    this.detector = detector;
    this.commands = commands;
  }

  private record Place(VolumeId volume, CopysetId copyset) implements Comparable<Place> {
    @Override
    public int compareTo(Place other) {
      int byVolume = volume.compareTo(other.volume);
      return byVolume != 0 ? byVolume : copyset.compareTo(other.copyset);
    }
  }

  private record Told(CopysetKey copyset, long revision, Optional<WrappedKey> key) {}

  /**
   * @param pending those of the copysets that have yet to commit the revision
   */
  private record Waiter(
      List<CopysetId> copysets,
      long revision,
      Set<CopysetId> pending,
      CompletableFuture<Void> done) {}

  /** Volumes that are shared, as copysets say: of some there may be no record any more. */
  public void foundShared(Collection<VolumeId> volumes) {
    foundShared.addAll(volumes);
  }

  /**
   * As {@link #ensure}, but ends with UNAVAILABLE, naming a copyset, when it takes too long; at
   * once when there is no quorum: who waits takes the place of others, and of renewals.
   */
  public CompletionStage<Void> ensureSoon(VolumeId volume, Collection<CopysetId> copysets) {
    CompletionStage<Void> ensured = ensure(volume, copysets);
    return Timeouts.within(
        context.loop(),
        copysets.stream().allMatch(this::mayAnswer) ? context.timings().deadline() : Duration.ZERO,
        ensured,
        () -> {
          removeWaiter(volume, ensured);
          return new KurveException(
              ErrorCode.UNAVAILABLE,
              volume
                  + " waits for "
                  + holdUp(volume, copysets).orElse("its copysets")
                  + " to grant access",
              "this continues automatically when the copyset has a quorum; see `kurve cluster"
                  + " status`");
        });
  }

  /** As {@link #ensureSoon} for all copysets of the volume, whatever they have committed before. */
  CompletionStage<Void> resend(VolumeId volume) {
    committed.forget(volume);
    return ensureSoon(volume, volumeTable.everGranted(volume));
  }

  private boolean mayAnswer(CopysetId id) {
    CopysetRecord copyset = topologyTable.copysets().get(id);
    return copyset == null || detector.hasQuorumLately(copyset);
  }

  /** Ends when each of the copysets has committed who is admitted now, or a later set. */
  CompletionStage<Void> ensure(VolumeId volume, Collection<CopysetId> copysets) {
    long revision = attachmentTable.attachments(volume).revision();
    Waiter waiter =
        new Waiter(List.copyOf(copysets), revision, new HashSet<>(), new CompletableFuture<>());
    waiters.computeIfAbsent(volume, _ -> new ArrayList<>()).add(waiter);
    checkAll(volume, waiter);
    return waiter.done();
  }

  /** The copysets that have not committed it yet, with what became of the last attempt. */
  Optional<String> holdUp(VolumeId volume, Collection<CopysetId> copysets) {
    long revision = attachmentTable.attachments(volume).revision();
    return copysets.stream()
        .map(copyset -> new Place(volume, copyset))
        .filter(place -> !has(place, revision))
        .findFirst()
        .map(place -> {
          LeaderCall call = running.get(place);
          return place.copyset() + (call == null ? "" : " (" + call.lastFailure() + ")");
        });
  }

  /** The volume is gone: whatever was under way for it has no end any more. */
  void forget(VolumeId volume) {
    committed.forget(volume);
    waiters.remove(volume);
    toldOrigins.keySet().removeIf(place -> place.volume().equals(volume));
    running
        .entrySet()
        .removeIf(entry -> {
          boolean gone = entry.getKey().volume().equals(volume);
          if (gone) {
            entry.getValue().drop();
          }
          return gone;
        });
  }

  /**
   * Whether anybody may learn of this generation of the copyset. The replica that it began with may
   * have missed that somebody was fenced, who could write there; so it is told of all volumes
   * first. It is, as soon as this is asked; while the metadata store is recovered nobody knows what
   * to tell it.
   */
  boolean isInformed(CopysetKey copyset) {
    if (copyset.generation().equals(CopysetGeneration.FIRST) || informed.contains(copyset)) {
      return true;
    }
    if (clusterTable.isRecovering()) {
      return false;
    }
    List<Place> places =
        volumeTable.volumes().values().stream()
            .map(Versioned::record)
            // Nobody uses those. The ones that clones need are told by afterOrigins.
            .filter(volume -> volume.state() != Volume.State.DELETING)
            .map(volume -> new Place(volume.id(), copyset.id()))
            .filter(place -> revision(place) > 0)
            .filter(place -> volumeTable.mayHaveGrant(place.volume(), place.copyset()))
            .filter(place -> !has(place, revision(place)))
            .toList();
    places.forEach(place -> send(place, revision(place)));
    return places.isEmpty() && informed.add(copyset);
  }

  private long revision(Place place) {
    return attachmentTable.attachments(place.volume()).revision();
  }

  private boolean has(Place place, long revision) {
    CopysetRecord now = topologyTable.copysets().get(place.copyset());
    return now == null
        ? dead.contains(place.copyset())
        : committed.has(place.volume(), now.copyset(), revision);
  }

  private void send(Place place, long revision) {
    if (has(place, revision) || running.containsKey(place)) {
      return;
    }
    Told[] sent = new Told[1];
    LeaderCall call =
        LeaderCall.start(
            context,
            detector,
            place.copyset(),
            (target, authority, copyset) ->
                afterOrigins(
                    place.volume(),
                    target,
                    authority,
                    copyset,
                    () -> {
                      if (isRotationOvertakenByPurge(place.volume())) {
                        return CompletableFuture.failedStage(
                            new KurveException(
                                ErrorCode.UNAVAILABLE,
                                place.volume() + " is being purged",
                                "no action is needed"));
                      }
                      Grant grant = grant(place.volume(), copyset);
                      sent[0] = new Told(copyset, grant.revision(), grant.key());
                      return commands.grant(target, authority, copyset, grant);
                    }));
    running.put(place, call);
    context.background(
        call.done()
            .thenRun(() -> {
              running.remove(place);
              if (call.foundDead()) {
                dead.add(place.copyset());
              } else if (sent[0].key().equals(volumeTable.keyOf(place.volume()))) {
                // A rotation changes the grant without changing its revision.
                committed.put(place.volume(), sent[0].copyset(), sent[0].revision());
              }
              settle(place);
            }));
  }

  /**
   * A copyset may forget the tombstone of an old deletion at once, and a retried grant would then
   * bring the volume's key and lineage back. A recovery must still fence the volume.
   */
  private boolean isRotationOvertakenByPurge(VolumeId volume) {
    return volumeTable.keyRecord(volume).filter(VolumeKeyRecord::grantsOutdated).isPresent()
        && volumeTable.volume(volume).filter(snapshotTable::isPurgeable).isPresent()
        && !clusterTable.isRecovering();
  }

  /**
   * Sends a command that carries the volume's lineage, once the copyset is audited and knows the
   * volume's chain of origins. A last replica may have missed a link, even of a deleted volume, and
   * would read or flatten zeros in place of what lies behind that link.
   */
  public <T extends @Nullable Object> CompletionStage<T> afterOrigins(
      VolumeId volume,
      ReplicaId target,
      Authority authority,
      CopysetKey copyset,
      Supplier<CompletionStage<T>> send) {
    Optional<Place> untold =
        snapshotTable
            .asClone(volume)
            .filter(_ -> !copyset.generation().equals(CopysetGeneration.FIRST))
            .map(clone -> new Place(clone.origin().volume(), copyset.id()))
            .filter(origin -> !copyset.equals(toldOrigins.get(origin)))
            .filter(origin -> volumeTable.mayHaveGrant(origin.volume(), origin.copyset()));
    if (untold.isEmpty()) {
      return snapshotTable.ifAudited(copyset.id(), send);
    }
    Place origin = untold.get();
    return afterOrigins(
            origin.volume(),
            target,
            authority,
            copyset,
            () -> tellOrigin(origin.volume(), target, authority, copyset))
        .thenCompose(_ -> {
          toldOrigins.put(origin, copyset);
          return send.get();
        });
  }

  /** A copyset that refuses has purged the origin, or has a newer grant with its lineage. */
  private CompletionStage<Void> tellOrigin(
      VolumeId origin, ReplicaId target, Authority authority, CopysetKey copyset) {
    return context
        .soon(commands.grant(target, authority, copyset, grant(origin, copyset)))
        .exceptionallyCompose(failure ->
            LeaderContext.cause(failure) instanceof KurveException known
                    && known.code() == ErrorCode.REFUSED
                ? CompletableFuture.completedStage(null)
                : CompletableFuture.failedStage(failure));
  }

  private Grant grant(VolumeId volume, CopysetKey copyset) {
    Versioned<AttachmentsRecord> now = attachmentTable.attachments(volume);
    boolean shared =
        volumeTable
            .volume(volume)
            .map(VolumeRecord::shared)
            .orElseGet(() -> foundShared.contains(volume));
    return new Grant(
        volume,
        now.revision(),
        now.record().admitted(),
        shared,
        lineage(volume).map(lineage -> withoutDroppedOrigin(lineage, copyset)),
        volumeTable.keyOf(volume));
  }

  /**
   * A clone that is flattened again needs its deleted origin only in recovered copysets. Any other
   * copyset that has yet to hear of the clone would take the origin, and fail reads for lack of it.
   */
  private Lineage withoutDroppedOrigin(Lineage lineage, CopysetKey copyset) {
    boolean dropped =
        snapshotTable
            .asClone(lineage.volume())
            .filter(clone -> clone.phase() == CloneRecord.Phase.FLATTENING)
            .flatMap(clone -> snapshotTable.originOf(clone).damage())
            .isPresent();
    return dropped && copyset.generation().equals(CopysetGeneration.FIRST)
        ? new Lineage(lineage.volume(), lineage.epoch(), lineage.snapshots(), Optional.empty())
        : lineage;
  }

  private Optional<Lineage> lineage(VolumeId volume) {
    if (clusterTable.format() < ClusterFormat.WITH_SNAPSHOTS) {
      return Optional.empty();
    }
    // A recovery also fences volumes without a record. This lineage adds nothing to any other.
    Lineage unknown = new Lineage(volume, 1, List.of(), Optional.empty());
    return Optional.of(volumeTable.volume(volume).map(snapshotTable::lineage).orElse(unknown));
  }

  private void settle(Place place) {
    for (Waiter waiter : List.copyOf(waiters.getOrDefault(place.volume(), List.of()))) {
      if (!waiter.pending().contains(place.copyset())) {
        continue;
      }
      if (!has(place, waiter.revision())) {
        // The grant was made before the change that the waiter needs.
        send(place, waiter.revision());
      } else if (waiter.pending().remove(place.copyset()) && waiter.pending().isEmpty()) {
        checkAll(place.volume(), waiter);
      }
    }
  }

  /** Runs at the end too: a copyset that has answered may have a new generation by then. */
  private void checkAll(VolumeId volume, Waiter waiter) {
    List<Place> missing =
        waiter.copysets().stream()
            .map(copyset -> new Place(volume, copyset))
            .filter(place -> !has(place, waiter.revision()))
            .toList();
    missing.forEach(place -> waiter.pending().add(place.copyset()));
    missing.forEach(place -> send(place, waiter.revision()));
    if (missing.isEmpty()) {
      removeWaiter(volume, waiter.done());
      boolean _ = waiter.done().complete(null);
    }
  }

  private void removeWaiter(VolumeId volume, CompletionStage<Void> done) {
    waiters.computeIfPresent(
        volume,
        (_, ofVolume) -> {
          ofVolume.removeIf(waiter -> waiter.done().equals(done));
          return ofVolume.isEmpty() ? null : ofVolume;
        });
  }
}

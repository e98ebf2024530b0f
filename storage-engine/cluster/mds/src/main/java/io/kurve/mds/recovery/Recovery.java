package io.kurve.mds.recovery;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.log.Membership;
import io.kurve.core.metadata.ChunkserverCommands;
import io.kurve.core.metadata.ChunkserverReport.CopysetReport;
import io.kurve.core.metadata.ChunkserverReport.Seen;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.ClusterRecovery.Progress;
import io.kurve.core.metadata.Pool;
import io.kurve.core.time.EventLoop;
import io.kurve.core.unit.Count;
import io.kurve.mds.cluster.ClusterRecord;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.cluster.FormatRecord;
import io.kurve.mds.cluster.IdCounterRecord;
import io.kurve.mds.cluster.IdKind;
import io.kurve.mds.cluster.RecoveryRecord;
import io.kurve.mds.cluster.RevisionsRecord;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.record.StoredRecord;
import io.kurve.mds.repair.RepairTable;
import io.kurve.mds.repair.RetiredRecord;
import io.kurve.mds.state.Change;
import io.kurve.mds.state.Image;
import io.kurve.mds.state.Versioned;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.topology.MetastoreBehind;
import io.kurve.mds.topology.TopologyTable;
import io.kurve.mds.volume.AttachmentLeases;
import io.kurve.mds.volume.AttachmentTable;
import io.kurve.mds.volume.AttachmentsRecord;
import io.kurve.mds.volume.Grants;
import io.kurve.mds.volume.RetentionClockRecord;
import io.kurve.mds.volume.VolumeTable;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the metadata store up to date after it was restored from an older copy. The copysets know
 * what has happened since the copy was made, so the missing records are rebuilt from them. The MDS
 * serves no volume until the recovery is done.
 *
 * <pre>
 *   recover    one transaction raises the counters above all that the disks have seen, and records
 *              that a recovery is running; a new term begins, above all earlier terms
 *   give up    copysets that have lost every replica, if the user accepted that ({@link DeadCopysets})
 *   members    each copyset's record gets the members that its leader reports; the recovery goes on
 *              only when all copysets are known
 *   format     a copy from before an upgrade gets the format that the copysets already use
 *   pools      pools that the copy lacks get their records ({@link LostPools})
 *   fence      all holders of volumes are fenced: one that was given segments after the copy was made
 *              writes where the store has no record, and can't be told from the others
 *   compare    data that the copysets hold and the store lacks gets its records ({@link Comparison})
 *   done       volumes are served
 * </pre>
 *
 * <p>Each round repeats the steps that are not done, so a recovery survives a change of the MDS's
 * leader. A volume that the copy shows as deleted may have been restored since. The recycle bin
 * therefore destroys nothing until an administrator confirms it.
 */
public final class Recovery {
  private static final Logger LOG = LoggerFactory.getLogger(Recovery.class);
  private static final Duration ROUND_INTERVAL = Duration.ofMillis(500);

  /**
   * The margin above the highest reported ids. It exceeds the ids that only a lost disk can have
   * seen, because disks see ids as they are used.
   */
  private static final long ID_MARGIN = 1_000_000;

  /** Changes in one transaction, well below the limit of any metadata store. */
  static final int AT_ONCE = 50;

  private static final String WAIT =
      "wait: the recovery continues automatically; start the chunkservers that are down";

  /** Stored as the reason for a suspension and compared, so this text must never change. */
  static final String GIVEN_UP =
      "the disk was declared permanently lost when the metadata store was recovered";

  private final LeaderContext context;
  private final AttachmentTable attachmentTable;
  private final ClusterTable clusterTable;
  private final RepairTable repairTable;
  private final TopologyTable topologyTable;
  private final VolumeTable volumeTable;
  private final FailureDetector detector;
  private final MetastoreBehind behind;
  private final Grants grants;
  private final ChunkserverCommands commands;
  private final Runnable newTerm;
  private final DeadCopysets deadCopysets;
  private String waitsFor = "the chunkservers";
  private String remedy = WAIT;
  private boolean underWay;

  /**
   * Set if the survey does not fit in the heap. Another round would fail too, so none runs in this
   * term.
   */
  private @Nullable KurveException tooLarge;

  /**
   * @param newTerm gives up the leadership, so that the next term starts from the stored records
   */
  public Recovery(
      LeaderContext context,
      FailureDetector detector,
      MetastoreBehind behind,
      Grants grants,
      ChunkserverCommands commands,
      Runnable newTerm) {
    this.context = context;
    this.attachmentTable = context.table(AttachmentTable.class);
    this.clusterTable = context.table(ClusterTable.class);
    this.repairTable = context.table(RepairTable.class);
    this.topologyTable = context.table(TopologyTable.class);
    this.volumeTable = context.table(VolumeTable.class);
    this.detector = detector;
    this.behind = behind;
    this.grants = grants;
    this.commands = commands;
    this.newTerm = newTerm;
    this.deadCopysets = new DeadCopysets(context, detector);
  }

  /** Starts a round if a recovery is unfinished. Called each time the MDS has loaded its image. */
  public void resume() {
    if (!underWay && tooLarge == null && clusterTable.isRecovering()) {
      underWay = true;
      context.background(round().whenComplete((_, failure) -> scheduleNextRound(failure)));
    }
  }

  private void scheduleNextRound(@Nullable Throwable failure) {
    if (failure != null && LeaderContext.cause(failure) instanceof KurveException known) {
      waitsFor = tooLarge == null ? known.text() : "a larger heap: " + known.text();
      remedy = withoutQuorum().isEmpty() ? WAIT : DeadCopysets.REMEDY;
    }
    EventLoop.Timer _ =
        context
            .loop()
            .schedule(
                ROUND_INTERVAL,
                () -> {
                  underWay = false;
                  if (!context.gate().ended()) {
                    resume();
                  }
                });
  }

  /** What the recovery is waiting for; empty if no recovery is running. */
  public Optional<String> waitsFor() {
    return clusterTable.isRecovering() ? Optional.of(waitsFor) : Optional.empty();
  }

  /** What the user can do about {@link #waitsFor}. */
  public String remedy() {
    return remedy;
  }

  private List<CopysetRecord> withoutQuorum() {
    return topologyTable.copysets().values().stream()
        .filter(copyset -> !detector.hasQuorumLately(copyset))
        .toList();
  }

  private KurveException noLeader(CopysetId id) {
    List<ChunkserverRecord> down =
        withoutQuorum().stream()
            .flatMap(copyset -> topologyTable.voters(copyset).stream())
            .filter(disk -> !detector.beats(disk.replica()))
            .distinct()
            .toList();
    return new KurveException(
        ErrorCode.UNAVAILABLE,
        "a leader of " + id + (down.isEmpty() ? "" : "; down: " + names(down)),
        "");
  }

  // ---- starting a recovery

  /** See {@link io.kurve.core.metadata.ClusterRecovery}. */
  public CompletionStage<Progress> recover(Set<ChunkserverId> lost, boolean acceptLoss) {
    return context
        .gate()
        .write(() -> decide(lost, acceptLoss))
        .thenApply(raised -> {
          if (raised) {
            newTerm.run();
          }
          return new Progress(
              waitsFor(), clusterTable.recovery().map(RecoveryRecord::findings).orElse(List.of()));
        });
  }

  private Decision<Boolean> decide(Set<ChunkserverId> lost, boolean acceptLoss) {
    if (tooLarge != null) {
      throw tooLarge;
    }
    if (behind.found().isEmpty()) {
      if (!clusterTable.isRecovering() && !detector.heardOfAll()) {
        throw notHeardYet();
      }
      return Decision.reply(false);
    }
    List<ChunkserverRecord> unheard =
        disks().filter(disk -> !behind.heardOf(disk.id()) && !detector.isForgotten(disk)).toList();
    // The first heartbeat already shows that the store is old. Wait for the other disks, so that
    // none is declared lost only because it reports later.
    if (unheard.stream().anyMatch(disk -> !detector.isOffline(disk.id()))) {
      throw notHeardYet();
    }
    List<ChunkserverRecord> silent =
        unheard.stream().filter(disk -> !lost.contains(disk.id())).toList();
    if (!silent.isEmpty()) {
      throw new KurveException(
          ErrorCode.REFUSED,
          names(silent)
              + " has not reported to this MDS and may have newer state than all other disks",
          "start its chunkserver, or declare the disk permanently lost with --lost");
    }
    List<ChunkserverRecord> declaredLost =
        disks().filter(disk -> lost.contains(disk.id())).toList();
    List<ChunkserverRecord> alive =
        declaredLost.stream().filter(d -> behind.heardOf(d.id())).toList();
    if (!alive.isEmpty()) {
      throw new KurveException(
          ErrorCode.REFUSED,
          names(alive) + " is not lost: it has reported to this MDS",
          "omit that disk from --lost");
    }
    if (behind.diskHasNewerCopy() && !acceptLoss) {
      throw new KurveException(
          ErrorCode.REFUSED,
          "a disk has a newer copy of the metadata, which this recovery would overwrite",
          "recover from the disks (docs/operate/recover-from-disks.md), or continue with `kurve recover --accept-loss`, which loses the newer names and settings");
    }
    return new Decision<>(
        raise(
                behind.highest(),
                context.image(),
                context.now(),
                declaredLost.stream().map(disk -> disk.suspendedFor(GIVEN_UP)).toList(),
                List.of())
            .stream()
            .<Change>map(Change.Put::new)
            .toList(),
        () -> true);
  }

  static KurveException notHeardYet() {
    return new KurveException(
        ErrorCode.UNAVAILABLE,
        "not all chunkservers have reported to this MDS yet",
        "try again in a few seconds");
  }

  private Stream<ChunkserverRecord> disks() {
    return topologyTable.chunkservers().values().stream()
        .filter(disk -> disk.suspended().isEmpty());
  }

  static String names(List<ChunkserverRecord> disks) {
    return disks.stream()
        .map(disk -> disk.diskName() + " (" + disk.id() + ")")
        .collect(Collectors.joining(", "));
  }

  /**
   * The records that begin a recovery.
   *
   * @param lost the suspended records of the disks that are declared lost
   * @param options the MDS's options that permitted a loss in this recovery
   */
  static List<StoredRecord> raise(
      Seen seen, Image image, Instant now, List<ChunkserverRecord> lost, List<String> options) {
    RetentionClockRecord clock = image.table(VolumeTable.class).retentionClock();
    List<String> findings =
        Stream.concat(
                image.table(ClusterTable.class).recovery().stream()
                    .flatMap(earlier -> earlier.lastingFindings().stream()),
                options.stream().map(RecoveryRecord::spentOptionFinding))
            .distinct()
            .toList();
    long reached = Math.max(seen.term().value(), seen.metastoreRevision());
    long ids = seen.highestId() + ID_MARGIN;
    LOG.warn("recovering the metadata store: raising all counters above {}", seen);
    List<StoredRecord> records = new ArrayList<>();
    records.add(RevisionsRecord.above(reached));
    records.add(new IdCounterRecord(IdKind.GENERAL, ids));
    records.add(
        new IdCounterRecord(IdKind.ATTACHMENT, seen.highestAttachment().value() + ID_MARGIN));
    records.add(new RecoveryRecord(ids, now, false, findings));
    records.add(clock.heldAfterRecovery());
    records.addAll(lost);
    return records;
  }

  // ---- the rounds

  private CompletionStage<Void> round() {
    return context
        .gate()
        .write(this::decideCopysets)
        .thenCompose(left -> {
          if (left) {
            return done();
          }
          requireAllCopysets();
          requireOnePoolPerCopyset();
          return survey()
              .thenCompose(this::restoreFormat)
              .thenCompose(this::restorePools)
              .thenCompose(this::fenceOrCompare);
        });
  }

  /** Gives up dead copysets, or else corrects members. The result is true if changes may remain. */
  private Decision<Boolean> decideCopysets() {
    List<Change> dead = deadCopysets.giveUp(deadCopysets.accepted());
    return dead.isEmpty() ? firstBatch(members()) : new Decision<>(dead, () -> true);
  }

  /**
   * Throws until all copysets are known. Some may have been created after the copy was made, even
   * on disks that the copy does not list. Without their records, their data would not be found, and
   * their pool would be bootstrapped twice.
   */
  private void requireAllCopysets() {
    Set<CopysetId> known = new TreeSet<>(topologyTable.copysets().keySet());
    known.addAll(removedCopysets());
    ClusterRecord cluster = clusterTable.cluster().orElseThrow();
    boolean lacksCopysets = known.size() < cluster.copysets();
    List<ChunkserverRecord> silent =
        disks()
            .filter(disk ->
                detector.report(disk.id()).isEmpty()
                    && (lacksCopysets || detector.isStarting(disk.id())))
            .toList();
    Optional<CopysetId> unknown =
        disks()
            .flatMap(disk -> detector.report(disk.id()).stream())
            .flatMap(report -> report.copysets().stream())
            .map(report -> report.copyset().id())
            .filter(held -> !known.contains(held))
            .findFirst();
    Optional<ReplicaId> unregistered = detector.stranger();
    int missing = cluster.chunkservers() - topologyTable.chunkservers().size();
    if (unknown.isPresent()) {
      throw new KurveException(ErrorCode.UNAVAILABLE, "a leader of " + unknown.get(), "");
    } else if (!silent.isEmpty()) {
      throw new KurveException(ErrorCode.UNAVAILABLE, names(silent), "");
    } else if (lacksCopysets && missing > 0) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE,
          Count.of(missing, "disk that is", "disks that are") + " not in the metadata store",
          "");
    } else if (unregistered.isPresent()) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE, "the registration of " + unregistered.get().chunkserver(), "");
    } else if (!detector.hasListenedLongEnough()) {
      throw new KurveException(ErrorCode.UNAVAILABLE, "the chunkservers", "");
    }
  }

  /**
   * Throws while the disks of one copyset name different pools. A disk may change its pool only
   * while it holds no replica (rule 54), so the mistake could not be corrected after the recovery.
   */
  private void requireOnePoolPerCopyset() {
    LostPools.disagreement(topologyTable, disk -> detector.report(disk.id()).isPresent())
        .ifPresent(disks -> {
          throw new KurveException(
              ErrorCode.UNAVAILABLE,
              "a restart with the correct --pool, because these disks share a copyset: " + disks,
              "");
        });
  }

  /** Dead copysets and those of removed pools, which leave tombstones without a record. */
  private Set<CopysetId> removedCopysets() {
    return repairTable.retired().stream()
        .map(old -> old.record().copyset().id())
        .filter(id -> !topologyTable.copysets().containsKey(id))
        .collect(Collectors.toSet());
  }

  /** Takes as many changes as fit in one transaction. The result is true if more remain. */
  private static Decision<Boolean> firstBatch(List<Change> changes) {
    return new Decision<>(changes.stream().limit(AT_ONCE).toList(), () -> changes.size() > AT_ONCE);
  }

  private List<Change> members() {
    Map<CopysetId, CopysetReport> leaders = new TreeMap<>();
    disks()
        .flatMap(disk -> detector.report(disk.id()).stream())
        .flatMap(report -> report.copysets().stream())
        .filter(CopysetReport::leading)
        .forEach(report -> leaders.merge(report.copyset().id(), report, Recovery::later));
    List<Change> changes = new ArrayList<>();
    leaders.keySet().removeAll(removedCopysets());
    leaders.values().forEach(report -> members(report).ifPresent(changes::add));
    repairTable.moves().values().forEach(move -> changes.add(new Change.Remove(move)));
    repairTable.retired().stream()
        .map(Versioned::record)
        .filter(old -> !isGivenUp(old))
        .forEach(old -> changes.add(new Change.Remove(old)));
    return changes;
  }

  /**
   * Whether the replica's copyset is gone or has a later generation. Such a tombstone is valid
   * however old the copy is.
   */
  private boolean isGivenUp(RetiredRecord replica) {
    CopysetRecord now = topologyTable.copysets().get(replica.copyset().id());
    return now == null || now.copyset().compareTo(replica.copyset()) > 0;
  }

  private static CopysetReport later(CopysetReport a, CopysetReport b) {
    int byGeneration = a.copyset().generation().compareTo(b.copyset().generation());
    return (byGeneration == 0 ? Long.compare(a.term(), b.term()) : byGeneration) >= 0 ? a : b;
  }

  private Optional<Change> members(CopysetReport report) {
    Membership members = Membership.ofVoters(report.membership().voters());
    CopysetRecord known = topologyTable.copysets().get(report.copyset().id());
    if (known != null && known.copyset().compareTo(report.copyset()) > 0) {
      // The copyset has a later generation than this leader, which may be dead by now.
      return Optional.empty();
    }
    long epoch = known == null ? 0 : known.epoch();
    // Epoch 0 must be raised even if nothing else differs. Otherwise the MDS could bootstrap a
    // second Raft group beside the existing one.
    if (known != null
        && epoch > 0
        && known.copyset().equals(report.copyset())
        && known.membership().equals(members)) {
      return Optional.empty();
    }
    ChunkserverId first = members.voters().getFirst().chunkserver();
    return Optional.of(
        new Change.Put(
            new CopysetRecord(
                report.copyset(),
                members,
                known == null ? first : known.preferredLeader(),
                epoch + 1)));
  }

  /** Asks the leader of each copyset, one at a time, what the copyset holds. */
  private CompletionStage<Survey> survey() {
    return survey(
        new ArrayDeque<>(topologyTable.copysets().values()),
        new Survey(volumeTable, Runtime.getRuntime().maxMemory()));
  }

  private CompletionStage<Survey> survey(Deque<CopysetRecord> left, Survey found) {
    if (left.isEmpty()) {
      return CompletableFuture.completedStage(found);
    }
    CopysetRecord next = left.remove();
    CopysetId id = next.copyset().id();
    return detector
        .leader(next)
        .map(leader -> context.soon(commands.contents(leader, next.copyset())))
        .orElseGet(() -> CompletableFuture.failedStage(noLeader(id)))
        .thenCompose(contents -> {
          try {
            found.add(id, contents);
          } catch (KurveException refusal) {
            tooLarge = refusal;
            throw refusal;
          }
          return survey(left, found);
        });
  }

  private CompletionStage<Survey> restorePools(Survey survey) {
    int replicas = clusterTable.cluster().orElseThrow().replicas();
    return context
        .gate()
        .write(() -> new Decision<>(LostPools.records(topologyTable, replicas), () -> survey));
  }

  /** Older chunkservers report no format, but lineages and further pools prove format 2. */
  private CompletionStage<Survey> restoreFormat(Survey survey) {
    boolean upgraded =
        disks().anyMatch(disk -> !disk.pool().equals(Pool.DEFAULT))
            || !survey.volumes(held -> !held.lineages.isEmpty()).isEmpty();
    int format =
        Math.max(survey.format(), upgraded ? ClusterFormat.WITH_SNAPSHOTS : ClusterFormat.FIRST);
    return context
        .gate()
        .write(() ->
            clusterTable.format() < format
                ? new Decision<>(List.of(new Change.Put(new FormatRecord(format))), () -> survey)
                : Decision.reply(survey));
  }

  private CompletionStage<Void> fenceOrCompare(Survey survey) {
    grants.foundShared(survey.volumes(held -> held.shared));
    List<VolumeId> admitted = survey.volumes(Survey.Held::admitsAnybody);
    return detach(Set.copyOf(admitted))
        .thenCompose(_ ->
            admitted.isEmpty()
                ? outlastLocalReads().thenCompose(_ -> unmapAndCompare(survey))
                : fence(survey, admitted));
  }

  /**
   * Waits until former holders have stopped reading from followers. A holder may do so for a moment
   * after leaders refuse it, and a fence must outlast those reads (rule D29).
   */
  private CompletionStage<Void> outlastLocalReads() {
    return clusterTable.format() < ClusterFormat.WITH_LOCAL_READS
        ? done()
        : context.after(AttachmentLeases.LOCAL_READ_LEASE);
  }

  private CompletionStage<Void> detach(Set<VolumeId> admitted) {
    return context
        .gate()
        .write(() -> firstBatch(detachments(admitted)))
        .thenCompose(left -> left ? detach(admitted) : done());
  }

  private List<Change> detachments(Collection<VolumeId> admitted) {
    Set<VolumeId> volumes = new TreeSet<>(volumeTable.volumes().keySet());
    volumes.addAll(admitted);
    // Clear the publications: the orchestrator may have moved a volume since the copy, and would
    // never withdraw the old one. Also clear the mark of an unfinished mkfs, because that file
    // system may have been used since.
    Stream<Change> unpublished =
        attachmentTable.provisions().values().stream()
            .filter(known -> !known.publications().isEmpty() || known.fileSystemBegun())
            .map(known -> new Change.Put(known.published(List.of()).withFileSystemBegun(false)));
    Stream<Change> detached =
        volumes.stream()
            .filter(volume -> {
              Versioned<AttachmentsRecord> known = attachmentTable.attachments(volume);
              return !known.record().entries().isEmpty()
                  || (known.revision() == 0 && admitted.contains(volume));
            })
            .map(volume -> new Change.Put(new AttachmentsRecord(volume, List.of())));
    return Stream.concat(unpublished, detached).toList();
  }

  /** Fences one volume at a time, because each can be admitted in thousands of copysets. */
  private CompletionStage<Void> fence(Survey survey, List<VolumeId> admitted) {
    CompletionStage<Void> fenced = done();
    for (VolumeId volume : admitted) {
      fenced =
          fenced.thenComposeAsync(
              _ -> grants.ensureSoon(volume, survey.of(volume).admitting()), context.loop());
    }
    return fenced;
  }

  private CompletionStage<Void> unmapAndCompare(Survey survey) {
    if (clusterTable.format() < ClusterFormat.WITH_SNAPSHOTS) {
      return compare(survey);
    }
    return context
        .gate()
        .write(() -> firstBatch(RemappedSegments.unmapping(volumeTable, survey)))
        .thenCompose(left -> left ? unmapAndCompare(survey) : compare(survey));
  }

  private CompletionStage<Void> compare(Survey survey) {
    return new Completion(context, survey).run().thenRun(newTerm);
  }

  private static CompletionStage<Void> done() {
    return CompletableFuture.completedStage(null);
  }
}

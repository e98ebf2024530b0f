package io.kurve.mds.health;

import io.kurve.core.failure.ExceptionNames;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.metadata.ClusterInspection;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.CopysetPlacement;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.SpaceUsage;
import io.kurve.core.unit.Geometry;
import io.kurve.core.unit.Moment;
import io.kurve.mds.backup.DiskCopyWriter;
import io.kurve.mds.cluster.ClusterRecord;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.filesystem.FileSystemFaults;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.recovery.Recovery;
import io.kurve.mds.repair.Moves;
import io.kurve.mds.repair.StopPermits;
import io.kurve.mds.scrub.ErasePermits;
import io.kurve.mds.scrub.ScrubService;
import io.kurve.mds.space.UsageSurvey;
import io.kurve.mds.space.WaitingWrites;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.topology.MetastoreBehind;
import io.kurve.mds.topology.Names;
import io.kurve.mds.topology.PoolGrowth;
import io.kurve.mds.topology.TopologyTable;
import io.kurve.mds.volume.AttachmentLeases;
import io.kurve.mds.volume.Fencing;
import io.kurve.mds.volume.MasterKeyWatch;
import io.kurve.mds.volume.PoolSpaces;
import io.kurve.mds.volume.Purge;
import io.kurve.mds.volume.RecycleBin;
import io.kurve.mds.volume.VolumeSpace;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Answers about the cluster, from the image and what was heard. */
public final class Inspection implements ClusterInspection {
  private static final SpaceUsage.Report UNSURVEYED = new SpaceUsage.Report(Map.of(), Map.of());

  /** Scrapes, the operator and dashboards all poll the status, and a survey asks every copyset. */
  private static final Duration MAX_SURVEY_AGE = Duration.ofSeconds(30);

  private final LeaderContext context;
  private final ClusterTable clusterTable;
  private final TopologyTable topologyTable;
  private final HostAndPort address;
  private final FailureDetector detector;
  private final MetastoreBehind behind;
  private final PoolGrowth growth;
  private final PoolSpaces spaces;
  private final Work work;
  private final UsageSurvey survey;
  private SpaceUsage.Report surveyed = UNSURVEYED;
  private long surveyedUntilNanos;

  public Inspection(
      LeaderContext context,
      HostAndPort address,
      FailureDetector detector,
      MetastoreBehind behind,
      PoolGrowth growth,
      PoolSpaces spaces,
      Work work) {
    this.context = context;
    this.clusterTable = context.table(ClusterTable.class);
    this.topologyTable = context.table(TopologyTable.class);
    this.address = address;
    this.detector = detector;
    this.behind = behind;
    this.growth = growth;
    this.spaces = spaces;
    this.work = work;
    this.survey = new UsageSurvey(context, detector);
    this.surveyedUntilNanos = context.loop().nanoTime();
  }

  /** What goes on by itself. */
  public record Work(
      Moves moves,
      StopPermits permits,
      AttachmentLeases leases,
      Fencing fencing,
      Purge purge,
      RecycleBin bin,
      Recovery recovery,
      ScrubService scrub,
      ErasePermits erasePermits,
      MasterKeyWatch masterKeys,
      DiskCopyWriter copies,
      FileSystemFaults fileSystems) {}

  @Override
  public CompletionStage<ClusterStatus> status() {
    if (context.loop().nanoTime() - surveyedUntilNanos < 0) {
      return context.gate().read(() -> statusNow(surveyed));
    }
    surveyed = UNSURVEYED;
    return context.gate().read(() -> statusNow(UNSURVEYED)).thenCompose(this::withSnapshotSizes);
  }

  /** Only the copysets know the sizes of snapshots, and are asked only while writes wait. */
  private CompletionStage<ClusterStatus> withSnapshotSizes(ClusterStatus status) {
    if (status.reasons().stream()
        .map(Reason::code)
        .noneMatch(ReasonCode.WRITES_WAIT_FOR_SPACE.name()::equals)) {
      return CompletableFuture.completedStage(status);
    }
    return survey
        .usage()
        .thenCompose(usage -> {
          surveyed = usage;
          surveyedUntilNanos = context.loop().nanoTime() + MAX_SURVEY_AGE.toNanos();
          return context.gate().read(() -> statusNow(usage));
        });
  }

  @Override
  public CompletionStage<List<DiskInfo>> disks() {
    return context.gate().read(this::disksNow);
  }

  @Override
  public CompletionStage<List<CopysetPlacement>> copysets() {
    return context
        .gate()
        .read(() -> topologyTable.copysets().values().stream().map(detector::placement).toList());
  }

  @Override
  public CompletionStage<Leader> leader() {
    return CompletableFuture.completedFuture(new Leader(address, context.term()));
  }

  @Override
  public CompletionStage<Activity> activity() {
    return context
        .gate()
        .read(() -> new Activity(work.leases().loads(), work.moves().rebuild(), reservedBytes()));
  }

  private Map<String, Long> reservedBytes() {
    return spaces.all().stream()
        .map(VolumeSpace::pool)
        .collect(
            Collectors.toMap(
                pool -> pool.layout().name(), pool -> pool.stored() * Geometry.CHUNK_BYTES));
  }

  private ClusterStatus statusNow(SpaceUsage.Report usage) {
    ClusterId cluster = clusterTable.cluster().map(ClusterRecord::cluster).orElseThrow();
    List<VolumeSpace> pools = spaces.all();
    List<Reason> reasons =
        behind
            .found()
            .map(Inspection::behindReason)
            .or(() ->
                work.recovery()
                    .waitsFor()
                    .map(waitsFor -> recoveringReason(waitsFor, work.recovery().remedy())))
            .orElseGet(() ->
                new Diagnosis(context.image(), detector, growth, work.moves(), work.permits())
                        .find(
                            pools.stream()
                                .map(pool ->
                                    new PoolDiagnosis(topologyTable, detector, growth, pool))
                                .toList(),
                            work.leases().silentHosts(),
                            work.fencing().holdUps(),
                            work.purge().holdUps(),
                            work.bin().held(),
                            work.fileSystems().find(),
                            Stream.of(
                                    damage().stream(),
                                    waitingWrites(pools, usage),
                                    unavailableKeys(),
                                    expiringTokens(),
                                    missingCopies())
                                .flatMap(some -> some)
                                .toList(),
                            context.ports().store().warnings())
                        .stream()
                        .sorted(Comparator.comparing(Inspection::health).reversed())
                        .toList());
    Health health = reasons.stream().findFirst().map(Inspection::health).orElse(Health.OK);

    return new ClusterStatus(
        cluster,
        health,
        reasons.stream().map(Inspection::inPlainWords).toList(),
        pools.stream().mapToLong(VolumeSpace::capacityBytes).sum(),
        pools.stream().mapToLong(pool -> detector.usedBytes(pool.pool().layout())).sum(),
        work.copies().status());
  }

  private static Reason inPlainWords(Reason reason) {
    return new Reason(
        reason.code(), reason.object(), ExceptionNames.toWords(reason.text()), reason.cure());
  }

  private Stream<Reason> waitingWrites(List<VolumeSpace> pools, SpaceUsage.Report usage) {
    WaitingWrites writes =
        new WaitingWrites(context.image(), detector.slotUse(), spaces.awaitingSegments());
    return pools.stream()
        .flatMap(pool -> writes.find(pool, usage).stream())
        .map(shortage ->
            new Reason(
                ReasonCode.WRITES_WAIT_FOR_SPACE.name(),
                Names.ofPools(List.of(shortage.pool())),
                shortage.text(),
                shortage.remedy()));
  }

  private Stream<Reason> unavailableKeys() {
    return work.masterKeys().problems().entrySet().stream()
        .map(problem ->
            new Reason(
                ReasonCode.KEY_UNAVAILABLE.name(),
                "master key " + problem.getKey(),
                problem.getValue().text(),
                problem.getValue().cure()));
  }

  private Stream<Reason> expiringTokens() {
    return context.ports().masterKeys().expiringTokens().stream()
        .map(expiry ->
            new Reason(
                ReasonCode.VAULT_TOKEN_EXPIRING.name(),
                "master key " + expiry.name(),
                "the Vault token of master key %s can't be renewed beyond %s, and no volume with this key can be attached after that"
                    .formatted(expiry.name(), Moment.toHuman(expiry.time())),
                "replace the token with a periodic one, from `vault token create -orphan -period=768h -policy=POLICY`"));
  }

  private Stream<Reason> missingCopies() {
    return work.copies().problem().stream()
        .map(problem ->
            new Reason(
                ReasonCode.NO_METADATA_COPY.name(),
                "metadata store",
                "a disk lacks a current copy of the metadata: " + problem.text(),
                problem.cure() + "; until then, back up with `kurve metadata export`"));
  }

  private List<Reason> damage() {
    return Stream.concat(
            work.erasePermits().waiting().stream(), work.scrub().status().problems().stream())
        .toList();
  }

  private static Health health(Reason reason) {
    return ReasonCode.valueOf(reason.code()).health();
  }

  private static List<Reason> behindReason(KurveException why) {
    return List.of(
        new Reason(ReasonCode.METASTORE_BEHIND.name(), "metadata store", why.text(), why.cure()));
  }

  private static List<Reason> recoveringReason(String waitsFor, String remedy) {
    return List.of(
        new Reason(
            ReasonCode.METASTORE_RECOVERING.name(),
            "metadata store",
            "the metadata store is being rebuilt from the copysets; the recovery is waiting for "
                + waitsFor,
            remedy));
  }

  private List<DiskInfo> disksNow() {
    return topologyTable.chunkservers().values().stream()
        .filter(disk -> !detector.isForgotten(disk))
        .map(this::disk)
        .toList();
  }

  private DiskInfo disk(ChunkserverRecord record) {
    return new DiskInfo(
        record.replica(),
        record.failureDomain(),
        record.diskName(),
        detector.state(record),
        record.addresses(),
        (long) record.slots() * Geometry.CHUNK_BYTES,
        (long) detector.slotsInUse(record) * Geometry.CHUNK_BYTES,
        copysetsOf(record.replica()),
        leadersOf(record),
        detector.lastHeard(record),
        topologyTable.drains().containsKey(record.id()),
        record.labels(),
        // During a recovery, the pool of a disk with replicas may have no record yet.
        !topologyTable.hasPool(record.pool())
            && topologyTable.copysetsOf(record.replica()).isEmpty());
  }

  private int copysetsOf(ReplicaId replica) {
    return (int)
        topologyTable.copysetsOf(replica).stream()
            .filter(copyset -> copyset.membership().voters().contains(replica))
            .count();
  }

  private int leadersOf(ChunkserverRecord record) {
    return (int)
        topologyTable.copysetsOf(record.replica()).stream()
            .filter(
                copyset -> detector.leader(copyset).filter(record.replica()::equals).isPresent())
            .count();
  }
}

package io.kurve.mds;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.MdsTerm;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.metadata.ChunkserverRegistry.Addresses;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metastore.MetaStore;
import io.kurve.core.security.NodeRequest;
import io.kurve.core.time.EventLoop;
import io.kurve.mds.backup.DiskCopyWriter;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.cluster.Ids;
import io.kurve.mds.cluster.RevisionsRecord;
import io.kurve.mds.filesystem.Assignments;
import io.kurve.mds.filesystem.FileSystemFaults;
import io.kurve.mds.filesystem.FileSystemRecord;
import io.kurve.mds.filesystem.FileSystemService;
import io.kurve.mds.filesystem.FileSystemSnapshotRecord;
import io.kurve.mds.filesystem.FileSystemTable;
import io.kurve.mds.filesystem.FileSystemViews;
import io.kurve.mds.filesystem.HostReports;
import io.kurve.mds.filesystem.MetaserverService;
import io.kurve.mds.filesystem.SnapshotSweep;
import io.kurve.mds.health.Inspection;
import io.kurve.mds.keys.DataKeys;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.leadership.MdsPorts;
import io.kurve.mds.leadership.Timings;
import io.kurve.mds.leadership.TurnLimit;
import io.kurve.mds.leadership.WriteGate;
import io.kurve.mds.metrics.Census;
import io.kurve.mds.pool.PoolService;
import io.kurve.mds.recovery.LostMajorities;
import io.kurve.mds.recovery.Recovery;
import io.kurve.mds.recovery.RecoveryService;
import io.kurve.mds.repair.LeaderTransfers;
import io.kurve.mds.repair.MaintenanceService;
import io.kurve.mds.repair.Moves;
import io.kurve.mds.repair.RebuildLimitsService;
import io.kurve.mds.repair.RepairPolicy;
import io.kurve.mds.repair.RepairTable;
import io.kurve.mds.repair.StopPermits;
import io.kurve.mds.scrub.ErasePermits;
import io.kurve.mds.scrub.ScrubService;
import io.kurve.mds.snapshot.SnapshotService;
import io.kurve.mds.space.EmptySegments;
import io.kurve.mds.space.SpareSlots;
import io.kurve.mds.space.UsageSurvey;
import io.kurve.mds.state.Image;
import io.kurve.mds.topology.Drains;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.topology.FormatService;
import io.kurve.mds.topology.Heartbeats;
import io.kurve.mds.topology.MetastoreBehind;
import io.kurve.mds.topology.PoolGrowth;
import io.kurve.mds.topology.Registry;
import io.kurve.mds.topology.TopologyTable;
import io.kurve.mds.volume.AttachmentLeases;
import io.kurve.mds.volume.AttachmentTakeover;
import io.kurve.mds.volume.Attachments;
import io.kurve.mds.volume.BackingVolumes;
import io.kurve.mds.volume.ClaimRounds;
import io.kurve.mds.volume.Fencing;
import io.kurve.mds.volume.Grants;
import io.kurve.mds.volume.KeyRotation;
import io.kurve.mds.volume.MasterKeyWatch;
import io.kurve.mds.volume.PoolSpaces;
import io.kurve.mds.volume.Publications;
import io.kurve.mds.volume.PublishedVolumes;
import io.kurve.mds.volume.Purge;
import io.kurve.mds.volume.RecycleBin;
import io.kurve.mds.volume.RestoreExpiry;
import io.kurve.mds.volume.SnapshotRecord;
import io.kurve.mds.volume.SyncRounds;
import io.kurve.mds.volume.VolumeKeyRecord;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.mds.volume.VolumeTable;
import io.kurve.mds.volume.Volumes;
import io.kurve.protocol.control.MdsServices;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One term of leadership: all state and services of it, made at election and dropped at its end.
 */
final class LeaderServices {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderServices.class);
  private static final Duration LOOK_FOR_OLDER_COPY = Duration.ofMillis(100);

  /** Meanwhile whoever asks hears why nothing is served. */
  private static final Duration STEP_ASIDE = Duration.ofSeconds(10);

  private final LeaderContext context;
  private final FailureDetector detector;
  private final MetastoreBehind behind;
  private final AttachmentLeases leases;
  private final Fencing fencing;
  private final Purge purge;
  private final RecycleBin bin;
  private final PoolGrowth growth;
  private final Moves moves;
  private final Recovery recovery;
  private final LostMajorities lostMajorities;
  private final StopPermits permits;
  private final Assignments assignments;
  private final SnapshotService snapshots;
  private final SnapshotSweep fileSystemSweep;
  private final RestoreExpiry restoreExpiry;
  private final EmptySegments emptySegments;
  private final ScrubService scrub;
  private final MasterKeyWatch masterKeys;
  private final DiskCopyWriter copies;
  private final MdsServices services;
  private final Census census;
  private boolean loaded;
  private boolean lookingForOlderCopy;
  private @Nullable KurveException ended;

  LeaderServices(
      MdsPorts ports,
      Timings timings,
      RepairPolicy repair,
      HostAndPort address,
      MetaStore.Leadership leadership,
      RevisionsRecord revisions,
      Listener listener) {
    Image image = Tables.newImage();
    WriteGate gate =
        new WriteGate(
            ports.loop(),
            ports.store(),
            leadership,
            revisions,
            image,
            timings.deadline(),
            new GateListener(listener));
    this.context =
        new LeaderContext(
            new MdsTerm(revisions.base() + leadership.term()),
            ports,
            gate,
            image,
            new Ids(image.table(ClusterTable.class)),
            timings,
            new TurnLimit(ports.loop()));
    this.detector = new FailureDetector(context);
    this.behind = new MetastoreBehind(context);
    this.leases = new AttachmentLeases(context);
    Grants grants = new Grants(context, detector, ports.commands());
    this.fencing = new Fencing(context, grants, leases);
    this.purge = new Purge(context, detector, ports.commands(), grants);
    this.bin =
        new RecycleBin(
            context, purge, this::isNewestForMost, image.table(FileSystemTable.class)::binned);
    this.growth = new PoolGrowth(context, detector, this::isNewest);
    PoolSpaces spaces =
        new PoolSpaces(
            ports.loop()::nanoTime,
            image,
            detector,
            repair.grace(),
            image.table(RepairTable.class)::leaving);
    Drains drains = new Drains(context);
    DataKeys dataKeys =
        new DataKeys(
            context,
            () -> image.table(VolumeTable.class).keys().stream().map(VolumeKeyRecord::wrapped));
    this.masterKeys =
        new MasterKeyWatch(
            context,
            dataKeys,
            new KeyRotation(
                context, dataKeys, grants, () -> isNewestForMost() && recovering().isEmpty()));
    Volumes volumes =
        new Volumes(
            context, leases, fencing, purge, bin, behind, drains, spaces, dataKeys, masterKeys);
    SpareSlots spareSlots = new SpareSlots(context, detector);
    Heartbeats heartbeats =
        new Heartbeats(
            context,
            detector,
            behind,
            new LeaderTransfers(context)::of,
            spareSlots::of,
            spareSlots::metadataReserve,
            image.table(RepairTable.class)::limits);
    this.permits = new StopPermits(context, detector);
    this.moves =
        new Moves(context, detector, heartbeats, behind, ports.commands(), repair, permits);
    this.recovery =
        new Recovery(
            context,
            detector,
            behind,
            grants,
            ports.commands(),
            () -> listener.deposed("the metadata store is recovered: a new term begins"));
    this.lostMajorities = new LostMajorities(context, detector, ports.commands(), fencing);
    SyncRounds syncs = new SyncRounds(context, leases);
    BackingVolumes backing = new BackingVolumes(context, volumes, fencing);
    this.assignments =
        new Assignments(context, backing, purge, () -> isNewest() && recovery.waitsFor().isEmpty());
    Attachments attachments =
        new Attachments(
            context,
            volumes,
            new AttachmentTakeover(context, volumes, leases, fencing, behind, dataKeys),
            leases,
            grants,
            behind,
            new Attachments.Ground(
                spaces,
                detector::placement,
                holder -> detector.disksOn(assignments.machineOf(holder))),
            syncs);
    HostReports hosts = new HostReports(ports.loop()::nanoTime);
    FileSystemViews fileSystems = new FileSystemViews(backing, bin, assignments, hosts);
    this.snapshots =
        new SnapshotService(
            context,
            detector,
            new SnapshotService.VolumeServices(volumes, grants, purge, spaces, syncs),
            this::isNewestForMost);
    this.fileSystemSweep =
        new SnapshotSweep(
            context,
            fileSystems,
            snapshots.backing(),
            () -> isNewestForMost() && recovery.waitsFor().isEmpty());
    this.restoreExpiry =
        new RestoreExpiry(context, volumes, () -> isNewestForMost() && recovering().isEmpty());
    this.emptySegments = new EmptySegments(context, detector, this::isNewestForMost);
    this.scrub = new ScrubService(context, detector, this::isNewest);
    ErasePermits erasePermits = new ErasePermits(context, detector, behind, scrub);
    ClaimRounds claimRounds =
        new ClaimRounds(
            context,
            Set.of(
                VolumeRecord.class,
                SnapshotRecord.class,
                FileSystemRecord.class,
                FileSystemSnapshotRecord.class),
            () ->
                Stream.concat(
                    context.table(VolumeTable.class).volumes().values().stream()
                        .map(one -> one.record().requestId()),
                    context.table(FileSystemTable.class).all().stream()
                        .map(one -> one.origin().requestId())));
    this.copies = new DiskCopyWriter(context, detector, this::isNewestForMost, claimRounds);
    this.services =
        new MdsServices(
            attachments,
            volumes,
            new Registry(
                context, detector, heartbeats, behind, this::registered, erasePermits::permit),
            new Inspection(
                context,
                address,
                detector,
                behind,
                growth,
                spaces,
                new Inspection.Work(
                    moves,
                    permits,
                    leases,
                    fencing,
                    purge,
                    bin,
                    recovery,
                    scrub,
                    erasePermits,
                    masterKeys,
                    copies,
                    new FileSystemFaults(image.table(FileSystemTable.class), assignments, hosts))),
            new RecoveryService(recovery, lostMajorities),
            new MaintenanceService(permits, drains, new RebuildLimitsService(context)),
            new Publications(context, volumes, claimRounds),
            new FileSystemService(context, fileSystems, snapshots.backing(), dataKeys),
            new MetaserverService(context, fileSystems),
            snapshots,
            scrub,
            new FormatService(context, detector),
            new PoolService(context, detector, growth, spaces),
            new UsageSurvey(context, detector));
    this.census = new Census(context, detector, spaces, services, this::isNewest);
  }

  interface Listener {
    void deposed(String why);

    void loaded();
  }

  void begin() {
    LOG.info("elected in {}: reading the metadata store", context.term());
    context.gate().load();
  }

  void end(String why) {
    end(new KurveException(ErrorCode.NOT_LEADER, why, "ask the leader"));
  }

  private void end(KurveException why) {
    if (ended == null) {
      ended = why;
      context.gate().end(why);
    }
  }

  MdsServices services() {
    return services;
  }

  <T> CompletionStage<T> callAsNode(
      NodeRequest request, Function<MdsServices, CompletionStage<T>> call) {
    return new PublishedVolumes(context)
        .refusal(request)
        .thenCompose(refusal ->
            refusal.isEmpty()
                ? call.apply(services)
                : CompletableFuture.failedStage(refusal.get()));
  }

  Census census() {
    return census;
  }

  /** Why nothing is answered but the cluster's status. */
  Optional<KurveException> refusal() {
    return Optional.ofNullable(ended).or(behind::found);
  }

  /** Why no volume is served yet. */
  Optional<KurveException> recovering() {
    return recovery
        .waitsFor()
        .map(waitsFor ->
            new KurveException(
                ErrorCode.UNAVAILABLE,
                "the metadata store is being recovered; the recovery is waiting for " + waitsFor,
                "see `kurve cluster status`"));
  }

  boolean ended() {
    return ended != null;
  }

  /**
   * Whether volumes may be served: chunkservers that have seen more than this MDS must have had
   * their chance to say so first.
   */
  boolean gathered() {
    return loaded && detector.gathered();
  }

  /**
   * Whether the metadata store may be taken for the newest, since nobody who was heard of knows
   * more.
   */
  private boolean isNewest() {
    return gathered() && behind.found().isEmpty();
  }

  /** What is destroyed now could not be had back if that came out later. */
  private boolean isNewestForMost() {
    return isNewest() && detector.heardOfHalf();
  }

  /** An older copy may fence who has a volume by now, and destroy what was had back. */
  private void takeAwayOnceItIsNewest() {
    lookingForOlderCopy = !isNewest() && behind.found().isEmpty() && !context.gate().ended();
    if (lookingForOlderCopy) {
      EventLoop.Timer _ =
          context.loop().schedule(LOOK_FOR_OLDER_COPY, this::takeAwayOnceItIsNewest);
    } else if (isNewest()) {
      fencing.resume();
      purge.resume();
      bin.resume();
    }
  }

  private void registered() {
    tellAddresses();
    growth.foundDefaultPool();
  }

  private void tellAddresses() {
    Map<ReplicaId, Addresses> known = new TreeMap<>();
    context
        .table(TopologyTable.class)
        .chunkservers()
        .values()
        .forEach(disk -> known.put(disk.replica(), disk.addresses()));
    context.ports().addresses().accept(known);
  }

  private final class GateListener implements WriteGate.Listener {
    private final Listener listener;

    private GateListener(Listener listener) {
      this.listener = listener;
    }

    @Override
    public void loaded() {
      if (!loaded) {
        detector.startListening();
      }
      loaded = true;
      leases.restart();
      LOG.info(
          "serving in {} at revision {}: {} volumes, {} disks",
          context.term(),
          context.image().revision(),
          context.table(VolumeTable.class).volumes().size(),
          context.table(TopologyTable.class).chunkservers().size());
      tellAddresses();
      growth.resume();
      if (!lookingForOlderCopy) {
        takeAwayOnceItIsNewest();
      }
      moves.resume();
      recovery.resume();
      lostMajorities.resume();
      permits.resume();
      assignments.resume();
      snapshots.resume();
      fileSystemSweep.resume();
      restoreExpiry.resume();
      emptySegments.resume();
      scrub.resume();
      masterKeys.resume();
      copies.resume();
      listener.loaded();
    }

    @Override
    public void deposed(String why) {
      listener.deposed(why);
    }

    @Override
    public void unusable(KurveException why) {
      LOG.error("refusing to serve: {}", why.oneLine());
      end(why);
      // One of a newer version may understand what this one can't.
      EventLoop.Timer _ =
          context
              .loop()
              .schedule(
                  STEP_ASIDE,
                  () ->
                      listener.deposed(
                          "this MDS can't serve and steps down so that another can try: "
                              + why.text()));
    }
  }
}

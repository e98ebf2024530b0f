package io.kurve.mds.health;

import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ChunkserverReport;
import io.kurve.core.metadata.ChunkserverReport.CopysetReport;
import io.kurve.core.metadata.ChunkserverReport.OutOfService;
import io.kurve.core.metadata.ClusterInspection.DiskState;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.PoolCapacity;
import io.kurve.core.metastore.MetaStore.Warning;
import io.kurve.core.unit.Count;
import io.kurve.mds.filesystem.FileSystemFaults;
import io.kurve.mds.recovery.DeadCopysets;
import io.kurve.mds.repair.Moves;
import io.kurve.mds.repair.StopPermits;
import io.kurve.mds.space.CopysetLimit;
import io.kurve.mds.space.ExtentSpace;
import io.kurve.mds.state.Image;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.topology.Names;
import io.kurve.mds.topology.OutdatedChunkservers;
import io.kurve.mds.topology.PoolGrowth;
import io.kurve.mds.topology.PoolLayout;
import io.kurve.mds.topology.SlotUse;
import io.kurve.mds.topology.TopologyTable;
import io.kurve.mds.volume.AttachmentLeases.SilentHost;
import io.kurve.mds.volume.AttachmentTable;
import io.kurve.mds.volume.DiskSpace;
import io.kurve.mds.volume.RetentionClockRecord;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.mds.volume.VolumeTable;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Finds every reason; one line per disk and per kind of trouble, never one per copyset. */
final class Diagnosis {
  static final String FREE_SPACE_REMEDY = "delete volumes, purge deleted ones, or add disks";

  private final Image image;
  private final AttachmentTable attachmentTable;
  private final TopologyTable topologyTable;
  private final VolumeTable volumeTable;
  private final FailureDetector detector;
  private final DiskSpace diskSpace;
  private final PoolGrowth growth;
  private final Moves moves;
  private final StopPermits permits;
  private final List<Reason> reasons = new ArrayList<>();

  Diagnosis(
      Image image, FailureDetector detector, PoolGrowth growth, Moves moves, StopPermits permits) {
    this.image = image;
    this.attachmentTable = image.table(AttachmentTable.class);
    this.topologyTable = image.table(TopologyTable.class);
    this.volumeTable = image.table(VolumeTable.class);
    this.detector = detector;
    this.diskSpace = new DiskSpace(image, detector.slotUse());
    this.growth = growth;
    this.moves = moves;
    this.permits = permits;
  }

  List<Reason> find(
      List<PoolDiagnosis> pools,
      List<SilentHost> silentHosts,
      Map<AttachmentId, String> fences,
      Map<VolumeId, String> purges,
      Optional<String> binHeld,
      List<FileSystemFaults.Fault> fileSystems,
      List<Reason> urgent,
      List<Warning> metastore) {
    reasons.addAll(urgent);
    detector
        .outdated()
        .recent()
        .forEach(refusal ->
            add(
                ReasonCode.SOFTWARE_OUTDATED,
                refusal.disk(),
                refusal.why(),
                OutdatedChunkservers.REMEDY));
    topologyTable.chunkservers().values().stream()
        .filter(disk -> !detector.isForgotten(disk))
        .filter(disk -> !detector.outdated().contains(disk.replica().store()))
        .forEach(this::disk);
    extentSpace();
    pools.forEach(pool -> reasons.addAll(pool.reasons()));
    copysets();
    reasons.addAll(new DamagedVolumes(image).find());
    sharedServers();
    moves();
    silentHosts.forEach(this::host);
    fences.forEach((attachment, copyset) ->
        add(
            ReasonCode.FENCE_HELD_UP,
            attachment.toString(),
            attachment
                + of(attachment)
                + " can't be fenced before "
                + copyset
                + " commits the fence",
            "bring the copyset's disks back"));
    purges.forEach((volume, progress) ->
        add(
            ReasonCode.PURGE_HELD_UP,
            volume.toString(),
            "deleted " + name(volume) + " still takes space: " + progress,
            "bring the copysets' disks back"));
    binHeld.ifPresent(cause ->
        add(
            ReasonCode.CLOCK_JUMPED,
            "recycle bin",
            "deleted volumes are kept beyond their retention period: " + cause,
            RetentionClockRecord.remedy(cause)));
    fileSystems.forEach(this::fileSystem);
    metastore.forEach(this::metastore);
    return reasons;
  }

  private void fileSystem(FileSystemFaults.Fault fault) {
    ReasonCode code =
        switch (fault.kind()) {
          case UNSERVED -> ReasonCode.FILE_SYSTEM_UNSERVED;
          case PROBLEM -> ReasonCode.FILE_SYSTEM_PROBLEM;
          case BUCKET_UNAVAILABLE -> ReasonCode.OBJECT_STORE_UNAVAILABLE;
          case BUCKET_DENIED -> ReasonCode.OBJECT_STORE_DENIED;
          case CACHE_DISK_FULL -> ReasonCode.CACHE_DISK_FULL;
          case LOST_WRITES -> ReasonCode.FILE_SYSTEM_LOST_WRITES;
          case MOUNT_UNRESPONSIVE -> ReasonCode.MOUNT_UNRESPONSIVE;
        };
    add(code, fault.object(), fault.text(), fault.remedy());
  }

  private void metastore(Warning warning) {
    ReasonCode code =
        switch (warning.kind()) {
          case NOT_COMPACTED -> ReasonCode.METASTORE_NOT_COMPACTED;
          case NEAR_QUOTA -> ReasonCode.METASTORE_NEAR_QUOTA;
        };
    add(code, "metadata store", warning.text(), warning.remedy());
  }

  private void host(SilentHost host) {
    List<String> volumes = host.volumes();
    add(
        ReasonCode.HOST_SILENT,
        host.name(),
        "host %s has %s attached and was last seen %d s ago"
            .formatted(
                host.name(),
                volumes.size() == 1
                    ? volumes.getFirst()
                    : volumes.size() + " volumes (" + volumes.getFirst() + ", ...)",
                host.silence().toSeconds()),
        "check that the host is running and can reach the MDS; if the host is gone, attach its"
            + " volumes elsewhere: `kurve volume attach NAME`; if another host also has a volume,"
            + " run `kurve volume detach NAME --force --host "
            + host.name()
            + "`");
  }

  private void disk(ChunkserverRecord disk) {
    String object = Names.of(disk);
    String cureProcess =
        "check that server "
            + disk.failureDomain()
            + " is up; then start its chunkserver, or see its log";
    switch (detector.state(disk)) {
      case ONLINE -> {}
      case UNSTABLE ->
          add(
              ReasonCode.DISK_UNSTABLE,
              object,
              silence(disk),
              "wait a few seconds; if this persists, " + cureProcess);
      case OFFLINE ->
          add(
              ReasonCode.DISK_OFFLINE,
              object,
              silence(disk),
              topologyTable.copysetsOf(disk.replica()).isEmpty()
                  ? "%s; the disk has no replicas, so if it is permanently lost, run `kurve disk remove %s`"
                      .formatted(cureProcess, disk.id())
                  : cureProcess);
      case FAILED ->
          add(
              ReasonCode.DISK_FAILED,
              object,
              object
                  + " failed: "
                  + detector
                      .report(disk.id())
                      .flatMap(ChunkserverReport::diskFailure)
                      .orElse("no cause was reported")
                  + "; last seen "
                  + seconds(disk)
                  + " s ago",
              "check the disk and its cable (dmesg, smartctl); if its chunkserver has exited,"
                  + " restart it; if the failure recurs, "
                  + replacement(disk));
      case UNCONFIRMED ->
          add(
              ReasonCode.STORE_UNCONFIRMED,
              object,
              disk.suspended()
                  .or(() -> detector.suspicion(disk.replica()))
                  .orElse(object + " may not join the cluster"),
              "restore the disk's latest contents, or format the disk: it joins as a new, empty"
                  + " disk");
    }
    detector
        .copyOf(disk.replica())
        .ifPresent(why ->
            add(
                ReasonCode.STORE_UNCONFIRMED,
                object,
                object + ": " + why,
                "stop the copy's chunkserver and remove the copied disk"));
    reports(disk);
    space(disk);
  }

  /** By its number, because a new disk in the same slot may get the same name. */
  static String replacement(ChunkserverRecord disk) {
    return "replace the disk: run `kurve disk remove %s`, and add a disk to %s unless another server has space"
        .formatted(disk.id(), disk.failureDomain());
  }

  /** Who is called because of it learns whether somebody works on that server. */
  private String silence(ChunkserverRecord disk) {
    return "%s was last seen %d s ago%s"
        .formatted(
            Names.of(disk),
            seconds(disk),
            permits
                .describe(disk)
                .map(
                    permit -> "; " + permit + "; until then its replicas are not rebuilt elsewhere")
                .orElse(""));
  }

  private void reports(ChunkserverRecord disk) {
    if (!detector.live(disk.replica())) {
      return;
    }
    List<CopysetReport> copysets =
        detector.report(disk.id()).map(ChunkserverReport::copysets).orElse(List.of());
    String object = Names.of(disk);
    long installing = copysets.stream().filter(CopysetReport::installing).count();
    if (installing > 0) {
      add(
          ReasonCode.REPLICA_INSTALLING,
          object,
          object
              + " is rebuilding "
              + Count.of(installing, "replica from its leader", "replicas from their leaders"),
          "wait: no action is needed");
    }
    outOfService(disk, object);
    long damaged = copysets.stream().mapToLong(CopysetReport::damagedBlocks).sum();
    if (damaged > 0) {
      add(
          ReasonCode.BLOCKS_DAMAGED,
          object,
          "%s: %s not repaired yet"
              .formatted(object, Count.of(damaged, "damaged block is", "damaged blocks are")),
          "wait for the repair; a block that remains is damaged on every replica: reads of it fail"
              + " with EIO until it is overwritten. If damage recurs, replace the disk");
    }
    long lagging =
        topologyTable.copysetsOf(disk.replica()).stream()
            .filter(copyset -> laggards(copyset).contains(disk.replica()))
            .count();
    if (lagging > 0) {
      boolean beats = detector.beats(disk.replica());
      String howMany = Count.of(lagging, "copyset");
      add(
          ReasonCode.REPLICA_LAGGING,
          object,
          beats
              ? object + " is catching up in " + howMany
              : object + " is down and has missed writes in " + howMany,
          beats ? "wait: no action is needed" : "start its chunkserver, or see its log");
    }
  }

  private void outOfService(ChunkserverRecord disk, String object) {
    List<OutOfService> all =
        detector.report(disk.id()).map(ChunkserverReport::outOfService).orElse(List.of());
    outOfService(
        ReasonCode.REPLICA_FAILED,
        object,
        all.stream().filter(one -> !one.needsMove()).toList(),
        "see its chunkserver's log, then restart the chunkserver; if the failure recurs, replace"
            + " the disk");
    outOfService(
        ReasonCode.REPLICA_NEEDS_MOVE,
        object,
        all.stream().filter(OutOfService::needsMove).toList(),
        "wait: the replicas move to disks with free space; if there is none (NO_DISK_TO_MOVE_TO),"
            + " add a disk, or delete volumes and restart this disk's chunkserver so that the"
            + " replicas resume");
  }

  private void outOfService(
      ReasonCode code, String object, List<OutOfService> replicas, String cure) {
    if (!replicas.isEmpty()) {
      add(
          code,
          object,
          "%s: %s out of service (%s): %s"
              .formatted(
                  object,
                  Count.of(replicas.size(), "replica is", "replicas are"),
                  Names.of(replicas.stream().map(one -> one.copyset().id()).toList()),
                  replicas.getFirst().why()),
          cure);
    }
  }

  private List<ReplicaId> laggards(CopysetRecord copyset) {
    return detector
        .leader(copyset)
        .flatMap(leader -> detector.report(leader, copyset.copyset().id()))
        .map(CopysetReport::lagging)
        .orElse(List.of());
  }

  private void space(ChunkserverRecord disk) {
    if (PoolCapacity.usableSlots(disk.slots()) == 0) {
      add(
          ReasonCode.DISK_TOO_SMALL,
          Names.of(disk),
          Names.of(disk)
              + " has space for "
              + Count.of(disk.slots(), "chunk")
              + " of 16 MiB, of which "
              + Count.of(PoolCapacity.reserve(disk.slots()), "is", "are")
              + " held as spare: nothing can be written to it",
          "replace it with a disk of 512MiB or more: `kurve disk replace OLD NEW`");
    } else if (diskSpace.left(disk) == 0) {
      add(
          ReasonCode.DISK_FULL,
          Names.of(disk),
          "%s is full: all of its %d chunks of 16 MiB are in use or reserved for volumes, except %d held as spare; segments that are already mapped remain writable"
              .formatted(Names.of(disk), disk.slots(), PoolCapacity.reserve(disk.slots())),
          FREE_SPACE_REMEDY);
    }
  }

  private void extentSpace() {
    SlotUse use = detector.slotUse();
    ExtentSpace space = new ExtentSpace(image, use);
    for (ChunkserverRecord disk : space.shortOfSpace()) {
      boolean full = space.spareSlots(disk) == 0;
      add(
          full ? ReasonCode.SNAPSHOT_SPACE_FULL : ReasonCode.SNAPSHOT_SPACE_LOW,
          Names.of(disk),
          (full ? "writes to volumes with snapshots may wait: " : "new snapshots are refused: ")
              + space.describe(disk),
          space.remedy(disk));
    }
    for (CopysetLimit.Shortage shortage : new CopysetLimit(image, use).shortages()) {
      add(
          shortage.full() ? ReasonCode.SNAPSHOT_SPACE_FULL : ReasonCode.SNAPSHOT_SPACE_LOW,
          Names.of(shortage.copysets()),
          "writes to clones and to volumes with snapshots may %s: %s"
              .formatted(shortage.full() ? "wait" : "soon wait", shortage.text()),
          shortage.remedy());
    }
  }

  private void copysets() {
    aggregate(
        ReasonCode.COPYSET_NO_QUORUM,
        copyset -> !detector.hasQuorumLately(copyset),
        "has no majority of its disks: I/O to its volumes is stalled; no data is lost",
        "have no majority of their disks: I/O to their volumes is stalled; no data is lost",
        DeadCopysets.REMEDY);
    aggregate(
        ReasonCode.COPYSET_NO_LEADER,
        copyset ->
            detector.hasQuorumLately(copyset)
                && detector.leaderLately(copyset).isEmpty()
                && !growth.isNew(copyset),
        detector.heardOfAll()
            ? "has no leader at the moment: I/O to its volumes is stalled"
            : "has not reported a leader yet to this MDS, which has just become the leader; its"
                + " I/O may be unaffected",
        detector.heardOfAll()
            ? "have no leader at the moment: I/O to their volumes is stalled"
            : "have not reported a leader yet to this MDS, which has just become the leader; their"
                + " I/O may be unaffected",
        "wait a few seconds; if this persists, see the chunkservers' logs");
    aggregate(
        ReasonCode.COPYSET_DEGRADED,
        copyset ->
            detector.hasQuorumLately(copyset)
                && detector.votersServingLately(copyset) < copyset.membership().voters().size(),
        "is missing a replica: reads and writes continue",
        "are missing a replica: reads and writes continue",
        "start the chunkservers that are down");
    Map<String, PoolLayout> pools = PoolLayout.all(image);
    aggregate(
        ReasonCode.COPYSET_DEGRADED,
        copyset -> {
          PoolLayout pool = pools.get(topologyTable.poolOf(copyset));
          int voters = copyset.membership().voters().size();
          return pool != null
              && voters < pool.replicas()
              && detector.votersServingLately(copyset) == voters;
        },
        "does not have all its replicas yet: reads and writes continue",
        "do not have all their replicas yet: reads and writes continue",
        "stop no server until the replicas are built");
  }

  private void sharedServers() {
    List<CopysetRecord> found =
        topologyTable.copysets().values().stream()
            .filter(copyset -> !topologyTable.sharingAServer(copyset).isEmpty())
            .toList();
    if (found.isEmpty()) {
      return;
    }
    String disks =
        found.stream()
            .flatMap(copyset -> topologyTable.sharingAServer(copyset).stream())
            .flatMap(member -> topologyTable.chunkserver(member.chunkserver()).stream())
            .map(Names::of)
            .distinct()
            .sorted()
            .collect(Collectors.joining(", "));
    add(
        ReasonCode.REPLICAS_SHARE_SERVER,
        Names.of(found.stream().map(copyset -> copyset.copyset().id()).toList()),
        "%d of %s would lose several replicas if one server failed: %s"
            .formatted(found.size(), Count.of(topologyTable.copysets().size(), "copyset"), disks),
        "wait: the replicas move to separate servers; if they can't (NO_DISK_TO_MOVE_TO), add a"
            + " disk on another server, or put the disk back where it was; if the disk has not"
            + " moved, correct its chunkserver's --failure-domain");
  }

  private void moves() {
    Moves.Outlook outlook = moves.outlook();
    outlook
        .progress()
        .ifPresent(text ->
            add(
                ReasonCode.REPLICAS_MOVING,
                Names.ofPools(outlook.pools()),
                text,
                "wait: rebuilding continues automatically for copysets that have a majority"));
    PoolLayout.all(image).values().forEach(pool -> stuckMoves(pool, outlook.stuck()));
  }

  private void stuckMoves(PoolLayout pool, Map<CopysetId, String> causes) {
    List<CopysetId> stuck =
        pool.copysets().stream()
            .map(copyset -> copyset.copyset().id())
            .filter(causes::containsKey)
            .toList();
    if (stuck.isEmpty()) {
      return;
    }
    Optional<ChunkserverRecord> drained = drainedMember(Set.copyOf(stuck));
    add(
        ReasonCode.NO_DISK_TO_MOVE_TO,
        Names.of(stuck),
        "%s%d of %s can't be rebuilt: %s"
            .formatted(
                drained.map(disk -> "the drain of " + Names.of(disk) + " is stuck: ").orElse(""),
                stuck.size(),
                Count.of(pool.copysets().size(), "copyset"),
                causes.get(stuck.getFirst())),
        "add a disk to pool %s, on a server%s that holds no other replica of %s, or %s"
            .formatted(
                pool.name(),
                pool.wantsZones() ? " and in a zone" : "",
                Count.form(stuck.size(), "this copyset", "these copysets"),
                drained
                    .map(disk -> "cancel the drain with `kurve disk undrain " + disk.id() + "`")
                    .orElse("bring the old disk back")));
  }

  /** A working disk of these copysets that is being drained. */
  private Optional<ChunkserverRecord> drainedMember(Set<CopysetId> copysets) {
    return topologyTable.drains().keySet().stream()
        .flatMap(id -> topologyTable.chunkserver(id).stream())
        .filter(disk -> detector.state(disk) == DiskState.ONLINE)
        .filter(disk ->
            topologyTable.copysetsOf(disk.replica()).stream()
                .anyMatch(copyset -> copysets.contains(copyset.copyset().id())))
        .findFirst();
  }

  private void aggregate(
      ReasonCode code,
      Predicate<CopysetRecord> which,
      String singular,
      String plural,
      String cure) {
    List<CopysetId> found =
        topologyTable.copysets().values().stream()
            .filter(which)
            .map(copyset -> copyset.copyset().id())
            .toList();
    if (found.isEmpty()) {
      return;
    }
    add(
        code,
        Names.of(found),
        Count.outOf(found.size(), topologyTable.copysets().size(), "copyset", singular, plural)
            + blamed(found),
        cure);
  }

  /** The disks that the copysets miss. */
  private String blamed(Collection<CopysetId> copysets) {
    TreeSet<ChunkserverId> away =
        copysets.stream()
            .flatMap(id -> Optional.ofNullable(topologyTable.copysets().get(id)).stream())
            .flatMap(copyset ->
                copyset.membership().voters().stream()
                    .filter(member -> !detector.servesLately(member, copyset.copyset().id())))
            .map(ReplicaId::chunkserver)
            .collect(Collectors.toCollection(TreeSet::new));
    return away.isEmpty()
        ? ""
        : "; down: "
            + away.stream()
                .map(id -> topologyTable.chunkserver(id).map(Names::of).orElse(id.toString()))
                .collect(Collectors.joining(", "));
  }

  private long seconds(ChunkserverRecord disk) {
    return detector.silence(disk.id()).toSeconds();
  }

  private String name(VolumeId volume) {
    return volumeTable.volume(volume).map(VolumeRecord::name).orElse("") + " (" + volume + ")";
  }

  private String of(AttachmentId attachment) {
    return attachmentTable.volumeOf(attachment).map(volume -> " of " + name(volume)).orElse("");
  }

  private void add(ReasonCode code, String object, String text, String cure) {
    reasons.add(new Reason(code.name(), object, text, cure));
  }
}

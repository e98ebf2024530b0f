package io.kurve.protocol.control;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.log.Membership;
import io.kurve.core.metadata.ByteRange;
import io.kurve.core.metadata.ChunkserverCommands;
import io.kurve.core.metadata.ChunkserverCommands.Authority;
import io.kurve.core.metadata.ChunkserverCommands.Grant;
import io.kurve.core.metadata.ChunkserverRegistry;
import io.kurve.core.metadata.ChunkserverRegistry.HeartbeatReply;
import io.kurve.core.metadata.ChunkserverRegistry.Newcomer;
import io.kurve.core.metadata.ChunkserverRegistry.Registration;
import io.kurve.core.metadata.ChunkserverReport;
import io.kurve.core.metadata.ClusterInspection;
import io.kurve.core.metadata.ClusterInspection.ClusterStatus;
import io.kurve.core.metadata.ClusterInspection.DiskInfo;
import io.kurve.core.metadata.ClusterInspection.Leader;
import io.kurve.core.metadata.ClusterRecovery;
import io.kurve.core.metadata.ClusterRecovery.Losses;
import io.kurve.core.metadata.ClusterRecovery.Progress;
import io.kurve.core.metadata.CopysetContents;
import io.kurve.core.metadata.CopysetPlacement;
import io.kurve.core.metadata.DiskAgent;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.FormatUpgrade;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.Maintenance;
import io.kurve.core.metadata.Maintenance.StopAnswer;
import io.kurve.core.metadata.MetadataService;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.MetaserverRegistry;
import io.kurve.core.metadata.OpenRequest;
import io.kurve.core.metadata.Pools;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.Provisioning.Access;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.Provisioning.Publication;
import io.kurve.core.metadata.RebuildLimits;
import io.kurve.core.metadata.Renewal;
import io.kurve.core.metadata.Scrubbing;
import io.kurve.core.metadata.SegmentMapping;
import io.kurve.core.metadata.SnapshotStep;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.SpaceUsage;
import io.kurve.core.metadata.TakeOver;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.core.metadata.VolumeAdmin.PolicyChange;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.core.metadata.VolumeHostService;
import io.kurve.core.metadata.VolumeHostService.AttachedDevice;
import io.kurve.core.metadata.VolumePolicy;
import io.kurve.core.metadata.VolumeUsage;
import io.kurve.protocol.v1.AccessMode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Writes down what it was asked and answers with the samples. */
public final class FakeControl {
  volatile List<VolumeUse> volumeList = List.of(Samples.USE);
  final RecordedCalls fileSystems = new RecordedCalls();
  final RecordedCalls snapshots = new RecordedCalls();

  final List<List<Object>> asked = new ArrayList<>();

  private synchronized <T> CompletionStage<T> answer(T value, Object... arguments) {
    asked.add(List.of(arguments));
    return CompletableFuture.completedFuture(value);
  }

  @SuppressWarnings("NullAway") // a stage of Void ends with null
  private synchronized CompletionStage<Void> done(Object... arguments) {
    asked.add(List.of(arguments));
    return CompletableFuture.completedFuture(null);
  }

  volatile boolean renewedByEmbedded;
  volatile boolean openedRestricted;
  volatile boolean refusesGrants;

  final class Metadata implements MetadataService {
    @Override
    public CompletionStage<Opened> open(
        String volumeName, String host, String requestId, AccessMode mode, TakeOver takeOver) {
      return answer(Samples.OPENED, volumeName, host, requestId, mode, takeOver);
    }

    @Override
    public CompletionStage<Opened> open(OpenRequest request) {
      openedRestricted = request.restricted();
      return request.supportsEncryption()
          ? answer(Samples.OPENED_WITH_KEY, request)
          : MetadataService.super.open(request);
    }

    @Override
    public CompletionStage<List<AttachmentId>> renew(String host, List<AttachmentId> attachments) {
      return answer(attachments, host, attachments);
    }

    @Override
    public CompletionStage<Renewal.Reply> renew(Renewal renewal) {
      renewedByEmbedded = renewal.embedded();
      return MetadataService.super.renew(renewal);
    }

    @Override
    public CompletionStage<Void> close(String host, AttachmentId attachment) {
      return done(host, attachment);
    }

    @Override
    public CompletionStage<SegmentMapping> segment(
        VolumeId volume, AttachmentId attachment, long segmentIndex, boolean allocate) {
      return answer(Samples.MAPPING, volume, attachment, segmentIndex, allocate);
    }

    @Override
    public CompletionStage<List<CopysetPlacement>> placements(List<CopysetId> copysets) {
      return answer(List.of(Samples.PLACEMENT), copysets);
    }

    @Override
    public CompletionStage<Volume> volume(VolumeId volume) {
      return answer(Samples.VOLUME, volume);
    }
  }

  final class Volumes implements VolumeAdmin {
    @Override
    public CompletionStage<Volume> create(String requestId, NewVolume volume) {
      return answer(Samples.VOLUME, requestId, volume);
    }

    @Override
    public CompletionStage<List<VolumeUse>> list() {
      return answer(volumeList);
    }

    @Override
    public CompletionStage<VolumeUse> info(String name) {
      return CompletableFuture.failedFuture(
          new KurveException(
              ErrorCode.NOT_FOUND,
              "volume '" + name + "' does not exist",
              "kurve volume list — ü"));
    }

    @Override
    public CompletionStage<Volume> resize(String name, long sizeBytes) {
      throw new KurveException(ErrorCode.NO_SPACE, "1 of 2", "add disks");
    }

    @Override
    public CompletionStage<Void> delete(VolumeId volume, Optional<Duration> retention) {
      return done(volume, retention);
    }

    @Override
    public CompletionStage<Volume> undelete(VolumeId volume, String name) {
      return answer(Samples.VOLUME, volume, name);
    }

    @Override
    public CompletionStage<Void> purge(VolumeId volume) {
      return done(volume);
    }

    @Override
    public CompletionStage<VolumePolicy> policy() {
      return answer(Samples.POLICY);
    }

    @Override
    public CompletionStage<VolumePolicy> changePolicy(PolicyChange change) {
      return answer(change.of(Samples.POLICY), change);
    }

    @Override
    public CompletionStage<Void> confirmClock() {
      return done();
    }

    @Override
    public CompletionStage<Void> drain(ChunkserverId disk, boolean drains) {
      return done(disk, drains);
    }

    @Override
    public CompletionStage<Void> fence(AttachmentId attachment) {
      return done(attachment);
    }
  }

  final class Registry implements ChunkserverRegistry {
    @Override
    public CompletionStage<Registration> register(Newcomer newcomer) {
      return newcomer.id().isPresent()
          ? answer(
              new Registration.Confirmed(
                  newcomer.id().get(), Duration.ofMillis(900), Set.of(Samples.COPYSET)),
              newcomer)
          : answer(new Registration.Unconfirmed("older than seen"), newcomer);
    }

    @Override
    public CompletionStage<HeartbeatReply> heartbeat(ChunkserverReport report) {
      return answer(Samples.HEARTBEAT, report);
    }
  }

  final class Inspection implements ClusterInspection {
    @Override
    public CompletionStage<ClusterStatus> status() {
      return answer(Samples.STATUS);
    }

    @Override
    public CompletionStage<List<DiskInfo>> disks() {
      return answer(List.of(Samples.DISK));
    }

    @Override
    public CompletionStage<List<CopysetPlacement>> copysets() {
      return answer(List.of(Samples.PLACEMENT));
    }

    @Override
    public CompletionStage<Leader> leader() {
      return answer(Samples.LEADER);
    }
  }

  final class Servers implements Maintenance {
    @Override
    public CompletionStage<RebuildLimits> rebuildLimits() {
      return answer(new RebuildLimits(1L << 30, 7));
    }

    @Override
    public CompletionStage<RebuildLimits> changeRebuildLimits(RebuildLimits.Change change) {
      return answer(change.of(new RebuildLimits(1L << 30, 7)), change);
    }

    @Override
    public CompletionStage<StopAnswer> permitStop(String server, Duration length) {
      return answer(
          length.isZero() ? Samples.STOP_REFUSED : new StopAnswer.Permitted(length),
          server,
          length);
    }

    @Override
    public CompletionStage<Void> endStop(String server) {
      return done(server);
    }

    @Override
    public CompletionStage<Void> removeDisk(ChunkserverId disk) {
      return done(disk);
    }
  }

  final class Commands implements ChunkserverCommands {
    @Override
    public CompletionStage<Void> createCopyset(
        ReplicaId target, Authority authority, CopysetKey copyset, Membership membership) {
      return done(target, authority, copyset, membership);
    }

    @Override
    public CompletionStage<Void> grant(
        ReplicaId target, Authority authority, CopysetKey copyset, Grant grant) {
      if (refusesGrants) {
        throw new KurveException(ErrorCode.REFUSED, grant.volume() + " is purged", "");
      }
      return done(target, authority, copyset, grant);
    }

    @Override
    public CompletionStage<Void> purgeVolume(
        ReplicaId target,
        Authority authority,
        CopysetKey copyset,
        VolumeId volume,
        long deletingTransaction) {
      return done(target, authority, copyset, volume, deletingTransaction);
    }

    @Override
    public CompletionStage<Void> changeMembership(
        ReplicaId target, Authority authority, CopysetKey copyset, Membership wanted) {
      return done(target, authority, copyset, wanted);
    }

    @Override
    public CompletionStage<Void> purgeReplica(
        ReplicaId target, Authority authority, CopysetKey copyset, long removingTransaction) {
      return done(target, authority, copyset, removingTransaction);
    }

    @Override
    public CompletionStage<Void> succeed(
        ReplicaId target, Authority authority, CopysetKey old, CopysetKey next) {
      return done(target, authority, old, next);
    }

    @Override
    public CompletionStage<CopysetContents> contents(ReplicaId target, CopysetKey copyset) {
      return answer(Samples.CONTENTS, target, copyset);
    }

    @Override
    public CompletionStage<List<Long>> chunksOf(
        ReplicaId target, CopysetKey copyset, VolumeId volume) {
      return answer(List.of(4L, 5L), target, copyset, volume);
    }

    @Override
    public CompletionStage<Boolean> snapshotStep(
        ReplicaId target,
        Authority authority,
        CopysetKey copyset,
        Lineage lineage,
        SnapshotStep step) {
      return answer(true, target, authority, copyset, lineage, step);
    }

    @Override
    public CompletionStage<List<ByteRange>> changedBlocks(
        ReplicaId target,
        CopysetKey copyset,
        Lineage.Origin snapshot,
        Optional<Lineage.Origin> since,
        long segmentIndex) {
      return answer(List.of(), target, copyset, snapshot, since, segmentIndex);
    }

    @Override
    public CompletionStage<List<VolumeUsage>> usage(ReplicaId target, CopysetKey copyset) {
      return answer(List.of(), target, copyset);
    }
  }

  final class Host implements VolumeHostService {
    @Override
    public CompletionStage<AttachedDevice> attach(String volumeName, Set<AttachmentId> takeOver) {
      return answer(Samples.DEVICE, volumeName, takeOver);
    }

    @Override
    public CompletionStage<Void> detach(String volumeName, boolean force) {
      return done(volumeName, force);
    }

    @Override
    public CompletionStage<List<AttachedDevice>> list() {
      return answer(List.of(Samples.DEVICE));
    }

    @Override
    public CompletionStage<AttachedDevice> info(String volumeName) {
      return answer(Samples.DEVICE, volumeName);
    }

    @Override
    public CompletionStage<AttachedDevice> resize(String volumeName) {
      return answer(Samples.DEVICE, volumeName);
    }
  }

  public MdsServices mds() {
    return new MdsServices(
        new Metadata(),
        new Volumes(),
        new Registry(),
        new Inspection(),
        new Recovery(),
        new Servers(),
        new Orchestrated(),
        fileSystems.service(FileSystems.class),
        fileSystems.service(MetaserverRegistry.class),
        snapshots.service(Snapshots.class),
        snapshots.service(Scrubbing.class),
        snapshots.service(FormatUpgrade.class),
        snapshots.service(Pools.class),
        snapshots.service(SpaceUsage.class));
  }

  final class Recovery implements ClusterRecovery {
    @Override
    public CompletionStage<Progress> recover(Set<ChunkserverId> lost) {
      return answer(Samples.RECOVERY, lost);
    }

    @Override
    public CompletionStage<Losses> recoverCopysets(Set<CopysetId> copysets, boolean confirmed) {
      return answer(Samples.LOSSES, copysets, confirmed);
    }
  }

  final class Orchestrated implements Provisioning {
    @Override
    public CompletionStage<Volume> provision(
        String requestId, VolumeAdmin.NewVolume volume, Optional<Duration> retention) {
      return answer(Samples.VOLUME, requestId, volume, retention);
    }

    @Override
    public CompletionStage<Provisioned> provisioned(VolumeId volume) {
      return answer(Samples.PROVISIONED, volume);
    }

    @Override
    public CompletionStage<List<Provisioned>> allProvisioned() {
      return answer(List.of(Samples.PROVISIONED));
    }

    @Override
    public CompletionStage<Long> room() {
      return answer(5L << 30);
    }

    @Override
    public CompletionStage<Publication> publish(
        VolumeId volume, long epoch, String host, Access access, int hostLimit) {
      return answer(Samples.PUBLICATION, volume, epoch, host, access, hostLimit);
    }

    @Override
    public CompletionStage<Void> unpublish(VolumeId volume, long epoch, Optional<String> host) {
      return done(volume, epoch, host);
    }

    @Override
    public CompletionStage<Void> recordFileSystem(
        VolumeId volume, AttachmentId attachment, Volume.Formatted fileSystem, boolean whole) {
      return done(volume, attachment, fileSystem, whole);
    }

    @Override
    public CompletionStage<Void> reportFileSystem(
        VolumeId volume, AttachmentId attachment, Optional<String> failure) {
      return done(volume, attachment, failure);
    }
  }

  final class Agent implements DiskAgent {
    @Override
    public CompletionStage<List<FoundDisk>> disks() {
      return answer(List.of(Samples.FOUND_DISK));
    }

    @Override
    public CompletionStage<Void> format(String identity, StoreId store, boolean overwrite) {
      return done(identity, store, overwrite);
    }

    @Override
    public CompletionStage<Void> wipe(String identity, StoreId store) {
      return done(identity, store);
    }

    @Override
    public CompletionStage<String> mark(String identity, boolean overwrite) {
      return answer("mark of " + identity + " " + overwrite);
    }

    @Override
    public CompletionStage<Void> unmark(String identity) {
      return done(identity);
    }

    @Override
    public CompletionStage<String> fingerprint(String path) {
      return answer("fingerprint of " + path);
    }
  }
}

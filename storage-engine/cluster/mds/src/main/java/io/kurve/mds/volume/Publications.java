package io.kurve.mds.volume;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Claim;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.Provisioning.Access;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.Provisioning.Publication;
import io.kurve.core.metadata.SavedClaim;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.core.unit.Count;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Change;
import io.kurve.mds.state.Versioned;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/**
 * Which hosts may open a volume, when an orchestrator decides that (rules 32 to 34).
 *
 * <pre>
 *   publish     one transaction: the host is in the record, the epoch is raised
 *   open        by a host in the record only: it gets an attachment, and the lease begins
 *   unpublish   (1) one transaction: the host is out of the record, the epoch is raised, its
 *                   attachments are FENCING
 *               (2) Fencing; only then it is answered
 * </pre>
 *
 * Each is one transaction that compares the epoch which its caller has read. So there is no step
 * between two others at which a caller could die, and no lock that it could leave behind. An
 * unpublish raises the epoch also when it finds nothing: a publish that it overtook must not come
 * after it.
 */
public final class Publications implements Provisioning {

  private final LeaderContext context;
  private final ClaimRounds claimRounds;
  private final AttachmentTable attachmentTable;
  private final VolumeTable volumeTable;
  private final Volumes volumes;
  private final FileSystemReports reports;
  private final AnnouncedClaims claims;

  public Publications(LeaderContext context, Volumes volumes, ClaimRounds claimRounds) {
    this.context = context;
    this.claimRounds = claimRounds;
    this.attachmentTable = context.table(AttachmentTable.class);
    this.volumeTable = context.table(VolumeTable.class);
    this.volumes = volumes;
    this.reports = new FileSystemReports(() -> context.loop().nanoTime());
    this.claims = new AnnouncedClaims(context);
  }

  @Override
  public CompletionStage<Volume> provision(
      String requestId, NewVolume volume, Optional<Duration> retention) {
    retention.ifPresent(VolumeRules::retention);
    return volumes.create(requestId, volume, retention);
  }

  @Override
  public CompletionStage<Provisioned> provisioned(VolumeId volume) {
    return context.gate().read(() -> describe(active(volume)));
  }

  @Override
  public CompletionStage<List<Provisioned>> allProvisioned() {
    return context
        .gate()
        .read(() ->
            volumeTable.volumes().values().stream()
                .map(Versioned::record)
                .filter(volume -> volume.state() == Volume.State.ACTIVE && !volume.isInternal())
                .map(this::describe)
                .toList());
  }

  @Override
  public CompletionStage<Long> room() {
    return context.gate().read(() -> volumes.space(Pool.DEFAULT).availableBytes());
  }

  @Override
  public CompletionStage<Publication> publish(
      VolumeId volume, long epoch, String host, Access access, int hostLimit) {
    VolumeRules.label("a host name", host);
    return context
        .gate()
        .write(() -> decidePublish(active(volume), epoch, host, access, hostLimit));
  }

  @Override
  public CompletionStage<Void> unpublish(VolumeId volume, long epoch, Optional<String> host) {
    return context
        .gate()
        .write(() -> decideUnpublish(active(volume), epoch, host))
        .thenCompose(leaving ->
            CompletableFuture.allOf(
                leaving.stream()
                    .map(attachment -> volumes.fence(attachment).toCompletableFuture())
                    .toArray(CompletableFuture[]::new)));
  }

  @Override
  public CompletionStage<Void> recordFileSystem(
      VolumeId volume, AttachmentId attachment, Volume.Formatted fileSystem, boolean whole) {
    VolumeRules.label("a file system type", fileSystem.fileSystem());
    VolumeRules.label("a file system UUID", fileSystem.uuid());
    return context
        .gate()
        .write(() -> decideFileSystem(active(volume), attachment, fileSystem, whole))
        .thenAccept(_ -> {});
  }

  @Override
  public CompletionStage<Void> announceClaims(List<Claim> announced) {
    return context.gate().read(() -> announced).thenAccept(claims::replace);
  }

  @Override
  public CompletionStage<Claim.Listing> claims() {
    return context.gate().read(claims::list);
  }

  @Override
  public CompletionStage<List<SavedClaim>> savedClaims(String fromKey, int limit) {
    return context.gate().read(() -> context.table(ClaimTable.class).page(fromKey, limit));
  }

  @Override
  public CompletionStage<Void> saveClaims(List<SavedClaim> changed, List<String> removedKeys) {
    return context
        .gate()
        .write(() -> {
          if (context.table(ClusterTable.class).format() < ClusterFormat.WITH_METADATA_COPIES) {
            throw new KurveException(
                ErrorCode.UNSUPPORTED,
                "claims are saved only from cluster format 4",
                "set `spec.formatVersion` to 4");
          }
          if (changed.isEmpty() && removedKeys.isEmpty()) {
            claimRounds.roundEnded();
          }
          return new Decision<>(
              context.table(ClaimTable.class).changes(changed, removedKeys), () -> true);
        })
        .thenAccept(_ -> {});
  }

  @Override
  public CompletionStage<Void> reportFileSystem(
      VolumeId volume, AttachmentId attachment, Optional<String> failure) {
    failure.ifPresent(text -> VolumeRules.label("a file system's failure", text));
    return context
        .gate()
        .read(() -> {
          requireHolder(active(volume), attachment);
          reports.put(attachment, failure);
          return true;
        })
        .thenAccept(_ -> {});
  }

  private VolumeRecord active(VolumeId volume) {
    return Volumes.writable(volumes.active(volume));
  }

  private void requireHolder(VolumeRecord volume, AttachmentId attachment) {
    if (entries(volume.id()).stream()
        .noneMatch(entry -> entry.id().equals(attachment) && !entry.fencing())) {
      throw Attachments.fenced(attachment);
    }
  }

  private Decision<Publication> decidePublish(
      VolumeRecord volume, long epoch, String host, Access access, int hostLimit) {
    ProvisionRecord record = attachmentTable.provision(volume.id());
    Optional<Publication> own = record.publicationOf(host);
    if (own.isPresent()) {
      if (!own.get().access().equals(access)) {
        throw new KurveException(
            ErrorCode.ALREADY_EXISTS,
            "volume " + volume.name() + " is published to " + host + " with another access mode",
            "stop the workload that uses the volume on that node first");
      }
      return Decision.reply(own.get());
    }
    requireEpoch(volume, record, epoch);
    refuseOthers(volume, record, access);
    if (attachmentTable.publicationsOf(host) >= hostLimit) {
      throw new KurveException(
          ErrorCode.NO_SPACE,
          "volume %s can't be published to %s, which has reached its limit of %s"
              .formatted(volume.name(), host, Count.of(hostLimit, "volume")),
          "use another node, or raise the limit of volumes per node");
    }
    Publication publication = new Publication(record.epoch() + 1, host, access);
    List<Publication> all = new ArrayList<>(record.publications());
    all.add(publication);
    return new Decision<>(List.of(new Change.Put(record.published(all))), () -> publication);
  }

  private void refuseOthers(VolumeRecord volume, ProvisionRecord record, Access access) {
    for (Publication other : record.publications()) {
      if (!volume.shared() || !access.manyHosts() || !other.access().manyHosts()) {
        throw new KurveException(
            ErrorCode.ATTACHED_ELSEWHERE,
            "volume %s is published to %s%s"
                .formatted(
                    volume.name(),
                    other.host(),
                    access.manyHosts() && !volume.shared()
                        ? " and was not created as a shared volume"
                        : ""),
            "stop the workload that uses the volume on that node; if the node is dead, taint it"
                + " out-of-service");
      }
    }
    if (volume.isMigratable() && record.publications().size() >= Volume.MAX_MIGRATION_HOSTS) {
      throw VolumeRules.thirdHost(
          volume, record.publications().stream().map(Publication::host).toList());
    }
    // The open of a shared volume waits for no fence: who had it must be gone before anybody comes.
    for (AttachmentEntry entry : entries(volume.id())) {
      if (record.publicationOf(entry.host()).isEmpty()) {
        throw new KurveException(
            entry.fencing() ? ErrorCode.IN_USE : ErrorCode.ATTACHED_ELSEWHERE,
            "volume %s is still attached to %s (%s%s)"
                .formatted(
                    volume.name(),
                    entry.host(),
                    entry.id(),
                    entry.fencing() ? ", being fenced" : ""),
            entry.fencing() ? "wait, or see `kurve cluster status`" : "detach it there");
      }
    }
  }

  private Decision<List<AttachmentId>> decideUnpublish(
      VolumeRecord volume, long epoch, Optional<String> host) {
    Predicate<String> meant = name -> host.map(name::equals).orElse(true);
    ProvisionRecord record = attachmentTable.provision(volume.id());
    List<Publication> staying =
        record.publications().stream().filter(one -> !meant.test(one.host())).toList();
    if (staying.size() < record.publications().size()) {
      requireEpoch(volume, record, epoch);
    }
    List<AttachmentEntry> entries = entries(volume.id());
    List<AttachmentEntry> after =
        entries.stream().map(one -> meant.test(one.host()) ? one.nowFencing() : one).toList();
    List<Change> changes = new ArrayList<>();
    changes.add(new Change.Put(record.published(staying)));
    if (!after.equals(entries)) {
      changes.add(new Change.Put(new AttachmentsRecord(volume.id(), after)));
    }
    return new Decision<>(
        changes,
        () ->
            entries.stream()
                .filter(one -> meant.test(one.host()))
                .map(AttachmentEntry::id)
                .toList());
  }

  private static void requireEpoch(VolumeRecord volume, ProvisionRecord record, long epoch) {
    if (record.epoch() != epoch) {
      throw new KurveException(
          ErrorCode.REFUSED,
          "volume %s was published or unpublished meanwhile (epoch %d, not %d)"
              .formatted(volume.name(), record.epoch(), epoch),
          "retry if the change is still needed");
    }
  }

  private Decision<Boolean> decideFileSystem(
      VolumeRecord volume, AttachmentId attachment, Volume.Formatted fileSystem, boolean whole) {
    requireHolder(volume, attachment);
    ProvisionRecord record = attachmentTable.provision(volume.id());
    Optional<Volume.Formatted> known = volume.formatted();
    if (known.isPresent()
        && (!known.get().equals(fileSystem) || (!whole && !record.fileSystemBegun()))) {
      throw new KurveException(
          ErrorCode.ALREADY_EXISTS,
          "volume %s has already been formatted (%s %s)"
              .formatted(volume.name(), known.get().fileSystem(), known.get().uuid()),
          "a volume is never formatted twice; use a new volume");
    }
    return new Decision<>(
        List.of(
            new Change.Put(volume.withFileSystem(fileSystem)),
            new Change.Put(record.withFileSystemBegun(!whole))),
        () -> true);
  }

  private List<AttachmentEntry> entries(VolumeId volume) {
    return attachmentTable.attachments(volume).record().entries();
  }

  private Provisioned describe(VolumeRecord volume) {
    ProvisionRecord record = attachmentTable.provision(volume.id());
    return new Provisioned(
        volumes.use(volume),
        record.retention(),
        record.fileSystemBegun(),
        record.epoch(),
        record.publications(),
        entries(volume.id()).stream()
            .flatMap(one -> reports.of(one.id()).map(text -> text + " on " + one.host()).stream())
            .findFirst(),
        context.table(SnapshotTable.class).firstId(volume.id()));
  }
}

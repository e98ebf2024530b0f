package io.kurve.mds.volume;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.OpenRequest;
import io.kurve.core.metadata.TakeOver;
import io.kurve.core.metadata.Volume;
import io.kurve.core.security.DataKey;
import io.kurve.core.security.WrappedKey;
import io.kurve.mds.cluster.Ids;
import io.kurve.mds.keys.DataKeys;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Change;
import io.kurve.mds.topology.MetastoreBehind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Who gets a volume, and when.
 *
 * <pre>
 *   nobody is in the way ------------------------------------------------> in the record: yours
 *   who is in the way may be taken over (silent, or named)
 *       --(1) one transaction: they are FENCING, the new one is in the record
 *       --(2) Fencing: all copysets ever granted admit the new one and none of them
 *       --(3) they are gone from the record -----------------------------> yours
 *   else: refused, naming the holder
 * </pre>
 *
 * The new one's id is told to nobody before (3), so nobody can use it earlier. Whoever asks again
 * under the same request id, here or at the next leader, finds the new one and waits for the rest;
 * should nobody ask again, the fences go on all the same.
 *
 * <p>A migratable volume admits a second host only beside a live one (rule 65). The open records
 * nothing until each other holder has renewed its lease since the open arrived, or may be taken
 * over.
 */
public final class AttachmentTakeover {
  private static final Logger LOG = LoggerFactory.getLogger(AttachmentTakeover.class);
  private static final Duration RENEWAL_POLL = Duration.ofMillis(100);

  /** Waiting opens must not fill the MDS's request slots, which the awaited renewals need. */
  private static final int MAX_WAITING_OPENS = 128;

  private final LeaderContext context;
  private final AttachmentTable attachmentTable;
  private final SnapshotTable snapshotTable;
  private final VolumeTable volumeTable;
  private final Volumes volumes;
  private final AttachmentLeases leases;
  private final Fencing fencing;
  private final MetastoreBehind behind;
  private final DataKeys dataKeys;
  private int waitingOpens;

  public AttachmentTakeover(
      LeaderContext context,
      Volumes volumes,
      AttachmentLeases leases,
      Fencing fencing,
      MetastoreBehind behind,
      DataKeys dataKeys) {
    this.context = context;
    this.attachmentTable = context.table(AttachmentTable.class);
    this.snapshotTable = context.table(SnapshotTable.class);
    this.volumeTable = context.table(VolumeTable.class);
    this.volumes = volumes;
    this.leases = leases;
    this.fencing = fencing;
    this.behind = behind;
    this.dataKeys = dataKeys;
  }

  private record Unwrapped(UUID id, DataKey key) {}

  CompletionStage<Opened> open(OpenRequest asked) {
    VolumeRules.label("a host name", asked.host());
    VolumeRules.label("a request id", asked.requestId());
    long arrivalNanos = context.loop().nanoTime();
    return unwrap(asked)
        .thenCompose(key -> admit(asked, key, arrivalNanos))
        .thenCompose(opened -> {
          leases.renew(opened.attachment());
          return alone(opened);
        });
  }

  private CompletionStage<Opened> admit(
      OpenRequest asked, Optional<Unwrapped> key, long arrivalNanos) {
    return context
        .gate()
        .write(() -> decide(asked, key, arrivalNanos))
        .thenCompose(opened ->
            opened.isPresent()
                ? CompletableFuture.completedStage(opened.get())
                : pause(asked, arrivalNanos).thenCompose(_ -> admit(asked, key, arrivalNanos)));
  }

  /** A lease ends the wait, unless a reload of the metadata has restarted all leases. */
  private CompletionStage<Void> pause(OpenRequest asked, long arrivalNanos) {
    Duration limit = context.timings().attachmentLease().plus(context.timings().deadline());
    if (waitingOpens >= MAX_WAITING_OPENS
        || context.loop().nanoTime() - arrivalNanos >= limit.toNanos()) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE,
          "volume %s is migratable, and its other host has not renewed its lease yet"
              .formatted(asked.volumeName()),
          "attach again; if that host is dead, add --take-over");
    }
    waitingOpens++;
    return context.after(RENEWAL_POLL).thenRun(() -> waitingOpens--);
  }

  /** Comes first, so that an open without a key neither attaches nor fences anything (rule S13). */
  private CompletionStage<Optional<Unwrapped>> unwrap(OpenRequest asked) {
    return context
        .gate()
        .read(() ->
            volumeTable
                .activeVolume(asked.volumeName())
                .filter(_ -> asked.supportsEncryption())
                .flatMap(volume -> volumeTable.keyOf(volume.id())))
        .thenCompose(wrapped ->
            wrapped.isEmpty()
                ? CompletableFuture.completedStage(Optional.empty())
                : dataKeys
                    .unwrap("volume " + asked.volumeName(), wrapped.get())
                    .thenApply(key -> Optional.of(new Unwrapped(wrapped.get().id(), key))));
  }

  private Optional<DataKey> keyFor(
      VolumeRecord volume, OpenRequest asked, Optional<Unwrapped> unwrapped) {
    Optional<UUID> needed = volumeTable.keyOf(volume.id()).map(WrappedKey::id);
    if (needed.isPresent() && !asked.supportsEncryption()) {
      throw new KurveException(
          ErrorCode.UNSUPPORTED,
          "volume "
              + volume.name()
              + " is encrypted, and the client on host "
              + asked.host()
              + " does not support encryption",
          "upgrade that client to Kurve 0.5.0 or later, and connect with TLS");
    }
    if (!needed.equals(unwrapped.map(Unwrapped::id))) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE,
          "another volume got the name " + volume.name() + " while it was being opened",
          "try again");
    }
    return unwrapped.map(Unwrapped::key);
  }

  /** The result is empty while the open has to wait for another holder's renewal. */
  private Decision<Optional<Opened>> decide(
      OpenRequest asked, Optional<Unwrapped> unwrapped, long arrivalNanos) {
    String volumeName = asked.volumeName();
    asked.takeOver().named().forEach(behind::check);
    VolumeRecord volume = volumes.active(volumeName);
    Optional<DataKey> key = keyFor(volume, asked, unwrapped);
    if (volume.isReader()) {
      SnapshotRecord shown =
          snapshotTable.originOf(snapshotTable.asClone(volume.id()).orElseThrow());
      shown.requireIntact(shown.name());
    }
    if (asked.mode() == AccessMode.SHARED && !volume.shared()) {
      throw VolumeRules.invalid(
          "volume " + volumeName + " is not shared",
          "open it exclusively, or create a shared volume");
    }
    if (volume.isMigratable() && !asked.comparesDigests()) {
      throw new KurveException(
          ErrorCode.UNSUPPORTED,
          "volume %s is migratable, and the client on host %s could overwrite the other host's sectors"
              .formatted(volumeName, asked.host()),
          "upgrade that client to Kurve 0.6.0 or later");
    }
    AttachmentsRecord record = attachmentTable.attachments(volume.id()).record();
    Optional<AttachmentEntry> own =
        record.entries().stream()
            .filter(entry ->
                entry.requestId().equals(asked.requestId()) && entry.host().equals(asked.host()))
            .findFirst();
    if (own.isPresent()) {
      if (own.get().fencing()) {
        throw Attachments.fenced(own.get().id());
      }
      return Decision.reply(Optional.of(opened(volume, own.get().id(), key)));
    }
    refuseUnpublished(volume, asked.host());
    List<AttachmentEntry> displaced = displaced(volume, record.entries(), asked);
    if (volume.isMigratable()
        && record.entries().stream()
            .filter(entry -> !entry.fencing() && !displaced.contains(entry))
            .anyMatch(entry -> !leases.hasHolderRenewedAfter(entry.id(), arrivalNanos))) {
      return Decision.reply(Optional.empty());
    }
    List<AttachmentEntry> entries = new ArrayList<>();
    for (AttachmentEntry entry : record.entries()) {
      entries.add(displaced.contains(entry) ? entry.nowFencing() : entry);
    }
    Ids.Taken id = context.ids().takeAttachment(asked.restricted());
    AttachmentId attachment = new AttachmentId(id.first());
    entries.add(
        new AttachmentEntry(
            attachment, asked.host(), asked.requestId(), asked.mode(), context.now(), false));
    List<Change> changes = new ArrayList<>(id.changes());
    changes.add(new Change.Put(new AttachmentsRecord(volume.id(), entries)));
    snapshotTable
        .asClone(volume.id())
        .filter(clone -> clone.unchanged() && mayWrite(volume, asked.host()))
        .ifPresent(clone -> changes.add(new Change.Put(clone.withUnchanged(false))));
    return new Decision<>(
        changes,
        () -> {
          displaced.forEach(entry -> logTakeOver(volume, entry, attachment, asked.host()));
          leases.created(attachment);
          return Optional.of(opened(volume, attachment, key));
        });
  }

  /**
   * The holders that must go.
   *
   * @throws KurveException ATTACHED_ELSEWHERE if the request may not take them over
   */
  private List<AttachmentEntry> displaced(
      VolumeRecord volume, List<AttachmentEntry> entries, OpenRequest asked) {
    List<AttachmentEntry> displaced = new ArrayList<>();
    List<AttachmentEntry> staying = new ArrayList<>();
    for (AttachmentEntry entry : entries) {
      boolean inTheWay =
          isInTheWay(entry, asked.mode())
              || (volume.isMigratable() && !entry.fencing() && leases.expired(entry.id()));
      boolean mayTake = mayTake(entry, asked.takeOver());
      if (inTheWay && !mayTake) {
        throw elsewhere(volume, entry, asked.host());
      }
      (inTheWay || (volume.isMigratable() && mayTake) ? displaced : staying).add(entry);
    }
    if (volume.isMigratable() && otherHosts(staying, asked).size() >= Volume.MAX_MIGRATION_HOSTS) {
      throw VolumeRules.thirdHost(volume, otherHosts(staying, asked));
    }
    return displaced;
  }

  private static List<String> otherHosts(List<AttachmentEntry> entries, OpenRequest asked) {
    return entries.stream()
        .filter(entry -> !entry.fencing() && !entry.host().equals(asked.host()))
        .map(AttachmentEntry::host)
        .distinct()
        .toList();
  }

  /** An open that comes after its host's unpublish would give the volume back to it (rule 33). */
  private void refuseUnpublished(VolumeRecord volume, String host) {
    ProvisionRecord provision = attachmentTable.provision(volume.id());
    if (provision.epoch() > 0 && provision.publicationOf(host).isEmpty()) {
      if (volume.isHidden()) {
        throw new KurveException(
            ErrorCode.ATTACHED_ELSEWHERE,
            "volume " + volume.name() + " belongs to a file system that is not assigned to " + host,
            "only the assigned metaserver can open it; use `kurve fs mount`");
      }
      throw new KurveException(
          ErrorCode.ATTACHED_ELSEWHERE,
          "volume " + volume.name() + " is managed by Kubernetes and is not published to " + host,
          "use it through its PersistentVolume");
    }
  }

  private boolean mayWrite(VolumeRecord volume, String host) {
    return attachmentTable
        .provision(volume.id())
        .publicationOf(host)
        .filter(publication -> publication.access().readOnly())
        .isEmpty();
  }

  private static boolean isInTheWay(AttachmentEntry entry, AccessMode mode) {
    return mode == AccessMode.EXCLUSIVE || entry.mode() == AccessMode.EXCLUSIVE;
  }

  private boolean mayTake(AttachmentEntry entry, TakeOver takeOver) {
    return takeOver.named().contains(entry.id())
        || (takeOver.silent() && (entry.fencing() || leases.expired(entry.id())));
  }

  private KurveException elsewhere(VolumeRecord volume, AttachmentEntry entry, String asking) {
    return new KurveException(
        ErrorCode.ATTACHED_ELSEWHERE,
        "volume "
            + volume.name()
            + " is attached: "
            + Volumes.holder(leases.describe(volume, entry)),
        "detach it there; if that host is dead or cut off, attach again when its lease has expired"
            + " ("
            + context.timings().attachmentLease().toSeconds()
            + " s after its last renewal), or immediately with `kurve volume attach "
            + volume.name()
            + " --host "
            + asking
            + " --take-over`");
  }

  private void logTakeOver(
      VolumeRecord volume, AttachmentEntry from, AttachmentId attachment, String host) {
    LOG.warn(
        "volume {}: host {} takes it over as {}: {}",
        volume.name(),
        host,
        attachment,
        Volumes.holder(leases.describe(volume, from)));
  }

  private Opened opened(VolumeRecord volume, AttachmentId attachment, Optional<DataKey> key) {
    return new Opened(
        volumeTable.describe(volume), attachment, context.timings().attachmentLease(), key);
  }

  /** Ends when all that it was taken over from are fenced. */
  private CompletionStage<Opened> alone(Opened opened) {
    List<AttachmentId> before = inTheWay(opened);
    if (before.isEmpty()) {
      return context.gate().read(() -> checked(opened));
    }
    return CompletableFuture.allOf(
            before.stream()
                .map(id -> fencing.awaitSoon(id, () -> late(opened, before)).toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new))
        .thenCompose(_ -> context.gate().read(() -> checked(opened)));
  }

  /** Who is being fenced and could still do harm. */
  private List<AttachmentId> inTheWay(Opened opened) {
    Optional<AttachmentEntry> own = entry(opened);
    return own.isEmpty()
        ? List.of()
        : entries(opened.volume().id()).stream()
            .filter(entry -> entry.fencing() && !entry.id().equals(opened.attachment()))
            .filter(entry -> opened.volume().isMigratable() || isInTheWay(entry, own.get().mode()))
            .map(AttachmentEntry::id)
            .toList();
  }

  /** It may have been taken over itself while it waited. */
  private Opened checked(Opened opened) {
    if (entry(opened).filter(entry -> !entry.fencing()).isEmpty()) {
      throw Attachments.fenced(opened.attachment());
    }
    List<AttachmentId> left = inTheWay(opened);
    if (!left.isEmpty()) {
      throw late(opened, left);
    }
    leases.renew(opened.attachment());
    return opened;
  }

  private Optional<AttachmentEntry> entry(Opened opened) {
    return entries(opened.volume().id()).stream()
        .filter(entry -> entry.id().equals(opened.attachment()))
        .findFirst();
  }

  private List<AttachmentEntry> entries(VolumeId volume) {
    return attachmentTable.attachments(volume).record().entries();
  }

  private KurveException late(Opened opened, List<AttachmentId> before) {
    return new KurveException(
        ErrorCode.UNAVAILABLE,
        "volume "
            + opened.volume().name()
            + " is being taken over, but "
            + before.getFirst()
            + " is not fenced yet: "
            + fencing.holdUp(before.getFirst()).orElse("the metadata store update")
            + " is blocking the fence",
        "the takeover continues automatically when the copyset has a quorum; attach again to wait"
            + " for it");
  }
}

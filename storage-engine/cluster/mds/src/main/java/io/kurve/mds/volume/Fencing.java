package io.kurve.mds.volume;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.VolumeId;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.leadership.Timeouts;
import io.kurve.mds.state.Change;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes attachments away, in the order that keeps data.
 *
 * <pre>
 *   OPEN --(1) one transaction--> FENCING --(2) grants without it on every copyset ever
 *    granted, each committed there, and its holder has stopped trusting "not mapped" and
 *    followers--> (3) removed from the record: FENCED, for good
 * </pre>
 *
 * From (1) on its look-ups and allocations are refused; until (3) nobody else gets the volume. All
 * of it resumes from the record after a restart.
 */
public final class Fencing {
  private static final Logger LOG = LoggerFactory.getLogger(Fencing.class);

  private final LeaderContext context;
  private final AttachmentTable attachmentTable;
  private final VolumeTable volumeTable;
  private final Grants grants;
  private final AttachmentLeases leases;
  private final Map<AttachmentId, CompletableFuture<Void>> underWay = new TreeMap<>();

  public Fencing(LeaderContext context, Grants grants, AttachmentLeases leases) {
    this.context = context;
    this.attachmentTable = context.table(AttachmentTable.class);
    this.volumeTable = context.table(VolumeTable.class);
    this.grants = grants;
    this.leases = leases;
  }

  /** Ends when the attachment is fenced, or with UNAVAILABLE if that takes too long for a call. */
  CompletionStage<Void> fenceSoon(AttachmentId attachment) {
    Supplier<KurveException> late = () -> late(attachment);
    return soon(
        context
            .gate()
            .write(() -> decide(attachment))
            .thenCompose(_ -> awaitSoon(attachment, late)),
        late);
  }

  /** Goes on with all that the records say is being fenced. */
  public void resume() {
    beingFenced(_ -> true).forEach(this::carryOn);
  }

  private List<AttachmentId> beingFenced(Predicate<VolumeId> volumes) {
    return volumeTable.volumes().keySet().stream()
        .filter(volumes)
        .flatMap(volume -> attachmentTable.attachments(volume).record().entries().stream())
        .filter(AttachmentEntry::fencing)
        .map(AttachmentEntry::id)
        .toList();
  }

  /** Ends when the begun fences of these volumes are committed, or as {@link #fenceSoon} does. */
  public CompletionStage<Void> awaitSoon(Predicate<VolumeId> volumes) {
    return CompletableFuture.allOf(
        beingFenced(volumes).stream()
            .map(attachment -> awaitSoon(attachment, () -> late(attachment)).toCompletableFuture())
            .toArray(CompletableFuture<?>[]::new));
  }

  /**
   * Ends when a begun fence is committed, or with {@code late} if that takes too long for a call.
   */
  CompletionStage<Void> awaitSoon(AttachmentId attachment, Supplier<KurveException> late) {
    return soon(sharedFence(attachment), late);
  }

  private CompletionStage<Void> soon(CompletionStage<Void> fence, Supplier<KurveException> late) {
    return Timeouts.within(context.loop(), context.timings().deadline(), fence, late);
  }

  private KurveException late(AttachmentId attachment) {
    return new KurveException(
        ErrorCode.UNAVAILABLE,
        attachment
            + " is revoked at the MDS but not fenced yet: "
            + holdUp(attachment).orElse("the metadata store update")
            + " is blocking the fence",
        "fencing continues automatically when the copyset has a quorum; repeat the request to wait"
            + " for it");
  }

  /** Why it takes longer: the copyset that has not committed it yet. */
  public Map<AttachmentId, String> holdUps() {
    Map<AttachmentId, String> holdUps = new LinkedHashMap<>();
    for (AttachmentId attachment : underWay.keySet()) {
      holdUp(attachment).ifPresent(why -> holdUps.put(attachment, why));
    }
    return holdUps;
  }

  Optional<String> holdUp(AttachmentId attachment) {
    return attachmentTable
        .volumeOf(attachment)
        .flatMap(volume -> grants.holdUp(volume, volumeTable.everGranted(volume)));
  }

  private Decision<Boolean> decide(AttachmentId attachment) {
    Optional<VolumeId> volume = attachmentTable.volumeOf(attachment);
    if (volume.isEmpty()) {
      return Decision.reply(false);
    }
    AttachmentsRecord record = attachmentTable.attachments(volume.get()).record();
    List<AttachmentEntry> entries = new ArrayList<>();
    boolean changed = false;
    for (AttachmentEntry entry : record.entries()) {
      boolean now = entry.id().equals(attachment) && !entry.fencing();
      changed |= now;
      entries.add(now ? entry.nowFencing() : entry);
    }
    return changed
        ? new Decision<>(
            List.of(new Change.Put(new AttachmentsRecord(record.volume(), entries))), () -> true)
        : Decision.reply(true);
  }

  /** Goes on with a fence that the record says has begun. */
  void carryOn(AttachmentId attachment) {
    var _ = sharedFence(attachment);
  }

  /** Can take days, and keeps its dependents until then. Only {@link #soon} may wait for it. */
  private CompletionStage<Void> sharedFence(AttachmentId attachment) {
    Optional<VolumeId> volume = attachmentTable.volumeOf(attachment);
    if (volume.isEmpty()) {
      return CompletableFuture.completedStage(null);
    }
    CompletableFuture<Void> running = underWay.get(attachment);
    if (running != null) {
      return running;
    }
    CompletableFuture<Void> done = new CompletableFuture<>();
    underWay.put(attachment, done);
    List<CopysetId> copysets = List.copyOf(volumeTable.everGranted(volume.get()));
    context.background(
        grants
            .ensure(volume.get(), copysets)
            .thenCompose(_ -> untilLeasesEnd(attachment))
            .thenCompose(_ -> context.gate().write(() -> remove(volume.get(), attachment)))
            .whenComplete((_, failure) -> {
              underWay.remove(attachment);
              leases.forget(attachment);
              if (failure == null) {
                boolean _ = done.complete(null);
              } else {
                LOG.warn("fencing {} stopped: {}", attachment, failure.toString());
                boolean _ = done.completeExceptionally(failure);
              }
            }));
    return done;
  }

  /** No grant refuses a read of an unmapped segment, nor one from a follower that lags. */
  private CompletionStage<Void> untilLeasesEnd(AttachmentId attachment) {
    Duration notMapped = leases.untilNotMappedIsForgotten(attachment);
    return context.after(
        Collections.max(List.of(notMapped, leases.untilLocalReadsEnd(attachment))));
  }

  private Decision<Boolean> remove(VolumeId volume, AttachmentId attachment) {
    AttachmentsRecord record = attachmentTable.attachments(volume).record();
    List<AttachmentEntry> left =
        record.entries().stream().filter(h -> !h.id().equals(attachment)).toList();
    return left.size() == record.entries().size()
        ? Decision.reply(false)
        : new Decision<>(List.of(new Change.Put(new AttachmentsRecord(volume, left))), () -> true);
  }
}

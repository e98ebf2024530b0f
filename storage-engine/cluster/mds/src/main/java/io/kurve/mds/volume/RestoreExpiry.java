package io.kurve.mds.volume;

import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.RestoreVolumeNames;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.leadership.RepeatedTask;
import io.kurve.mds.state.Versioned;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the volumes of abandoned restores to the recycle bin (rule R14).
 *
 * <p>The age is measured on the wall clock, so that it survives a change of leader. A clock that
 * jumps can therefore end an interrupted restore early, but never a running or a complete one.
 */
public final class RestoreExpiry {
  private static final Logger LOG = LoggerFactory.getLogger(RestoreExpiry.class);
  private static final Duration INTERVAL = Duration.ofMinutes(10);

  /** As for incomplete backups. */
  private static final Duration MAX_IDLE_TIME = Duration.ofDays(7);

  private final LeaderContext context;
  private final VolumeTable table;
  private final Volumes volumes;
  private final BooleanSupplier metadataIsCurrent;
  private final RepeatedTask task;
  private final Map<VolumeId, Instant> lastOpen = new TreeMap<>();

  /**
   * @param metadataIsCurrent false while the metadata store may be an outdated copy, in which a
   *     complete volume still has its temporary name
   */
  public RestoreExpiry(LeaderContext context, Volumes volumes, BooleanSupplier metadataIsCurrent) {
    this.context = context;
    this.table = context.table(VolumeTable.class);
    this.volumes = volumes;
    this.metadataIsCurrent = metadataIsCurrent;
    this.task = new RepeatedTask(context, INTERVAL, this::tick);
  }

  /** Whenever the image has been read. */
  public void resume() {
    // Running restores need time to find a new leader.
    task.startAfterPause();
  }

  private CompletionStage<Void> tick() {
    return context
        .gate()
        .read(this::findExpired)
        .thenCompose(expired -> allOf(expired.stream().map(this::delete)))
        .whenComplete((_, failure) -> {
          if (failure != null) {
            LOG.warn(
                "removing abandoned restores is delayed: {}",
                LeaderContext.cause(failure).getMessage());
          }
        });
  }

  private List<VolumeUse> findExpired() {
    List<VolumeUse> unfinished =
        table.volumes().values().stream()
            .map(Versioned::record)
            .filter(this::isUnfinished)
            .map(volumes::use)
            .toList();
    lastOpen.keySet().retainAll(table.volumes().keySet());
    Instant now = context.now();
    // An undeleted volume gets another week, or it would return to the recycle bin at once.
    table.volumes().values().stream()
        .map(Versioned::record)
        .filter(volume -> volume.binned().isPresent())
        .forEach(volume -> lastOpen.put(volume.id(), now));
    List<VolumeUse> open = unfinished.stream().filter(RestoreExpiry::isOpen).toList();
    open.forEach(use -> lastOpen.put(use.volume().id(), now));
    // The running restore of a file system has a detached volume too.
    if (!open.isEmpty() || !metadataIsCurrent.getAsBoolean()) {
      return List.of();
    }
    return unfinished.stream()
        .filter(use -> lastUse(use).plus(MAX_IDLE_TIME).isBefore(now))
        .toList();
  }

  /** A killed attempt leaves its attachment, so a new leader knows when that attempt began. */
  private Instant lastUse(VolumeUse use) {
    return Stream.concat(
            Stream.of(lastOpen.getOrDefault(use.volume().id(), use.volume().created())),
            use.attachments().stream().map(Attachment::since))
        .max(Comparator.naturalOrder())
        .orElseThrow();
  }

  private boolean isUnfinished(VolumeRecord volume) {
    return volume.state() == Volume.State.ACTIVE
        && volume.requestId().startsWith(RestoreVolumeNames.REQUEST_PREFIX)
        && RestoreVolumeNames.isUnfinished(volume.name())
        // The restore may have completed after the metadata was copied.
        && !volumes.isRecovered(volume)
        && context.table(AttachmentTable.class).provision(volume.id()).publications().isEmpty();
  }

  private static boolean isOpen(VolumeUse use) {
    return use.attachments().stream().anyMatch(one -> one.state() == Attachment.State.OPEN);
  }

  private CompletionStage<Void> delete(VolumeUse use) {
    Volume volume = use.volume();
    LOG.info("deleting volume {}, because its restore was abandoned a week ago", volume.name());
    return allOf(use.attachments().stream().map(Attachment::id).map(volumes::fence))
        // A repeated command may have completed the restore during the fence.
        .thenCompose(_ -> volumes.deleteIf(volume.id(), this::isUnfinished))
        .thenRun(() -> lastOpen.put(volume.id(), context.now()));
  }

  private static CompletionStage<Void> allOf(Stream<CompletionStage<Void>> stages) {
    return CompletableFuture.allOf(
        stages.map(CompletionStage::toCompletableFuture).toArray(CompletableFuture<?>[]::new));
  }
}

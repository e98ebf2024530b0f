package io.kurve.mds.space;

import io.kurve.core.id.CopysetId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.metadata.Volume;
import io.kurve.core.time.EventLoop;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.volume.AttachmentTable;
import io.kurve.mds.volume.LostData;
import io.kurve.mds.volume.SegmentRecord;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.VolumeTable;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Returns the empty segments of detached volumes to the pool, one volume at a time.
 *
 * <pre>
 *   (1) the volume is idle: note the revision of its attachments
 *   (2) ask its copysets for their chunks, until each segment is known to have a chunk or to be empty
 *   (3) one transaction: if the volume is still idle at the same revision, unmap the empty segments
 * </pre>
 *
 * Clients keep a mapping for as long as they are attached, and an attachment leaves the record only
 * when every copyset has fenced it. Nobody can therefore write between (1) and (3) without changing
 * the revision. Snapshots and clones find their data through the segments, so their volumes are
 * never idle.
 */
public final class EmptySegments {
  private static final Logger LOG = LoggerFactory.getLogger(EmptySegments.class);
  private static final Duration LOOK_INTERVAL = Duration.ofSeconds(5);

  /**
   * Chunks can still go after a check, while copysets fold deleted snapshots. The pause between the
   * checks of an idle volume doubles from the first to the longest.
   */
  private static final Duration FIRST_PAUSE = Duration.ofSeconds(15);

  private static final Duration LONGEST_PAUSE = Duration.ofHours(6);

  /** Below the number of writes that a transaction takes. */
  private static final int SEGMENTS_AT_ONCE = 100;

  private final LeaderContext context;
  private final AttachmentTable attachmentTable;
  private final ClusterTable clusterTable;
  private final SnapshotTable snapshotTable;
  private final VolumeTable volumeTable;
  private final ChunkLists chunkLists;
  private final BooleanSupplier metadataIsCurrent;
  private final Map<VolumeId, Check> lastChecks = new TreeMap<>();
  private boolean started;

  private record Check(VolumeId volume, long revision, long atNanos, long pauseNanos) {}

  /**
   * @param metadataIsCurrent false while the metadata store may be an outdated copy, which does not
   *     know every attachment and snapshot
   */
  public EmptySegments(
      LeaderContext context, FailureDetector detector, BooleanSupplier metadataIsCurrent) {
    this.context = context;
    this.attachmentTable = context.table(AttachmentTable.class);
    this.clusterTable = context.table(ClusterTable.class);
    this.snapshotTable = context.table(SnapshotTable.class);
    this.volumeTable = context.table(VolumeTable.class);
    this.chunkLists = new ChunkLists(context, detector);
    this.metadataIsCurrent = metadataIsCurrent;
  }

  /** Called whenever the image has been read. */
  public void resume() {
    if (!started) {
      started = true;
      lookLater();
    }
  }

  private void lookLater() {
    if (!context.gate().ended()) {
      EventLoop.Timer _ = context.loop().schedule(LOOK_INTERVAL, () -> checkNext(due()));
    }
  }

  private Deque<VolumeId> due() {
    lastChecks.values().removeIf(check -> !isUnchanged(check));
    long now = context.loop().nanoTime();
    return volumeTable.volumes().keySet().stream()
        .filter(volume -> isIdle(volume) && !volumeTable.segmentsOf(volume).isEmpty())
        .filter(volume -> {
          Check last = lastChecks.get(volume);
          return last == null || now - last.atNanos() >= last.pauseNanos();
        })
        .collect(Collectors.toCollection(ArrayDeque::new));
  }

  private void checkNext(Deque<VolumeId> due) {
    VolumeId volume = due.poll();
    if (volume == null || context.gate().ended()) {
      lookLater();
      return;
    }
    context.background(
        context
            .gate()
            .read(() -> check(volume))
            .thenCompose(Function.identity())
            .whenCompleteAsync(
                (_, failure) -> {
                  if (failure != null) {
                    LOG.info(
                        "{} will be checked for empty segments later: {}",
                        volume,
                        LeaderContext.cause(failure).getMessage());
                  }
                  checkNext(due);
                },
                context.loop()));
  }

  private CompletionStage<Void> check(VolumeId volume) {
    if (!isIdle(volume)) {
      return CompletableFuture.completedStage(null);
    }
    Check last = lastChecks.get(volume);
    Check check =
        new Check(
            volume,
            attachmentTable.attachments(volume).revision(),
            context.loop().nanoTime(),
            last == null
                ? FIRST_PAUSE.toNanos()
                : Math.min(2 * last.pauseNanos(), LONGEST_PAUSE.toNanos()));
    lastChecks.put(volume, check);
    return findEmpty(volume, List.copyOf(volumeTable.segmentsOf(volume).values()), new TreeSet<>())
        .thenCompose(empty -> unmap(check, empty));
  }

  private boolean isIdle(VolumeId id) {
    return clusterTable.format() >= ClusterFormat.WITH_SNAPSHOTS
        // A file system counts on the space that its volumes have reserved.
        && volumeTable
            .volume(id)
            .filter(volume -> volume.state() == Volume.State.ACTIVE && !volume.isInternal())
            .isPresent()
        && attachmentTable.attachments(id).record().entries().isEmpty()
        && !snapshotTable.hasSnapshots(id)
        && snapshotTable.asClone(id).isEmpty()
        // A segment that such a volume returned would count as lost.
        && !new LostData(context.image()).hasUnknownSegments(id);
  }

  private boolean isUnchanged(Check check) {
    return isIdle(check.volume())
        && attachmentTable.attachments(check.volume()).revision() == check.revision();
  }

  /** One copyset usually has a chunk of most segments, so a full volume takes few questions. */
  private CompletionStage<List<SegmentRecord>> findEmpty(
      VolumeId volume, List<SegmentRecord> candidates, Set<CopysetId> asked) {
    Optional<CopysetId> next =
        candidates.stream()
            .flatMap(segment -> segment.map().copysets().stream())
            .filter(copyset -> !asked.contains(copyset))
            .findFirst();
    if (next.isEmpty()) {
      return CompletableFuture.completedStage(candidates);
    }
    asked.add(next.get());
    // A dead copyset must fail the check: its segments would read as zeros once unmapped.
    return chunkLists
        .of(next.get(), volume)
        .thenCompose(ids -> {
          TreeSet<Long> chunks = new TreeSet<>(ids);
          return findEmpty(
              volume,
              candidates.stream().filter(segment -> hasNone(segment.map(), chunks)).toList(),
              asked);
        });
  }

  private static boolean hasNone(SegmentMap segment, TreeSet<Long> chunks) {
    long first = segment.firstChunk().value();
    return chunks.subSet(first, first + Geometry.CHUNKS_PER_SEGMENT).isEmpty();
  }

  private CompletionStage<Void> unmap(Check check, List<SegmentRecord> empty) {
    return context
        .gate()
        .write(() -> decideUnmap(check, empty))
        .thenCompose(count -> {
          if (count == 0) {
            return CompletableFuture.completedStage(null);
          }
          LOG.info("{} empty segments of {} are returned to the pool", count, check.volume());
          return unmap(check, empty);
        });
  }

  private Decision<Integer> decideUnmap(Check check, List<SegmentRecord> empty) {
    if (!isUnchanged(check) || !metadataIsCurrent.getAsBoolean()) {
      return Decision.reply(0);
    }
    Map<Long, SegmentRecord> mapped = volumeTable.segmentsOf(check.volume());
    List<SegmentRecord> next =
        empty.stream()
            .filter(segment -> segment.equals(mapped.get(segment.map().index())))
            .limit(SEGMENTS_AT_ONCE)
            .toList();
    return next.isEmpty()
        ? Decision.reply(0)
        : new Decision<>(volumeTable.unmapping(check.volume(), next), next::size);
  }
}

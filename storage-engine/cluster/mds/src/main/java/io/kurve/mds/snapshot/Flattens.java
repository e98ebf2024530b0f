package io.kurve.mds.snapshot;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.metadata.SnapshotStep;
import io.kurve.core.metadata.Volume;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Change;
import io.kurve.mds.volume.CloneRecord;
import io.kurve.mds.volume.CloneRecord.Phase;
import io.kurve.mds.volume.SegmentRecord;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.mds.volume.VolumeTable;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes clones independent of their origins.
 *
 * <pre>
 *   READY --asked for, or due--> FLATTENING --Flatten, chunk by chunk
 *     --> DropOrigin in every copyset --all succeeded--> the clone record is removed
 * </pre>
 *
 * Clones take turns, one step each, so a clone that is stuck delays no other. The position is in
 * memory only: a new leader starts at the first chunk, and finished chunks answer at once.
 */
final class Flattens {
  private static final Logger LOG = LoggerFactory.getLogger(Flattens.class);
  private static final int DEEPEST_CHAIN = 8;
  private static final int STEPS_AT_ONCE = 4;
  private static final Duration PAUSE_WITHOUT_PROGRESS = Duration.ofMillis(200);

  /** Below the number of writes that a transaction takes. */
  private static final int STARTS_AT_ONCE = 100;

  private final LeaderContext context;
  private final SnapshotTable snapshotTable;
  private final VolumeTable volumeTable;
  private final Catalog catalog;
  private final CopysetCalls calls;
  private final Map<VolumeId, Job> jobs = new TreeMap<>();
  private final Deque<Job> queue = new ArrayDeque<>();
  private int stepsInFlight;

  Flattens(LeaderContext context, Catalog catalog, CopysetCalls calls) {
    this.context = context;
    this.snapshotTable = context.table(SnapshotTable.class);
    this.volumeTable = context.table(VolumeTable.class);
    this.catalog = catalog;
    this.calls = calls;
  }

  private static final class Job {
    final VolumeId volume;

    /** The copysets that have forgotten the origin. */
    final Set<CopysetKey> confirmed = new TreeSet<>();

    long nextChunk;

    Job(VolumeId volume) {
      this.volume = volume;
    }
  }

  Decision<Boolean> decideStart(VolumeId volume) {
    return start(
        snapshotTable.asClone(catalog.userVolume(volume).id()).stream()
            .filter(clone -> clone.phase() == Phase.READY));
  }

  /** Starts to flatten the clones that need it without being asked. */
  Decision<Boolean> decideStartDue() {
    return start(snapshotTable.clones().stream().filter(this::isDue).limit(STARTS_AT_ONCE));
  }

  static Decision<Boolean> start(Stream<CloneRecord> clones) {
    return new Decision<>(
        clones.<Change>map(clone -> new Change.Put(clone.in(Phase.FLATTENING))).toList(),
        () -> true);
  }

  private boolean isDue(CloneRecord clone) {
    VolumeRecord volume = volumeTable.volume(clone.volume()).orElseThrow();
    boolean inUse =
        volume.state() == Volume.State.ACTIVE
            || snapshotTable.snapshotsOf(volume.id()).stream().anyMatch(Catalog::isListed);
    return clone.phase() == Phase.READY
        && (!volume.isInternal() || volume.isHidden())
        && inUse
        && (depth(clone) > DEEPEST_CHAIN || keepsReplacedVolume(clone));
  }

  /** Up to the first ancestor that will be independent soon. */
  private int depth(CloneRecord clone) {
    return (int)
        Stream.iterate(
                Optional.of(clone),
                link -> link.filter(found -> found.phase() != Phase.FLATTENING).isPresent(),
                link -> link.flatMap(found -> snapshotTable.asClone(found.origin().volume())))
            .count();
  }

  /** After a rollback, the replaced volume would otherwise outlive its last snapshot for good. */
  private boolean keepsReplacedVolume(CloneRecord clone) {
    VolumeId origin = clone.origin().volume();
    return snapshotTable.firstId(origin).equals(snapshotTable.firstId(clone.volume()))
        && snapshotTable.snapshotsOf(origin).stream().noneMatch(Catalog::isListed);
  }

  /** Present while the clone is being flattened. */
  Optional<Integer> percent(CloneRecord clone) {
    if (clone.phase() != Phase.FLATTENING) {
      return Optional.empty();
    }
    Job job = jobs.get(clone.volume());
    SortedMap<Long, SegmentRecord> segments = volumeTable.segmentsOf(clone.volume());
    if (job == null || segments.isEmpty()) {
      return Optional.of(0);
    }
    long doneChunks =
        (long) segments.headMap(job.nextChunk / Geometry.CHUNKS_PER_SEGMENT).size()
                * Geometry.CHUNKS_PER_SEGMENT
            + job.nextChunk % Geometry.CHUNKS_PER_SEGMENT;
    long allChunks =
        volumeTable.describe(volumeTable.volume(clone.volume()).orElseThrow()).mappedBytes()
            / Geometry.CHUNK_BYTES;
    return Optional.of((int) Math.min(99, 100 * doneChunks / Math.max(1, allChunks)));
  }

  /** Works on every clone whose record says FLATTENING. */
  void resume() {
    for (CloneRecord clone : snapshotTable.clones()) {
      if (!jobs.containsKey(clone.volume()) && isWanted(clone.volume())) {
        Job job = new Job(clone.volume());
        jobs.put(job.volume, job);
        queue.add(job);
      }
    }
    pump();
  }

  private boolean isWanted(VolumeId volume) {
    return snapshotTable
            .asClone(volume)
            .filter(clone -> clone.phase() == Phase.FLATTENING)
            .isPresent()
        && !snapshotTable.isPurgeable(volumeTable.volume(volume).orElseThrow());
  }

  private void pump() {
    while (stepsInFlight < STEPS_AT_ONCE && !queue.isEmpty() && !context.gate().ended()) {
      Job job = queue.remove();
      if (isWanted(job.volume)) {
        stepsInFlight++;
        context.background(
            step(job)
                .whenComplete((advanced, failure) -> {
                  if (failure != null) {
                    LOG.warn(
                        "flattening {} is delayed: {}",
                        job.volume,
                        LeaderContext.cause(failure).getMessage());
                  }
                  requeue(
                      job, failure == null && advanced ? Duration.ZERO : PAUSE_WITHOUT_PROGRESS);
                }));
      } else {
        jobs.remove(job.volume);
      }
    }
  }

  private void requeue(Job job, Duration pause) {
    stepsInFlight--;
    context.background(
        context
            .after(pause)
            .thenRun(() -> {
              queue.add(job);
              pump();
            }));
  }

  /** Ends with whether the job has advanced. */
  private CompletionStage<Boolean> step(Job job) {
    VolumeRecord volume = volumeTable.volume(job.volume).orElseThrow();
    SortedMap<Long, SegmentRecord> left =
        volumeTable.segmentsOf(job.volume).tailMap(job.nextChunk / Geometry.CHUNKS_PER_SEGMENT);
    if (left.isEmpty() || job.nextChunk >= volume.sizeBytes() / Geometry.CHUNK_BYTES) {
      return dropOrigin(job, snapshotTable.lineage(volume));
    }
    SegmentMap segment = left.firstEntry().getValue().map();
    long index = Math.max(job.nextChunk, segment.index() * Geometry.CHUNKS_PER_SEGMENT);
    int place = (int) (index % Geometry.CHUNKS_PER_SEGMENT);
    CopysetId copyset = segment.copysets().get(place);
    if (calls.isDead(copyset)) {
      job.nextChunk = index + 1;
      return CompletableFuture.completedStage(true);
    }
    if (!calls.hasQuorum(copyset)) {
      return CompletableFuture.completedStage(false);
    }
    SnapshotStep flatten =
        new SnapshotStep.Flatten(new ChunkAddress(job.volume, index, segment.chunk(place)));
    return calls
        .step(copyset, snapshotTable.lineage(volume), flatten)
        .thenApply(answer -> {
          job.nextChunk = answer.value() ? index + 1 : index;
          return answer.value();
        });
  }

  private CompletionStage<Boolean> dropOrigin(Job job, Lineage lineage) {
    return CopysetCalls.all(
            unconfirmed(job).stream()
                .filter(calls::hasQuorum)
                .map(copyset -> calls.step(copyset, lineage, new SnapshotStep.DropOrigin())))
        .thenCompose(answers -> {
          for (CopysetCalls.Answer<Boolean> answer : answers) {
            if (answer.value()) {
              job.confirmed.add(answer.copyset());
            } else {
              job.nextChunk = 0;
            }
          }
          return context.gate().write(() -> decideRelease(job));
        });
  }

  private List<CopysetId> unconfirmed(Job job) {
    return calls.unconfirmed(volumeTable.everGranted(job.volume), job.confirmed);
  }

  /** The clone may have mapped a segment in another copyset since DropOrigin was sent. */
  private Decision<Boolean> decideRelease(Job job) {
    Optional<CloneRecord> clone = snapshotTable.asClone(job.volume);
    return clone.isPresent() && unconfirmed(job).isEmpty()
        ? new Decision<>(List.of(new Change.Remove(clone.get())), () -> true)
        : Decision.reply(false);
  }
}

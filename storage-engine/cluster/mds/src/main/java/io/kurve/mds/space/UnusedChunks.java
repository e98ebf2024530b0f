package io.kurve.mds.space;

import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.leadership.RepeatedTask;
import io.kurve.mds.state.Versioned;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.volume.LostData;
import io.kurve.mds.volume.SegmentRecord;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.mds.volume.VolumeTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Releases the reservations that destroyed volumes no longer need (rule 9, ADR 223).
 *
 * <p>A volume that stays for its snapshots is never written again. It gains a chunk only by
 * flattening, and only where one of its origins has a chunk. All other chunks of its segments are
 * <i>unused</i>. Only the copysets know which those are, so each leader asks them anew.
 */
public final class UnusedChunks {
  private static final Duration LOOK_INTERVAL = Duration.ofSeconds(1);

  /** Chunks also go when deleted snapshots are folded, so surveys repeat with growing pauses. */
  private static final Duration FIRST_PAUSE = Duration.ofMinutes(1);

  private static final Duration MAX_PAUSE = Duration.ofHours(6);

  private final LeaderContext context;
  private final SnapshotTable snapshotTable;
  private final VolumeTable volumeTable;
  private final ChunkLists chunkLists;
  private final BooleanSupplier metadataIsCurrent;
  private final RepeatedTask task;
  private final Map<VolumeId, LastSurvey> lastSurveys = new TreeMap<>();

  private record LastSurvey(int snapshots, long atNanos, long pauseNanos) {}

  /**
   * A survey's result.
   *
   * @param unused the places of the unused chunks, by segment
   * @param isComplete false if some chunks count as used only because their copyset is unknown
   */
  public record Found(Map<Long, BitSet> unused, boolean isComplete) {
    public static final Found NOTHING = new Found(Map.of(), false);

    public long bytes() {
      return Geometry.CHUNK_BYTES * unused.values().stream().mapToLong(BitSet::cardinality).sum();
    }
  }

  public UnusedChunks(
      LeaderContext context, FailureDetector detector, BooleanSupplier metadataIsCurrent) {
    this.context = context;
    this.snapshotTable = context.table(SnapshotTable.class);
    this.volumeTable = context.table(VolumeTable.class);
    this.chunkLists = new ChunkLists(context, detector);
    this.metadataIsCurrent = metadataIsCurrent;
    this.task = new RepeatedTask(context, LOOK_INTERVAL, this::releaseDue);
  }

  /** Called whenever the image has been read, which forgets all releases. */
  public void resume() {
    lastSurveys.clear();
    task.start();
  }

  /** Has no effect unless the volume is destroyed. */
  public void release(VolumeId volume, Found found) {
    found.unused().forEach((segment, places) -> volumeTable.release(volume, segment, places));
  }

  private CompletionStage<Void> releaseDue() {
    lastSurveys.keySet().retainAll(volumeTable.volumes().keySet());
    CompletionStage<Void> all = CompletableFuture.completedStage(null);
    if (metadataIsCurrent.getAsBoolean()) {
      for (VolumeId volume : due()) {
        all =
            all.thenComposeAsync(_ -> survey(volume), context.loop())
                .thenAccept(found -> conclude(volume, found));
      }
    }
    return all;
  }

  private List<VolumeId> due() {
    long now = context.loop().nanoTime();
    return volumeTable.volumes().values().stream()
        .map(Versioned::record)
        .filter(snapshotTable::retains)
        .map(VolumeRecord::id)
        .filter(volume ->
            lastSurvey(volume).filter(last -> now - last.atNanos() < last.pauseNanos()).isEmpty())
        .toList();
  }

  /** Empty if the volume has lost a snapshot since. */
  private Optional<LastSurvey> lastSurvey(VolumeId volume) {
    return Optional.ofNullable(lastSurveys.get(volume))
        .filter(last -> last.snapshots() == snapshotTable.snapshotsOf(volume).size());
  }

  private void conclude(VolumeId volume, Found found) {
    release(volume, found);
    long doubled = 2 * lastSurvey(volume).map(LastSurvey::pauseNanos).orElse(0L);
    long pause =
        found.isComplete()
            ? Math.clamp(doubled, FIRST_PAUSE.toNanos(), MAX_PAUSE.toNanos())
            : Math.clamp(doubled, LOOK_INTERVAL.toNanos(), FIRST_PAUSE.toNanos());
    lastSurveys.put(
        volume,
        new LastSurvey(snapshotTable.snapshotsOf(volume).size(), context.loop().nanoTime(), pause));
  }

  /** The result holds for as long as nobody attaches the volume. */
  public CompletionStage<Found> survey(VolumeId volume) {
    List<VolumeId> chain = withOrigins(volume);
    List<CopysetId> live = new LostData(context.image()).liveCopysets(volume);
    Set<CopysetId> answered = new HashSet<>(live);
    Set<Long> held = new HashSet<>();
    List<CompletableFuture<?>> calls = new ArrayList<>();
    for (CopysetId copyset : live) {
      for (VolumeId member : chain) {
        calls.add(
            chunkLists
                .of(copyset, member)
                .thenApply(held::addAll)
                .exceptionallyCompose(failure ->
                    LeaderContext.cause(failure) instanceof KurveException
                        ? CompletableFuture.completedStage(answered.remove(copyset))
                        : CompletableFuture.failedStage(failure))
                .toCompletableFuture());
      }
    }
    return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))
        .thenApply(_ ->
            // A flatten that has ended meanwhile may have moved chunks between two answers.
            withOrigins(volume).equals(chain)
                ? new Found(unused(chain, answered, held), answered.size() == live.size())
                : Found.NOTHING);
  }

  private List<VolumeId> withOrigins(VolumeId volume) {
    return Stream.iterate(
            Optional.of(volume),
            Optional::isPresent,
            link -> link.flatMap(snapshotTable::asClone).map(clone -> clone.origin().volume()))
        .flatMap(Optional::stream)
        .toList();
  }

  private Map<Long, BitSet> unused(List<VolumeId> chain, Set<CopysetId> answered, Set<Long> held) {
    long endChunk =
        volumeTable.volume(chain.getFirst()).map(VolumeRecord::sizeBytes).orElse(0L)
            / Geometry.CHUNK_BYTES;
    Map<Long, BitSet> unused = new TreeMap<>();
    for (SegmentRecord segment : volumeTable.segmentsOf(chain.getFirst()).values()) {
      long index = segment.map().index();
      List<SegmentMap> maps =
          chain.stream()
              .flatMap(member -> Stream.ofNullable(volumeTable.segmentsOf(member).get(index)))
              .map(SegmentRecord::map)
              .toList();
      BitSet places = new BitSet();
      long chunks = endChunk - index * Geometry.CHUNKS_PER_SEGMENT;
      for (int place = 0; place < Math.min(chunks, Geometry.CHUNKS_PER_SEGMENT); place++) {
        places.set(
            place,
            answered.contains(segment.map().copysets().get(place)) && !isHeld(maps, place, held));
      }
      if (!places.isEmpty()) {
        unused.put(index, places);
      }
    }
    return unused;
  }

  private static boolean isHeld(List<SegmentMap> maps, int place, Set<Long> held) {
    return maps.stream().anyMatch(map -> held.contains(map.chunk(place).value()));
  }
}

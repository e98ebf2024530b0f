package io.kurve.mds.space;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Lineage.Origin;
import io.kurve.core.metadata.SharedFileSystem.Report;
import io.kurve.core.metadata.SpaceUsage;
import io.kurve.core.metadata.SpaceUsage.OfVolume;
import io.kurve.core.metadata.VolumeUsage;
import io.kurve.core.time.EventLoop;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.topology.LeaderCall;
import io.kurve.mds.topology.TopologyTable;
import io.kurve.mds.volume.SnapshotRecord;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.VolumeTable;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Asks the copysets' leaders what each volume holds, and adds up their answers. Callers that arrive
 * during a survey share its result.
 */
public final class UsageSurvey implements SpaceUsage {
  /** Leaves time to reply within the two seconds that {@link SpaceUsage} allows. */
  private static final Duration LIMIT = Duration.ofMillis(1800);

  /** Bounds the answers that wait in memory. */
  private static final int QUESTIONS_AT_ONCE = 256;

  private static final OfVolume NOTHING = new OfVolume(0, 0);

  private final LeaderContext context;
  private final SnapshotTable snapshotTable;
  private final TopologyTable topologyTable;
  private final VolumeTable volumeTable;
  private final FailureDetector detector;
  private @Nullable CompletableFuture<Report> running;

  public UsageSurvey(LeaderContext context, FailureDetector detector) {
    this.context = context;
    this.snapshotTable = context.table(SnapshotTable.class);
    this.topologyTable = context.table(TopologyTable.class);
    this.volumeTable = context.table(VolumeTable.class);
    this.detector = detector;
  }

  /** The usage is empty if the copyset did not answer, or its leader runs older software. */
  private record Answer(Optional<List<VolumeUsage>> usage) {}

  /** Answers are added up as they come: together they can list tens of millions of parts. */
  private static final class Survey {
    private final long endNanos;
    private final Deque<CopysetRecord> unasked;
    private final Set<CopysetId> unanswered = new HashSet<>();
    private final Map<VolumeId, OfVolume> volumes = new HashMap<>();
    private final Map<Origin, Long> snapshotBytes = new HashMap<>();
    private final CompletableFuture<Survey> done = new CompletableFuture<>();
    private int open;

    private Survey(long endNanos, List<CopysetRecord> copysets) {
      this.endNanos = endNanos;
      this.unasked = new ArrayDeque<>(copysets);
      copysets.forEach(copyset -> unanswered.add(copyset.copyset().id()));
    }

    private void add(CopysetId copyset, List<VolumeUsage> parts) {
      unanswered.remove(copyset);
      for (VolumeUsage part : parts) {
        volumes.merge(
            part.volume(), new OfVolume(part.heldBytes(), part.allocatedBytes()), UsageSurvey::sum);
        part.snapshotBytes()
            .forEach((epoch, bytes) ->
                snapshotBytes.merge(new Origin(part.volume(), epoch), bytes, Long::sum));
      }
    }
  }

  @Override
  public CompletionStage<Report> usage() {
    if (running == null || running.isDone()) {
      running =
          context
              .gate()
              .read(this::begin)
              .thenCompose(survey -> survey.done)
              .thenCompose(survey -> context.gate().read(() -> report(survey)))
              .toCompletableFuture();
    }
    return running;
  }

  private Survey begin() {
    Survey survey =
        new Survey(
            context.loop().nanoTime() + LIMIT.toNanos(),
            topologyTable.copysets().values().stream()
                .filter(copyset -> volumeTable.mappedChunks(copyset.copyset().id()) > 0)
                .toList());
    survey.unasked.removeIf(copyset -> !detector.hasQuorumLately(copyset));
    askMore(survey);
    return survey;
  }

  private void askMore(Survey survey) {
    Duration left = Duration.ofNanos(survey.endNanos - context.loop().nanoTime());
    while (left.isPositive() && survey.open < QUESTIONS_AT_ONCE && !survey.unasked.isEmpty()) {
      CopysetId id = survey.unasked.remove().copyset().id();
      survey.open++;
      context.background(
          ask(id, left)
              .thenAccept(answer -> {
                survey.open--;
                answer.usage().ifPresent(parts -> survey.add(id, parts));
                askMore(survey);
              }));
    }
    if (survey.open == 0) {
      boolean _ = survey.done.complete(survey);
    }
  }

  private CompletableFuture<Answer> ask(CopysetId id, Duration limit) {
    Answer unknown = new Answer(Optional.empty());
    CompletableFuture<Answer> answer = new CompletableFuture<>();
    LeaderCall call =
        LeaderCall.start(
            context,
            detector,
            id,
            (target, _, key) ->
                context
                    .ports()
                    .commands()
                    .usage(target, key)
                    .thenApply(usage -> new Answer(Optional.of(usage)))
                    .exceptionallyCompose(failure ->
                        isUnsupported(failure)
                            ? CompletableFuture.completedStage(unknown)
                            : CompletableFuture.failedStage(failure))
                    .thenAcceptAsync(answer::complete, context.loop()));
    EventLoop.Timer _ =
        context
            .loop()
            .schedule(
                limit,
                () -> {
                  call.drop();
                  boolean _ = answer.complete(unknown);
                });
    return answer;
  }

  private static boolean isUnsupported(Throwable failure) {
    return LeaderContext.cause(failure) instanceof KurveException known
        && known.code() == ErrorCode.UNSUPPORTED;
  }

  private Report report(Survey survey) {
    Predicate<VolumeId> isUnknown = volumeTable.reservesIn(survey.unanswered);
    Map<VolumeId, OfVolume> volumes = new TreeMap<>();
    Map<SnapshotId, Long> snapshots = new TreeMap<>();
    for (VolumeId volume : volumeTable.volumes().keySet()) {
      List<VolumeId> ids = withPredecessors(volume);
      if (ids.stream().noneMatch(isUnknown)) {
        volumes.put(
            volume,
            ids.stream()
                .map(id -> survey.volumes.getOrDefault(id, NOTHING))
                .reduce(NOTHING, UsageSurvey::sum));
        snapshotTable.snapshotsOf(volume).stream()
            .filter(snapshot -> snapshot.state() == SnapshotRecord.State.READY)
            .forEach(snapshot ->
                snapshots.put(
                    snapshot.id(), survey.snapshotBytes.getOrDefault(snapshot.asOrigin(), 0L)));
      }
    }
    return new Report(volumes, snapshots);
  }

  /** After a rollback, the data of a volume's snapshots stays under the ids that the volume had. */
  private List<VolumeId> withPredecessors(VolumeId volume) {
    return snapshotTable.currentId(volume).equals(volume)
        ? snapshotTable.rollbacks(volume).ids().stream()
            .filter(id -> id.equals(volume) || snapshotTable.hasSnapshots(id))
            .toList()
        : List.of(volume);
  }

  private static OfVolume sum(OfVolume one, OfVolume other) {
    return new OfVolume(
        one.heldBytes() + other.heldBytes(), one.allocatedBytes() + other.allocatedBytes());
  }
}

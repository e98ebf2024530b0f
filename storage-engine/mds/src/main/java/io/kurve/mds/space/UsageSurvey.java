package io.kurve.mds.space;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.SpaceUsage;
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
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Asks the copysets' leaders what each volume holds, and adds up their answers. Callers that arrive
 * during a survey share its result.
 */
public final class UsageSurvey implements SpaceUsage {
  /** Leaves time to reply within the two seconds that {@link SpaceUsage} allows. */
  private static final Duration LIMIT = Duration.ofMillis(1800);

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
  private record Answer(CopysetId copyset, Optional<List<VolumeUsage>> usage) {}

  @Override
  public CompletionStage<Report> usage() {
    if (running == null || running.isDone()) {
      running =
          context
              .gate()
              .read(this::askAll)
              .thenCompose(answers ->
                  CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
                      .thenApply(_ -> answers.stream().map(CompletableFuture::resultNow).toList()))
              .thenCompose(answers -> context.gate().read(() -> report(answers)))
              .toCompletableFuture();
    }
    return running;
  }

  private List<CompletableFuture<Answer>> askAll() {
    return topologyTable.copysets().values().stream()
        .filter(copyset -> volumeTable.mappedChunks(copyset.copyset().id()) > 0)
        .map(this::ask)
        .toList();
  }

  private CompletableFuture<Answer> ask(CopysetRecord copyset) {
    CopysetId id = copyset.copyset().id();
    Answer unknown = new Answer(id, Optional.empty());
    if (!detector.hasQuorumLately(copyset)) {
      return CompletableFuture.completedFuture(unknown);
    }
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
                    .thenApply(usage -> new Answer(id, Optional.of(usage)))
                    .exceptionallyCompose(failure ->
                        isUnsupported(failure)
                            ? CompletableFuture.completedStage(unknown)
                            : CompletableFuture.failedStage(failure))
                    .thenAcceptAsync(answer::complete, context.loop()));
    EventLoop.Timer _ =
        context
            .loop()
            .schedule(
                LIMIT,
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

  private Report report(List<Answer> answers) {
    Set<CopysetId> unanswered = new TreeSet<>();
    Map<VolumeId, List<VolumeUsage>> parts = new TreeMap<>();
    for (Answer answer : answers) {
      if (answer.usage().isEmpty()) {
        unanswered.add(answer.copyset());
      }
      for (VolumeUsage part : answer.usage().orElse(List.of())) {
        parts.computeIfAbsent(part.volume(), _ -> new ArrayList<>()).add(part);
      }
    }
    Map<VolumeId, OfVolume> volumes = new TreeMap<>();
    Map<SnapshotId, Long> snapshots = new TreeMap<>();
    for (VolumeId volume : volumeTable.volumes().keySet()) {
      List<VolumeId> ids = withPredecessors(volume);
      if (unanswered.isEmpty()
          || ids.stream()
              .allMatch(id ->
                  Collections.disjoint(volumeTable.reservedChunksOf(id).keySet(), unanswered))) {
        volumes.put(
            volume,
            sum(ids.stream().flatMap(id -> parts.getOrDefault(id, List.of()).stream()).toList()));
        snapshotTable.snapshotsOf(volume).stream()
            .filter(snapshot -> snapshot.state() == SnapshotRecord.State.READY)
            .forEach(snapshot ->
                snapshots.put(
                    snapshot.id(), bytesOf(snapshot, parts.getOrDefault(volume, List.of()))));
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

  private static OfVolume sum(List<VolumeUsage> parts) {
    return new OfVolume(
        parts.stream().mapToLong(VolumeUsage::heldBytes).sum(),
        parts.stream().mapToLong(VolumeUsage::allocatedBytes).sum());
  }

  private static long bytesOf(SnapshotRecord snapshot, List<VolumeUsage> parts) {
    return parts.stream()
        .mapToLong(part -> part.snapshotBytes().getOrDefault(snapshot.epoch(), 0L))
        .sum();
  }
}

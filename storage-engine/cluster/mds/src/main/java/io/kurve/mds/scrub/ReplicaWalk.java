package io.kurve.mds.scrub;

import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.ScrubSteps.Position;
import io.kurve.core.metadata.ScrubSteps.Verified;
import io.kurve.core.metadata.ScrubSteps.Verify;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.FailureDetector;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The steps through a part of one replica: each range of slots is compared, then verified. */
final class ReplicaWalk {
  private static final int COMPARISON_ATTEMPTS = 3;

  private final LeaderContext context;
  private final FailureDetector detector;
  private final ReplicaId replica;
  private final CopysetId copyset;
  private final long endChunk;
  private Position position;
  private long comparedUpTo;
  private int failedComparisons;

  /** What a step has come to. A verification that cannot be done fails the step instead. */
  sealed interface Outcome {
    record Compared(long firstChunk, Comparison.Result result) implements Outcome {}

    /** The next step tries again. */
    record ComparisonFailed() implements Outcome {}

    record Checked(Position from, Verified verified, boolean skippedComparison)
        implements Outcome {}
  }

  /**
   * @param endChunk exclusive
   */
  ReplicaWalk(
      LeaderContext context,
      FailureDetector detector,
      ReplicaId replica,
      Pass.Remaining start,
      long endChunk) {
    this.context = context;
    this.detector = detector;
    this.replica = replica;
    this.copyset = start.copyset();
    this.position = start.from();
    this.endChunk = endChunk;
  }

  Pass.Remaining remaining() {
    return new Pass.Remaining(copyset, position);
  }

  boolean isOver() {
    return position.chunk() >= endChunk;
  }

  /** Ends on the loop. */
  CompletionStage<Outcome> step(CopysetRecord record, long bytes) {
    if (position.chunk() < comparedUpTo) {
      return verify(record, Math.min(endChunk, comparedUpTo), bytes, false);
    }
    if (context.table(ClusterTable.class).format() == ClusterFormat.FIRST
        || record.membership().voters().size() == 1) {
      return verify(record, endChunk, bytes, false);
    }
    Optional<ReplicaId> leader = detector.leaderLately(record);
    List<ReplicaId> peers =
        record.membership().voters().stream()
            .filter(voter -> !voter.equals(replica) && detector.hasCaughtUp(voter, record))
            .toList();
    if (leader.isPresent() && !peers.isEmpty() && failedComparisons < COMPARISON_ATTEMPTS) {
      return compare(record, leader.get(), peers);
    }
    if (failedComparisons < COMPARISON_ATTEMPTS) {
      return CompletableFuture.completedStage(comparisonFailed());
    }
    // A replica without peers needs its verification most.
    if (leader.isPresent() && !peers.isEmpty()) {
      failedComparisons--;
    }
    return verify(record, endChunk, bytes, true);
  }

  private CompletionStage<Outcome> compare(
      CopysetRecord record, ReplicaId leader, List<ReplicaId> peers) {
    return new Comparison(context, record, replica)
        .run(position.chunk(), leader, peers)
        .<Outcome>thenApply(result -> {
          comparedUpTo = result.endChunk();
          failedComparisons = 0;
          return new Outcome.Compared(position.chunk(), result);
        })
        .exceptionallyCompose(failure ->
            LeaderContext.cause(failure) instanceof KurveException
                ? CompletableFuture.completedStage(comparisonFailed())
                : CompletableFuture.failedStage(failure));
  }

  private Outcome comparisonFailed() {
    failedComparisons++;
    return new Outcome.ComparisonFailed();
  }

  private CompletionStage<Outcome> verify(
      CopysetRecord record, long end, long bytes, boolean skipped) {
    Position from = position;
    return context
        .soon(
            context
                .ports()
                .commands()
                .verify(replica, record.copyset(), new Verify(from, end, bytes)))
        .thenApply(verified -> {
          position = verified.next();
          return new Outcome.Checked(from, verified, skipped && verified.slots() > 0);
        });
  }
}

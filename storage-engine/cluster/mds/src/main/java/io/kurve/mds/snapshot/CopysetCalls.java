package io.kurve.mds.snapshot;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.metadata.ChunkserverCommands.Authority;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.SnapshotStep;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.leadership.Timeouts;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.topology.LeaderCall;
import io.kurve.mds.topology.TopologyTable;
import io.kurve.mds.volume.Grants;
import io.kurve.mds.volume.SnapshotTable;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Sends snapshot steps and queries to copyset leaders. Every call has a time limit, and ends on the
 * loop: with the answer, or with UNAVAILABLE.
 */
final class CopysetCalls {
  private final LeaderContext context;
  private final SnapshotTable snapshotTable;
  private final TopologyTable topologyTable;
  private final FailureDetector detector;
  private final Grants grants;

  CopysetCalls(LeaderContext context, FailureDetector detector, Grants grants) {
    this.context = context;
    this.snapshotTable = context.table(SnapshotTable.class);
    this.topologyTable = context.table(TopologyTable.class);
    this.detector = detector;
    this.grants = grants;
  }

  /**
   * @param copyset the generation that answered
   */
  record Answer<T>(CopysetKey copyset, T value) {}

  /** One attempt. */
  @FunctionalInterface
  interface Request<T> {
    CompletionStage<T> send(ReplicaId target, Authority authority, CopysetKey copyset);
  }

  CompletionStage<Answer<Boolean>> step(CopysetId copyset, Lineage lineage, SnapshotStep step) {
    return step(copyset, lineage, step, context.timings().deadline());
  }

  CompletionStage<Answer<Boolean>> step(
      CopysetId copyset, Lineage lineage, SnapshotStep step, Duration limit) {
    return call(copyset, limit, request(() -> true, lineage, step));
  }

  /** Asks before each attempt whether the step is still wanted. */
  CompletionStage<Answer<Boolean>> stepWhile(
      BooleanSupplier wanted, CopysetId copyset, Lineage lineage, SnapshotStep step) {
    return call(copyset, context.timings().deadline(), request(wanted, lineage, step));
  }

  private Request<Boolean> request(BooleanSupplier wanted, Lineage lineage, SnapshotStep step) {
    return (target, authority, key) ->
        grants.afterOrigins(
            lineage.volume(),
            target,
            authority,
            key,
            () ->
                wanted.getAsBoolean()
                    ? context.ports().commands().snapshotStep(target, authority, key, lineage, step)
                    : CompletableFuture.failedStage(
                        new KurveException(
                            ErrorCode.UNAVAILABLE,
                            step + " of " + lineage.volume() + " is withdrawn",
                            "")));
  }

  <T> CompletionStage<Answer<T>> query(CopysetId copyset, Request<T> request) {
    return call(copyset, context.timings().deadline(), request);
  }

  private <T> CompletionStage<Answer<T>> call(
      CopysetId copyset, Duration limit, Request<T> request) {
    CompletableFuture<Answer<T>> answer = new CompletableFuture<>();
    LeaderCall call =
        LeaderCall.start(
            context,
            detector,
            copyset,
            (target, authority, key) ->
                request
                    .send(target, authority, key)
                    .thenAccept(value -> {
                      boolean _ = answer.complete(new Answer<>(key, value));
                    }));
    return Timeouts.within(
        context.loop(),
        limit,
        call.done().thenCompose(_ -> answer),
        () -> {
          call.drop();
          return new KurveException(
              ErrorCode.UNAVAILABLE,
              copyset
                  + " did not answer in "
                  + limit.toSeconds()
                  + " s ("
                  + call.lastFailure()
                  + ")",
              "see `kurve cluster status`, then try again");
        });
  }

  boolean hasQuorum(CopysetId id) {
    CopysetRecord copyset = topologyTable.copysets().get(id);
    return copyset != null && detector.hasQuorumLately(copyset);
  }

  boolean isDead(CopysetId id) {
    return topologyTable.isDead(id);
  }

  /**
   * Skips dead copysets. The caller must have checked that it needs none of their data.
   *
   * @param refused what can't be done without the copysets
   * @throws KurveException UNAVAILABLE
   */
  void requireQuorums(String refused, Collection<CopysetId> copysets) {
    for (CopysetId copyset : copysets) {
      if (!isDead(copyset) && !hasQuorum(copyset)) {
        throw new KurveException(
            ErrorCode.UNAVAILABLE,
            refused + ": " + copyset + " has no quorum",
            "see `kurve cluster status`, and try again when the copyset has a quorum");
      }
      snapshotTable.requireAudited(copyset);
    }
  }

  /** The live copysets whose current generation is not among those that have confirmed a step. */
  List<CopysetId> unconfirmed(Collection<CopysetId> copysets, Set<CopysetKey> confirmed) {
    return copysets.stream()
        .filter(id -> {
          CopysetRecord copyset = topologyTable.copysets().get(id);
          return copyset != null && !confirmed.contains(copyset.copyset());
        })
        .toList();
  }

  /** Ends when all stages have ended, exceptionally if one of them did. */
  static <T> CompletionStage<List<T>> all(Stream<CompletionStage<T>> stages) {
    List<CompletableFuture<T>> futures = stages.map(CompletionStage::toCompletableFuture).toList();
    return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new))
        .thenApply(_ -> futures.stream().map(CompletableFuture::resultNow).toList());
  }
}

package io.kurve.mds.scrub;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.metadata.ChunkserverCommands;
import io.kurve.core.metadata.ScrubSteps;
import io.kurve.core.metadata.ScrubSteps.ChunkDigest;
import io.kurve.core.metadata.ScrubSteps.Digests;
import io.kurve.core.metadata.ScrubSteps.Prepared;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.scrub.Findings.Finding;
import io.kurve.mds.scrub.Findings.Kind;
import io.kurve.mds.topology.CopysetRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Compares the next slots of one replica with those of the other replicas, at one log index. A
 * comparison only reports: nothing is ever copied because of a difference (rule 52).
 */
final class Comparison {
  private final LeaderContext context;
  private final ChunkserverCommands commands;
  private final CopysetRecord copyset;
  private final ReplicaId own;
  private final long id;

  /**
   * @param endChunk exclusive
   * @param undecided chunks with a damaged checksum here or on all other replicas
   */
  record Result(long endChunk, List<Finding> differences, Set<ChunkId> undecided) {}

  Comparison(LeaderContext context, CopysetRecord copyset, ReplicaId own) {
    this.context = context;
    this.commands = context.ports().commands();
    this.copyset = copyset;
    this.own = own;
    this.id = context.random().nextLong(Long.MAX_VALUE);
  }

  /** Fails unless this replica and at least one of the peers take part. Ends on the loop. */
  CompletionStage<Result> run(long firstChunk, ReplicaId leader, List<ReplicaId> peers) {
    CopysetKey key = copyset.copyset();
    List<ReplicaId> replicas = Stream.concat(Stream.of(own), peers.stream()).toList();
    return ask(replicas, replica -> commands.prepareComparison(replica, key, id, firstChunk))
        .thenCompose(prepared ->
            prepared.values().stream().allMatch(Prepared::empty)
                ? CompletableFuture.completedStage(new Result(ScrubSteps.END, List.of(), Set.of()))
                : markAndJudge(leader, prepared));
  }

  private CompletionStage<Result> markAndJudge(
      ReplicaId leader, Map<ReplicaId, Prepared> prepared) {
    CopysetKey key = copyset.copyset();
    return context
        .soon(commands.mark(leader, context.authority(), key, OptionalLong.of(id)))
        .thenCompose(_ ->
            ask(
                prepared.keySet(),
                replica ->
                    commands.digests(
                        replica, key, id, Objects.requireNonNull(prepared.get(replica)).ticket())))
        .thenApply(digests -> {
          Digests mine = Objects.requireNonNull(digests.remove(own));
          return judge(key.id(), copyset.membership().voters().size(), mine, digests.values());
        });
  }

  /** Leaves out the peers that fail. */
  private <T> CompletionStage<Map<ReplicaId, T>> ask(
      Collection<ReplicaId> replicas, Function<ReplicaId, CompletionStage<T>> call) {
    Map<ReplicaId, CompletableFuture<T>> calls = new TreeMap<>();
    replicas.forEach(
        replica -> calls.put(replica, context.soon(call.apply(replica)).toCompletableFuture()));
    return CompletableFuture.allOf(calls.values().toArray(CompletableFuture<?>[]::new))
        .handle((_, _) -> {
          Map<ReplicaId, T> answers = new TreeMap<>();
          calls.forEach((replica, answer) -> {
            if (replica.equals(own) || !answer.isCompletedExceptionally()) {
              answers.put(replica, answer.join());
            }
          });
          if (answers.size() < 2) {
            throw new KurveException(
                ErrorCode.UNAVAILABLE,
                "no other replica of " + copyset.copyset() + " takes part in the comparison",
                "see `kurve cluster status`");
          }
          return answers;
        });
  }

  /** The disk of a replica that is outvoted reports the difference; the majority's disks do not. */
  static Result judge(CopysetId copyset, int voters, Digests own, Collection<Digests> all) {
    List<Digests> others = all.stream().filter(one -> one.logIndex() == own.logIndex()).toList();
    long endChunk = others.stream().mapToLong(Digests::endChunk).reduce(own.endChunk(), Math::min);
    Map<ChunkId, ChunkAddress> chunks = new TreeMap<>();
    Stream.concat(Stream.of(own), others.stream())
        .flatMap(digests -> digests.chunks().stream())
        .map(ChunkDigest::chunk)
        .filter(chunk -> chunk.chunk().value() < endChunk)
        .forEach(chunk -> chunks.putIfAbsent(chunk.chunk(), chunk));
    List<Finding> differences = new ArrayList<>();
    Set<ChunkId> undecided = new TreeSet<>();
    for (ChunkAddress chunk : chunks.values()) {
      OptionalLong mine = digestOf(own, chunk.chunk());
      Map<Long, Integer> votes = new TreeMap<>();
      others.forEach(other ->
          digestOf(other, chunk.chunk()).ifPresent(digest -> votes.merge(digest, 1, Integer::sum)));
      if (mine.isEmpty() || votes.isEmpty()) {
        undecided.add(chunk.chunk());
        continue;
      }
      int agreeing = votes.merge(mine.getAsLong(), 1, Integer::sum);
      if (votes.size() > 1 && agreeing <= voters / 2) {
        boolean outvoted = Collections.max(votes.values()) > voters / 2;
        differences.add(new Finding(copyset, chunk, outvoted ? Kind.OUTVOTED : Kind.DISPUTED, 0));
      }
    }
    return new Result(endChunk, differences, undecided);
  }

  /** 0 stands for a chunk that the replica lacks. */
  private static OptionalLong digestOf(Digests replica, ChunkId chunk) {
    return replica.chunks().stream()
        .filter(one -> one.chunk().chunk().equals(chunk))
        .map(ChunkDigest::digest)
        .findFirst()
        .orElse(OptionalLong.of(0));
  }
}

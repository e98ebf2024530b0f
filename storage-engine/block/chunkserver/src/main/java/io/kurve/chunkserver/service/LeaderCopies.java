package io.kurve.chunkserver.service;

import io.kurve.chunkserver.copyset.Command;
import io.kurve.chunkserver.copyset.CommandReply;
import io.kurve.chunkserver.copyset.CopysetStateMachine;
import io.kurve.chunkserver.copyset.DamagedBlockException;
import io.kurve.chunkserver.layer.Demand;
import io.kurve.chunkserver.layer.FoldTarget;
import io.kurve.chunkserver.layer.Layers;
import io.kurve.chunkserver.layer.Pieces;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.log.ReplicatedLog;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;

/**
 * The leader's part of folding and flattening: it reads blocks from one layer and proposes them for
 * another. Applying judges each copy again, so a copy needs no order with clients' writes (rule
 * 44).
 */
final class LeaderCopies {
  /** Of one batch. Both leave most of a replica's proposals to clients. */
  private static final int MOST_COPIES = 128;

  private static final int MOST_BLOCKS = 512;

  /** How long an extent with a damaged block is left alone. */
  private static final Duration DAMAGE_RETRY = Duration.ofMinutes(1);

  private final CopysetStateMachine machine;
  private final ReplicatedLog<CommandReply> log;
  private final LeaderReads reads;
  private final AdmissionContext shared;

  /** When each was found damaged. Only one batch of folds runs at a time. */
  private final Map<FoldTarget, Long> damagedNanos = new ConcurrentHashMap<>();

  LeaderCopies(
      CopysetStateMachine machine,
      ReplicatedLog<CommandReply> log,
      LeaderReads reads,
      AdmissionContext shared) {
    this.machine = machine;
    this.log = log;
    this.reads = reads;
    this.shared = shared;
  }

  boolean mayHaveFolds() {
    return machine.leadingTerm().isPresent() && machine.withLayers(Layers::mayHaveFolds);
  }

  /** Folds one batch. */
  CompletionStage<Void> foldSome() {
    return batch(this::readFolds).thenApply(_ -> null);
  }

  private List<Command.Copy> readFolds() throws IOException {
    long now = shared.nanoTime().getAsLong();
    damagedNanos.values().removeIf(found -> now - found > DAMAGE_RETRY.toNanos());
    List<Command.Copy> folds = new ArrayList<>();
    for (FoldTarget target :
        machine.withLayers(
            layers -> layers.foldTargets(MOST_COPIES, next -> !damagedNanos.containsKey(next)))) {
      if (isFull(folds)) {
        break;
      }
      try {
        machine.volumeBlocks().fold(target).ifPresent(folds::add);
      } catch (DamagedBlockException e) {
        damagedNanos.put(target, now);
        reads.repair(
            e.address(),
            e.block(),
            outcome -> {
              if (outcome == BlockRepair.Outcome.REPAIRED) {
                damagedNanos.remove(target);
              }
            });
      }
    }
    return folds;
  }

  /** Ends when the chunk takes nothing from an origin any more. */
  CompletionStage<Void> flatten(ChunkAddress chunk) {
    Demand demand = Demand.of(machine.isAbsent(chunk) ? List.of(chunk) : List.of());
    return switch (shared.space().reserve(machine, chunk, demand)) {
      case SpaceGate.Full(String why) -> failed(ErrorCode.NO_SPACE, why);
      case SpaceGate.Reserved reserved ->
          fill(chunk, Pieces.PER_CHUNK).whenComplete((_, _) -> shared.space().release(reserved));
    };
  }

  private CompletionStage<Void> fill(ChunkAddress chunk, int batchesLeft) {
    return batch(() -> readFills(chunk))
        .thenCompose(copies ->
            copies == 0 || batchesLeft == 0
                ? CompletableFuture.completedStage(null)
                : fill(chunk, batchesLeft - 1));
  }

  private List<Command.Copy> readFills(ChunkAddress chunk) throws IOException {
    List<Command.Copy> fills = new ArrayList<>();
    try {
      for (int piece = 0; piece < Pieces.PER_CHUNK && !isFull(fills); piece++) {
        machine.volumeBlocks().fill(chunk, piece).ifPresent(fills::add);
      }
    } catch (DamagedBlockException e) {
      // The MDS asks again; by then the block is repaired, if any replica has a good copy.
      reads.repair(e.address(), e.block(), _ -> {});
      throw e;
    }
    return fills;
  }

  private static boolean isFull(List<Command.Copy> batch) {
    return batch.stream().mapToInt(copy -> copy.checksums().length).sum() >= MOST_BLOCKS;
  }

  /** Reads on a disk thread and proposes in the term of the reading; ends with the count. */
  private CompletionStage<Integer> batch(Reader reader) {
    OptionalLong term = machine.leadingTerm();
    if (term.isEmpty()) {
      return failed(ErrorCode.NOT_LEADER, "has its leader elsewhere");
    }
    if (shared.space().logIsFull()) {
      return failed(ErrorCode.OVERLOAD, "has a full log until the next checkpoint");
    }
    CompletableFuture<List<Command.Copy>> read = new CompletableFuture<>();
    try {
      shared.io().execute(() -> read(reader, read));
    } catch (RejectedExecutionException e) {
      return failed(ErrorCode.OVERLOAD, "has too many reads waiting for the disk");
    }
    return read.thenCompose(copies ->
        CompletableFuture.allOf(
                copies.stream()
                    .map(copy -> Proposals.commit(log, copy, term.getAsLong()))
                    .toArray(CompletableFuture<?>[]::new))
            .thenApply(_ -> copies.size()));
  }

  private void read(Reader reader, CompletableFuture<List<Command.Copy>> read) {
    try {
      read.complete(reader.read());
    } catch (IOException | RejectedExecutionException e) {
      read.completeExceptionally(
          new KurveException(
              ErrorCode.UNAVAILABLE,
              machine.copyset() + " can't copy blocks now: " + e.getMessage(),
              "see `kurve cluster status`",
              e));
    }
  }

  private <T> CompletionStage<T> failed(ErrorCode code, String why) {
    return CompletableFuture.failedStage(
        new KurveException(code, machine.copyset() + " " + why, "see `kurve cluster status`"));
  }

  @FunctionalInterface
  private interface Reader {
    List<Command.Copy> read() throws IOException;
  }
}

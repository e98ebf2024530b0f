package io.kurve.chunkserver.service;

import io.kurve.chunkserver.copyset.Command;
import io.kurve.chunkserver.copyset.CommandCodec;
import io.kurve.chunkserver.copyset.CommandReply;
import io.kurve.chunkserver.copyset.CopysetStateMachine;
import io.kurve.chunkserver.copyset.DamagedBlockException;
import io.kurve.chunkserver.layer.Demand;
import io.kurve.chunkserver.layer.FoldTarget;
import io.kurve.chunkserver.layer.Layers;
import io.kurve.chunkserver.layer.Pieces;
import io.kurve.chunkserver.layer.RepackScan;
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
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The leader's part of folding, repacking and flattening: it reads blocks from one layer and
 * proposes them for another. Applying judges each copy again, so a copy needs no order with
 * clients' writes (rule 44).
 */
final class LeaderCopies {
  /** The limits of one batch. Both leave most of a replica's proposals to clients. */
  private static final int MOST_COPIES = 128;

  private static final int MOST_BLOCKS = 512;

  /** How long an extent with a damaged block is left alone. */
  private static final Duration DAMAGE_RETRY = Duration.ofMinutes(1);

  private final CopysetStateMachine machine;
  private final ReplicatedLog<CommandReply> log;
  private final PayloadProposals proposals;
  private final ReplicaReads reads;
  private final AdmissionContext shared;

  /** When each was found damaged. */
  private final Map<FoldTarget, Long> damagedNanos = new ConcurrentHashMap<>();

  private final RepackScan scan = new RepackScan();
  private final AtomicBoolean switching = new AtomicBoolean();

  LeaderCopies(
      CopysetStateMachine machine,
      ReplicatedLog<CommandReply> log,
      ReplicaReads reads,
      AdmissionContext shared) {
    this.machine = machine;
    this.log = log;
    this.proposals = new PayloadProposals(machine, log, shared.faults());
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

  /**
   * Proposes the switch, if this replica leads. The caller repeats this until it has taken effect.
   */
  void useDenseExtents() {
    OptionalLong term = machine.leadingTerm();
    if (term.isPresent()
        && !machine.withLayers(Layers::isDense)
        && !shared.space().logIsFull()
        && switching.compareAndSet(false, true)) {
      log.propose(
          CommandCodec.encode(new Command.UseDenseExtents()),
          term.getAsLong(),
          _ -> switching.set(false));
    }
  }

  boolean mayHaveRepacks(RepackScan.Pressure ofDisk) {
    if (machine.leadingTerm().isEmpty()) {
      return false;
    }
    RepackScan.Conditions now =
        conditions(ofDisk, shared.space().hasSlotForRepack(machine.copyset()));
    return machine.withLayers(layers -> scan.isDue(layers, now));
  }

  /** Repacks one batch. */
  CompletionStage<Void> repackSome(RepackScan.Pressure ofDisk) {
    SpaceGate.Reserved reserved = shared.space().reserveForRepack(machine.copyset());
    RepackScan.Conditions now = conditions(ofDisk, reserved.blocks() > 0);
    return batch(() -> readRepacks(now))
        .whenComplete((_, _) -> shared.space().release(reserved))
        .thenApply(_ -> null);
  }

  private RepackScan.Conditions conditions(RepackScan.Pressure ofDisk, boolean mayAddSlot) {
    return new RepackScan.Conditions(
        machine.applied().index(),
        shared.space().isControlFull(machine.copyset()) ? RepackScan.Pressure.FULL : ofDisk,
        mayAddSlot);
  }

  private List<Command.Copy> readRepacks(RepackScan.Conditions now) throws IOException {
    // Without pressure no write waits for a repack, so clients get most of the disk.
    int maxBlocks = now.pressure() == RepackScan.Pressure.LOW ? MOST_BLOCKS / 4 : MOST_BLOCKS;
    return readTargets(
        layers ->
            scan.next(layers, now, MOST_COPIES, maxBlocks).stream().filter(this::isIntact).toList(),
        target -> machine.volumeBlocks().repack(target, now.mayAddSlot()).orElse(null));
  }

  private List<Command.Copy> readFolds() throws IOException {
    return readTargets(
        layers -> layers.foldTargets(MOST_COPIES, this::isIntact),
        target -> machine.volumeBlocks().fold(target).orElse(null));
  }

  private boolean isIntact(FoldTarget target) {
    return !damagedNanos.containsKey(target);
  }

  private List<Command.Copy> readTargets(
      Function<Layers, List<FoldTarget>> targets, TargetReader reader) throws IOException {
    long now = shared.nanoTime().getAsLong();
    damagedNanos.values().removeIf(found -> now - found > DAMAGE_RETRY.toNanos());
    List<Command.Copy> copies = new ArrayList<>();
    for (FoldTarget target : machine.withLayers(targets)) {
      if (isFull(copies)) {
        break;
      }
      try {
        Command.Copy copy = reader.read(target);
        if (copy != null) {
          copies.add(copy);
        }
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
    return copies;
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
                    .map(copy -> commit(copy, term.getAsLong()))
                    .toArray(CompletableFuture<?>[]::new))
            .thenApply(_ -> copies.size()));
  }

  private CompletableFuture<Boolean> commit(Command.Copy copy, long term) {
    return Proposals.outcome(log.copyset(), listener -> proposals.propose(copy, term, listener));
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

  @FunctionalInterface
  private interface TargetReader {
    /** Null if the target is outdated. */
    Command.@Nullable Copy read(FoldTarget target) throws IOException;
  }
}

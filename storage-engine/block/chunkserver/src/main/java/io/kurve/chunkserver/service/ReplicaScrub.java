package io.kurve.chunkserver.service;

import io.kurve.chunkserver.copyset.CopysetStateMachine;
import io.kurve.chunkserver.copyset.DeviceBlocks;
import io.kurve.chunkserver.store.SlotStore.DeviceCheck;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ScrubSteps;
import io.kurve.core.metadata.ScrubSteps.Damage;
import io.kurve.core.metadata.ScrubSteps.Position;
import io.kurve.core.metadata.ScrubSteps.Prepared;
import io.kurve.core.metadata.ScrubSteps.Verified;
import io.kurve.core.metadata.ScrubSteps.Verify;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One replica's part of the scrub. It keeps nothing between steps: the MDS has the progress.
 *
 * <pre>
 *   disk thread     survey a slot on the device, without a guard ──> no suspect: the next slot
 *   repair thread   each suspect: damaged under the guard? ──> repair ──> intact on the device?
 * </pre>
 *
 * Each slot and each suspect is a task of its own, so that clients' reads and repairs take turns
 * with the scrub.
 */
final class ReplicaScrub {
  private static final Logger log = LoggerFactory.getLogger(ReplicaScrub.class);

  /** A step begins no further task after this time, so that the MDS gets its answer in time. */
  private static final Duration STEP_TIME = Duration.ofSeconds(1);

  private final CopysetStateMachine machine;
  private final DeviceBlocks device;
  private final BlockRepair repair;
  private final ServicePools pools;
  private final ServiceMetrics metrics;
  private final String disk;
  private final AtomicBoolean verifying = new AtomicBoolean();

  ReplicaScrub(
      CopysetStateMachine machine,
      BlockRepair repair,
      ServicePools pools,
      ServiceMetrics metrics,
      String disk) {
    this.machine = machine;
    this.device = machine.deviceBlocks();
    this.repair = repair;
    this.pools = pools;
    this.metrics = metrics;
    this.disk = disk;
  }

  /**
   * @param upToDate false while a block may be torn by a crash and waits for the replay
   */
  CompletionStage<Verified> verify(Verify request, BooleanSupplier upToDate) {
    if (!verifying.compareAndSet(false, true)) {
      return CompletableFuture.failedStage(unavailable("an earlier step is still running"));
    }
    Step step = new Step(request, upToDate);
    step.run(pools.io(), step::surveyNextSlot);
    return step.result.whenComplete((_, _) -> verifying.set(false));
  }

  CompletionStage<Prepared> prepareComparison(long id, long firstChunk) {
    CompletableFuture<Prepared> result = new CompletableFuture<>();
    submit(
        pools.io(),
        result,
        () -> result.complete(machine.comparisons().prepare(id, firstChunk, now())));
    return result;
  }

  @FunctionalInterface
  private interface Task {
    void run() throws IOException, InterruptedException;
  }

  private void submit(Executor pool, CompletableFuture<?> result, Task task) {
    try {
      pool.execute(() -> {
        try {
          task.run();
        } catch (IOException e) {
          result.completeExceptionally(unavailable(String.valueOf(e.getMessage())));
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          result.completeExceptionally(unavailable("the chunkserver is stopping"));
        }
      });
    } catch (RejectedExecutionException e) {
      result.completeExceptionally(unavailable("too many requests are waiting for the disk"));
    }
  }

  private KurveException unavailable(String why) {
    return new KurveException(
        ErrorCode.UNAVAILABLE,
        machine.copyset() + " can't be scrubbed now: " + why,
        "try again later");
  }

  private long now() {
    return pools.nanoTime().getAsLong();
  }

  /** Its tasks run one after the other. */
  private final class Step {
    final CompletableFuture<Verified> result = new CompletableFuture<>();
    private final Verify request;
    private final BooleanSupplier upToDate;
    private final long startedNanos = now();
    private final List<Damage> damage = new ArrayList<>();
    private final BitSet lost = new BitSet();
    private final BitSet waiting = new BitSet();
    private Position next;
    private int slots;
    private long readBytes;
    private int repaired;

    Step(Verify request, BooleanSupplier upToDate) {
      this.request = request;
      this.upToDate = upToDate;
      this.next = request.from();
    }

    void run(Executor pool, Task task) {
      submit(
          pool,
          result,
          () -> {
            if (!upToDate.getAsBoolean()) {
              throw new IOException("the replica is catching up");
            }
            task.run();
          });
    }

    void surveyNextSlot() throws IOException {
      List<ChunkAddress> following = device.slotsFrom(next.chunk(), 1);
      long chunk = following.isEmpty() ? ScrubSteps.END : following.getFirst().chunk().value();
      if (chunk != next.chunk()) {
        next = new Position(chunk, 0);
      }
      if (chunk >= request.endChunk() || (slots > 0 && isUsedUp())) {
        finish();
        return;
      }
      DeviceCheck check = device.survey(following.getFirst().chunk(), next.block());
      readBytes += check.readBytes();
      metrics.scrubbed(disk, check.readBytes());
      continueWith(following.getFirst(), check.suspects());
    }

    private boolean isUsedUp() {
      return slots == ScrubSteps.MOST_SLOTS || readBytes >= request.bytes() || isLate();
    }

    private boolean isLate() {
      return now() - startedNanos >= STEP_TIME.toNanos();
    }

    private void continueWith(ChunkAddress slot, BitSet suspects) {
      if (suspects.isEmpty()) {
        noteDamage(slot);
        slots++;
        next = new Position(slot.chunk().value() + 1, 0);
        run(pools.io(), this::surveyNextSlot);
      } else {
        run(pools.repairs(), () -> examineFirst(slot, suspects));
      }
    }

    private void examineFirst(ChunkAddress slot, BitSet suspects)
        throws IOException, InterruptedException {
      int block = suspects.nextSetBit(0);
      suspects.clear(block);
      if (device.isDamaged(slot.chunk(), block)) {
        repair(slot, block);
      }
      if (suspects.isEmpty() || !isLate()) {
        continueWith(slot, suspects);
      } else {
        noteDamage(slot);
        next = new Position(slot.chunk().value(), suspects.nextSetBit(0));
        finish();
      }
    }

    private void repair(ChunkAddress slot, int block) throws IOException, InterruptedException {
      BlockRepair.Outcome outcome = repair.repairUnlisted(slot, block);
      if (outcome == BlockRepair.Outcome.REPAIRED && device.writeThrough(slot.chunk(), block)) {
        repaired++;
        metrics.damagedBlock(disk);
        metrics.repairedBlock(disk);
        log.warn(
            "{}: the scrub found block {} of {} in {} damaged, and repaired it",
            disk,
            block,
            slot,
            machine.copyset());
      } else {
        (outcome == BlockRepair.Outcome.LOST ? lost : waiting).set(block);
      }
    }

    private void noteDamage(ChunkAddress slot) {
      if (lost.isEmpty() && waiting.isEmpty()) {
        return;
      }
      BitSet inUse = device.inUse(slot);
      lost.and(inUse);
      waiting.and(inUse);
      repair.remember(slot, lost);
      repair.remember(slot, waiting);
      if (!lost.isEmpty() || !waiting.isEmpty()) {
        damage.add(new Damage(slot, lost.cardinality(), waiting.cardinality()));
        log.warn(
            "{}: in {} of {}, {} blocks are damaged on all replicas and {} wait for a good copy; the first is block {}",
            disk,
            slot,
            machine.copyset(),
            lost.cardinality(),
            waiting.cardinality(),
            (lost.isEmpty() ? waiting : lost).nextSetBit(0));
      }
      lost.clear();
      waiting.clear();
    }

    private void finish() {
      result.complete(new Verified(next, slots, readBytes, repaired, List.copyOf(damage)));
    }
  }
}

package io.kurve.chunkserver.copyset;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ScrubSteps;
import io.kurve.core.metadata.ScrubSteps.ChunkDigest;
import io.kurve.core.metadata.ScrubSteps.Digests;
import io.kurve.core.metadata.ScrubSteps.Prepared;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * Takes digests of slots exactly at one log index, so that replicas can be compared (rule 52).
 *
 * <pre>
 *   MDS ── prepare(id) ──> each replica     reads the tables, so that they are cached
 *   MDS ── mark(id) ─────> leader ── log ──> each prepared replica takes the digests
 *   MDS ── digests(id) ──> each replica
 * </pre>
 *
 * <p>During a replay and after an install, the tables can be newer than the entry that is applied.
 * A mark that is proposed after the preparation is later than everything in the tables. Other marks
 * are ignored: a restart or an install forgets all preparations.
 */
public final class Comparisons {
  /** Each member's disk may compare the copyset at the same time, and some comparisons fail. */
  private static final int MOST_PREPARED = 16;

  private final Supplier<DeviceBlocks> blocks;

  /** Guards the map. */
  private final ReentrantLock lock = new ReentrantLock();

  private final SequencedMap<Long, Preparation> prepared = new LinkedHashMap<>();

  private record Preparation(long ticket, long firstChunk, CompletableFuture<Digests> digests) {}

  Comparisons(Supplier<DeviceBlocks> blocks) {
    this.blocks = blocks;
  }

  /**
   * Waits for the disk.
   *
   * @param ticket differs from that of every earlier preparation, also before a restart
   */
  public Prepared prepare(long id, long firstChunk, long ticket) throws IOException {
    boolean empty = digestsFrom(firstChunk, 0).chunks().isEmpty();
    lock.lock();
    try {
      if (prepared.size() == MOST_PREPARED) {
        prepared.pollFirstEntry().getValue().digests().completeExceptionally(forgotten());
      }
      Preparation preparation =
          prepared.computeIfAbsent(
              id, _ -> new Preparation(ticket, firstChunk, new CompletableFuture<>()));
      return new Prepared(preparation.ticket(), empty);
    } finally {
      lock.unlock();
    }
  }

  /** While the mark is applied. */
  void take(long id, long logIndex) {
    find(id)
        .filter(preparation -> !preparation.digests().isDone())
        .ifPresent(preparation -> {
          try {
            preparation.digests().complete(digestsFrom(preparation.firstChunk(), logIndex));
          } catch (IOException removed) {
            preparation.digests().completeExceptionally(forgotten());
          }
        });
  }

  private Digests digestsFrom(long firstChunk, long logIndex) throws IOException {
    DeviceBlocks device = blocks.get();
    List<ChunkDigest> digests = new ArrayList<>();
    for (ChunkAddress slot : device.slotsFrom(firstChunk, ScrubSteps.MOST_SLOTS + 1)) {
      if (digests.size() == ScrubSteps.MOST_SLOTS) {
        return new Digests(logIndex, slot.chunk().value(), digests);
      }
      digests.add(new ChunkDigest(slot, device.digest(slot)));
    }
    return new Digests(logIndex, ScrubSteps.END, digests);
  }

  public CompletionStage<Digests> digests(long id, long ticket) {
    return find(id)
        .filter(preparation -> preparation.ticket() == ticket)
        .map(Preparation::digests)
        .orElseGet(() -> CompletableFuture.failedFuture(forgotten()));
  }

  private Optional<Preparation> find(long id) {
    lock.lock();
    try {
      return Optional.ofNullable(prepared.get(id));
    } finally {
      lock.unlock();
    }
  }

  void forgetAll() {
    lock.lock();
    try {
      prepared
          .values()
          .forEach(preparation -> preparation.digests().completeExceptionally(forgotten()));
      prepared.clear();
    } finally {
      lock.unlock();
    }
  }

  private static KurveException forgotten() {
    return new KurveException(
        ErrorCode.NOT_FOUND,
        "the replica is no longer prepared for this comparison",
        "compare again");
  }
}

package io.kurve.chunkserver.service;

import io.kurve.chunkserver.copyset.ChunkBlocks;
import io.kurve.chunkserver.copyset.ChunkBlocks.RepairRead;
import io.kurve.chunkserver.copyset.DamagedBlockException;
import io.kurve.chunkserver.copyset.ReplicaPeer;
import io.kurve.chunkserver.copyset.ReplicaPeer.BlockTable;
import io.kurve.chunkserver.copyset.ReplicaPeer.Blocks;
import io.kurve.core.checksum.Digest128;
import io.kurve.core.data.ReplicaMessages.BlockDigests;
import io.kurve.core.data.ReplicaMessages.BlockDigestsQuery;
import io.kurve.core.data.ReplicaMessages.CheckpointManifest;
import io.kurve.core.data.ReplicaMessages.CheckpointQuery;
import io.kurve.core.data.ReplicaMessages.ChunkSums;
import io.kurve.core.data.ReplicaMessages.ChunkSumsQuery;
import io.kurve.core.data.ReplicaMessages.Digest;
import io.kurve.core.data.ReplicaMessages.FetchBlocks;
import io.kurve.core.data.ReplicaMessages.FetchedBlocks;
import io.kurve.core.data.ReplicaMessages.Noted;
import io.kurve.core.data.ReplicaMessages.ReadForRepair;
import io.kurve.core.data.ReplicaMessages.RepairBlocks;
import io.kurve.core.data.ReplicaMessages.SlowWrite;
import io.kurve.core.data.ReplicaService;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetKey;
import java.io.IOException;
import java.util.BitSet;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What this chunkserver's replicas give to those on other chunkservers. */
public final class ReplicaEndpoint implements ReplicaService {
  private static final Logger log = LoggerFactory.getLogger(ReplicaEndpoint.class);

  /** For one answer: who asks waits for it. */
  private static final int MOST_REPAIRS = 16;

  private final Copysets copysets;
  private final Executor io;
  private final Executor digests;

  /**
   * @param io bounded: throws RejectedExecutionException when full
   * @param digests also bounded; reads and hashes whole chunks, which no client may wait behind
   */
  public ReplicaEndpoint(Copysets copysets, Executor io, Executor digests) {
    this.copysets = copysets;
    this.io = io;
    this.digests = digests;
  }

  @Override
  public CompletionStage<RepairBlocks> readForRepair(CopysetKey copyset, ReadForRepair request) {
    return answer(
        copyset,
        (blocks, _) -> {
          if (!copysets.find(copyset).map(CopysetReplica::isUpToDate).orElse(false)) {
            throw new IOException(
                copyset + " is replaying or lagging here and can't serve as a repair source");
          }
          RepairRead read =
              blocks
                  .readForRepair(request.chunk(), request.firstBlock(), request.blockCount())
                  .orElseThrow(() -> notFound(copyset + " has no " + request.chunk() + " here"));
          return new RepairBlocks(
              read.data(), read.checksums(), read.appliedIndex(), read.damaged().isEmpty());
        });
  }

  @Override
  public CompletionStage<CheckpointManifest> checkpoint(CopysetKey copyset, CheckpointQuery query) {
    return answerFrom(
        copyset, io, replica -> (blocks, _) -> replica.outgoing().page(query, blocks.manifest()));
  }

  @Override
  public CompletionStage<ChunkSums> chunkSums(CopysetKey copyset, ChunkSumsQuery query) {
    return answer(
        copyset,
        query.contentDigest() ? digests : io,
        (blocks, lost) -> {
          long applied = blocks.appliedIndex();
          Optional<BlockTable> table = blocks.table(query.chunk(), lost);
          if (table.isEmpty()) {
            return new ChunkSums(
                Optional.empty(), new int[0], new BitSet(), Optional.empty(), applied);
          }
          Optional<Digest> digest =
              query.contentDigest()
                  ? blocks.contentDigest(query.chunk()).map(ReplicaEndpoint::digest)
                  : Optional.empty();
          return new ChunkSums(
              Optional.of(table.get().address()),
              table.get().checksums(),
              table.get().written(),
              digest,
              applied);
        });
  }

  @Override
  public CompletionStage<BlockDigests> blockDigests(CopysetKey copyset, BlockDigestsQuery query) {
    return answer(
        copyset,
        digests,
        (blocks, _) -> {
          long applied = blocks.appliedIndex();
          ReplicaPeer.BlockDigests found =
              blocks
                  .blockDigests(query.chunk(), query.blocks())
                  .orElseThrow(() -> notFound(copyset + " has no " + query.chunk() + " here"));
          return new BlockDigests(
              found.digests().stream().map(ReplicaEndpoint::digest).toList(),
              found.unreadable(),
              applied);
        });
  }

  private static Digest digest(Digest128 digest) {
    return new Digest(digest.high(), digest.low());
  }

  @Override
  public CompletionStage<FetchedBlocks> fetchBlocks(CopysetKey copyset, FetchBlocks request) {
    return answer(
        copyset,
        (blocks, lost) -> {
          long applied = blocks.appliedIndex();
          Blocks found =
              blocks
                  .blocks(request.chunk(), request.blocks(), lost)
                  .orElseThrow(() -> notFound(copyset + " has no " + request.chunk() + " here"));
          return new FetchedBlocks(
              found.data(), found.checksums(), found.written(), found.lost(), applied);
        });
  }

  @Override
  public CompletionStage<Noted> note(CopysetKey copyset, SlowWrite slow) {
    copysets.find(copyset).ifPresent(replica -> replica.note(slow));
    return CompletableFuture.completedFuture(new Noted());
  }

  private <T> CompletionStage<T> answer(CopysetKey copyset, OnBlocks<T> work) {
    return answer(copyset, io, work);
  }

  private <T> CompletionStage<T> answer(CopysetKey copyset, Executor executor, OnBlocks<T> work) {
    return answerFrom(copyset, executor, _ -> work);
  }

  private <T> CompletionStage<T> answerFrom(
      CopysetKey copyset, Executor executor, Function<CopysetReplica, OnBlocks<T>> work) {
    Optional<CopysetReplica> replica = copysets.find(copyset);
    return replica.isEmpty()
        ? CompletableFuture.failedStage(notFound("no replica of " + copyset + " here"))
        : new Question<>(replica.get(), executor, work.apply(replica.get())).ask();
  }

  /**
   * What is damaged here is repaired first: a new replica gets a damaged block only if no other is
   * to be had.
   */
  private static final class Question<T> {
    private final CopysetReplica replica;
    private final Executor executor;
    private final OnBlocks<T> work;
    private final CompletableFuture<T> answer = new CompletableFuture<>();
    private final BitSet lost = new BitSet();
    private int repairsLeft = MOST_REPAIRS;

    Question(CopysetReplica replica, Executor executor, OnBlocks<T> work) {
      this.executor = executor;
      this.replica = replica;
      this.work = work;
    }

    CompletionStage<T> ask() {
      try {
        executor.execute(this::complete);
      } catch (RejectedExecutionException e) {
        answer.completeExceptionally(
            new KurveException(
                ErrorCode.OVERLOAD, "too many reads are waiting for the disk", "try again later"));
      }
      return answer;
    }

    private void complete() {
      try {
        answer.complete(work.on(replica.machine().blocks(), lost));
      } catch (KurveException e) {
        answer.completeExceptionally(e);
      } catch (DamagedBlockException e) {
        repair(e);
      } catch (IOException e) {
        fail(e);
      }
    }

    private void repair(DamagedBlockException damage) {
      if (!replica.isUpToDate()) {
        // What is torn by an entry that is repeated, here and there, once it is committed, must not
        // hold the answer up: that may have to wait for the very replica that asks.
        if (isRepeated(damage)) {
          lose(damage.block());
        } else {
          fail(damage);
        }
        return;
      }
      if (repairsLeft-- == 0) {
        fail(damage);
        return;
      }
      try {
        replica
            .reads()
            .repair(
                damage.address(),
                damage.block(),
                outcome -> {
                  switch (outcome) {
                    case REPAIRED -> {
                      var unused = ask();
                    }
                    case LOST, UNFOUND -> {
                      repairsLeft++;
                      lose(damage.block());
                    }
                    case NOT_NOW -> fail(damage);
                  }
                });
      } catch (RejectedExecutionException e) {
        fail(damage);
      }
    }

    private boolean isRepeated(DamagedBlockException damage) {
      try {
        return replica.waitsToRepeat(damage.address(), damage.block());
      } catch (KurveException unreadable) {
        // The entry ends this process when it is needed, and not before.
        log.warn("{}: its log can't be read: {}", replica.copyset(), unreadable.oneLine());
        return false;
      }
    }

    private void lose(int block) {
      lost.set(block);
      var unused = ask();
    }

    private void fail(IOException why) {
      answer.completeExceptionally(
          new KurveException(
              ErrorCode.UNAVAILABLE, String.valueOf(why.getMessage()), "ask another replica", why));
    }
  }

  private static KurveException notFound(String what) {
    return new KurveException(ErrorCode.NOT_FOUND, what, "ask another replica");
  }

  @FunctionalInterface
  private interface OnBlocks<T> {
    /**
     * @param lost blocks of the chunk in question that no replica has, or has yet
     */
    T on(ChunkBlocks blocks, BitSet lost) throws IOException;
  }
}

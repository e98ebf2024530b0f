package io.kurve.chunkserver.service;

import io.kurve.chunkserver.store.ChunkStore;
import io.kurve.chunkserver.store.MetadataCopyStore;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ChunkserverCommands.Authority;
import io.kurve.core.metadata.DiskCopies.CopyPiece;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/** Serves the MDS's calls for the disk's copy of the metadata, one call at a time. */
public final class MetadataCopyService implements AutoCloseable {
  private final MetadataCopyStore copies;
  private final SeenNumbers seen;
  private final Executor executor;
  private final Semaphore idle = new Semaphore(1);
  private final AtomicBoolean closed = new AtomicBoolean();

  /**
   * @param executor may wait for a sync of the whole disk
   */
  public MetadataCopyService(ChunkStore store, SeenNumbers seen, Executor executor) {
    this.copies = store.copies();
    this.seen = seen;
    this.executor = executor;
  }

  public CompletionStage<Void> write(Authority authority, CopyPiece piece) {
    return alone(
            () -> {
              if (!seen.accept(authority)) {
                throw new KurveException(
                    ErrorCode.REFUSED,
                    "the metadata copy comes from the outdated " + authority.term(),
                    "this MDS was deposed: it should resign");
              }
              copies.write(piece);
              return piece;
            })
        .thenAccept(_ -> {});
  }

  public CompletionStage<CopyPiece> read(int index) {
    return alone(() -> copies.read(index));
  }

  private CompletionStage<CopyPiece> alone(Supplier<CopyPiece> work) {
    if (closed.get() || !idle.tryAcquire()) {
      return CompletableFuture.failedStage(
          new KurveException(
              ErrorCode.UNAVAILABLE,
              "the chunkserver is stopping, or still works on its metadata copy",
              "try again later"));
    }
    CompletableFuture<CopyPiece> done = new CompletableFuture<>();
    CompletionStage<CopyPiece> answer = done.whenComplete((_, _) -> idle.release());
    // Not supplyAsync: any other exception must reach the executor's fault handler.
    try {
      executor.execute(() -> {
        try {
          done.complete(work.get());
        } catch (KurveException refusal) {
          done.completeExceptionally(refusal);
        } finally {
          done.cancel(false);
        }
      });
    } catch (RejectedExecutionException full) {
      done.completeExceptionally(
          new KurveException(
              ErrorCode.OVERLOAD,
              "too many checkpoints wait for the disk",
              "try again later",
              full));
    }
    return answer;
  }

  /** Waits for the call under way, because an interrupt would close the disk's channel. */
  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      idle.acquireUninterruptibly();
    }
  }
}

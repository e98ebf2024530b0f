package io.kurve.metaserver.tree;

import io.kurve.client.BlockVolume;
import io.kurve.metaserver.store.BufferedTransaction;
import io.kurve.metaserver.store.KeyValueStore;
import io.kurve.metaserver.store.Overlay;
import io.kurve.metaserver.store.Transaction;
import io.kurve.metaserver.volume.LoopVolume;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * The store on a snapshot of a metadata volume, with its journal replayed in memory. It never
 * writes to the volume: what an operation writes is dropped.
 */
public final class FrozenTree implements KeyValueStore {
  private static final long CACHE_BYTES = 8 << 20;

  private final Executor loop;
  private final Pages pages;
  private final Recovery.Found found;

  private FrozenTree(Executor loop, LoopVolume volume, Recovery.Found found) {
    this.loop = loop;
    this.pages = new Pages(volume, found.superblock().layout(), new PageCache(CACHE_BYTES));
    this.found = found;
  }

  /**
   * Fails with BAD_STORE or DATA_LOST if the volume is blank or damaged.
   *
   * @param loop runs one task at a time
   */
  public static CompletionStage<FrozenTree> open(Executor loop, BlockVolume snapshot) {
    LoopVolume volume = new LoopVolume(loop, snapshot);
    return new Recovery(volume).read().thenApply(found -> new FrozenTree(loop, volume, found));
  }

  /** May be called on any thread. */
  @Override
  public <T> CompletionStage<T> run(Function<Transaction, T> operation) {
    return CompletableFuture.completedFuture(new PageReader(pages))
        .thenComposeAsync(reader -> attempt(operation, reader), loop);
  }

  private <T> CompletionStage<T> attempt(Function<Transaction, T> operation, PageReader reader) {
    Transaction transaction =
        new BufferedTransaction(
            new Overlay(
                new TreeView(reader, found.superblock().root()), found.replay().writes().writes()),
            found.replay().end().position());
    CompletionStage<T> outcome =
        CompletableFuture.completedFuture(transaction).thenApply(operation);
    return reader.hasMissed()
        ? reader.loadMissing().thenComposeAsync(_ -> attempt(operation, reader), loop)
        : outcome;
  }
}

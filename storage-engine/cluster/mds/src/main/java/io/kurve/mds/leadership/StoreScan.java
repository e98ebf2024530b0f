package io.kurve.mds.leadership;

import io.kurve.core.failure.KurveException;
import io.kurve.core.metastore.Entry;
import io.kurve.core.metastore.MetaStore;
import io.kurve.core.time.EventLoop;
import io.kurve.mds.record.Keys;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * Reads all records at one revision and hands them on, a few in each turn of the loop, so that the
 * leader's lease is renewed meanwhile. Fails when a page does, also after a compaction.
 */
public final class StoreScan {
  public static final int RECORDS_PER_TURN = 1000;

  /**
   * For each page, etcd counts all keys that follow it, so the most numerous records need long
   * pages. Other records can be too large for them.
   */
  private static final int SEGMENTS_PER_PAGE = 10_000;

  private final MetaStore store;
  private final EventLoop loop;
  private final long notBefore;
  private final Consumer<Entry> consumer;
  private final CompletableFuture<Long> revision = new CompletableFuture<>();

  private StoreScan(MetaStore store, EventLoop loop, long notBefore, Consumer<Entry> consumer) {
    this.store = store;
    this.loop = loop;
    this.notBefore = notBefore;
    this.consumer = consumer;
  }

  /**
   * Ends on the loop, with the revision that was read.
   *
   * @param notBefore a revision that the records must include
   * @param consumer runs on the loop; a {@link KurveException} from it ends the scan, and no other
   *     failure is of that type
   */
  public static CompletionStage<Long> run(
      MetaStore store, EventLoop loop, long notBefore, Consumer<Entry> consumer) {
    StoreScan scan = new StoreScan(store, loop, notBefore, consumer);
    scan.request("", 0);
    return scan.revision;
  }

  private void request(String after, long atRevision) {
    int limit = after.startsWith(Keys.SEGMENTS) ? SEGMENTS_PER_PAGE : RECORDS_PER_TURN;
    var _ =
        store
            .scan(Keys.ALL, after, limit, atRevision)
            .whenComplete((page, failure) ->
                loop.execute(() -> {
                  if (failure != null) {
                    fail(LeaderContext.cause(failure));
                  } else if (page.revision() < notBefore) {
                    fail(
                        new IllegalStateException(
                            "read at revision " + page.revision() + ", before " + notBefore));
                  } else {
                    inNextTurn(() -> consume(page, 0));
                  }
                }));
  }

  private void consume(MetaStore.Page page, int from) {
    List<Entry> entries = page.entries();
    int to = Math.min(entries.size(), from + RECORDS_PER_TURN);
    try {
      entries.subList(from, to).stream()
          .filter(entry -> !entry.key().equals(Keys.GATE))
          .forEach(consumer);
    } catch (KurveException refused) {
      fail(refused);
      return;
    }
    if (to < entries.size()) {
      inNextTurn(() -> consume(page, to));
    } else if (page.more()) {
      request(entries.getLast().key(), page.revision());
    } else {
      boolean _ = revision.complete(page.revision());
    }
  }

  /** A timer, because a chain of plain tasks can keep the loop from its other timers. */
  private void inNextTurn(Runnable task) {
    EventLoop.Timer _ = loop.schedule(Duration.ZERO, task);
  }

  private void fail(Throwable why) {
    boolean _ = revision.completeExceptionally(why);
  }
}

package io.kurve.fsclient.mount;

import io.kurve.core.failure.BucketFault;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.HostReport;
import io.kurve.core.metadata.HostReport.StoreWait;
import io.kurve.fsprotocol.SliceStore;
import io.kurve.fsprotocol.v1.SliceId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Notices that a mount waits for its store, long before a request times out. */
final class WatchedStore implements SliceStore {
  private static final Duration STALLED_AFTER = Duration.ofSeconds(20);

  /** Longer than any pause between two attempts: the caller has given up by then. */
  private static final Duration ABANDONED_AFTER = Duration.ofSeconds(15);

  private final SliceStore store;
  private final LongSupplier nanoTime;

  // Apart, because a store that is full or read-only still serves reads.
  private final Requests puts = new Requests();
  private final Requests gets = new Requests();

  WatchedStore(SliceStore store, LongSupplier nanoTime) {
    this.store = store;
    this.nanoTime = nanoTime;
  }

  @Override
  public CompletionStage<Void> put(SliceId slice, ByteBuffer content) {
    return puts.watch(store.put(slice, content));
  }

  @Override
  public CompletionStage<ByteBuffer> get(SliceId slice, int offset, int length) {
    return gets.watch(store.get(slice, offset, length));
  }

  Optional<StoreWait> stall() {
    return puts.stall().or(gets::stall);
  }

  private final class Requests {
    private int unanswered;
    private long progressNanos;
    private long failureNanos;
    private Optional<HostReport.Failure> failure = Optional.empty();

    <T> CompletionStage<T> watch(CompletionStage<T> request) {
      begin();
      return request.whenComplete((_, thrown) -> end(thrown));
    }

    synchronized Optional<StoreWait> stall() {
      Duration waited = Duration.ofNanos(nanoTime.getAsLong() - progressNanos);
      return isWaiting() && waited.compareTo(STALLED_AFTER) >= 0
          ? Optional.of(new StoreWait(waited, failure))
          : Optional.empty();
    }

    private synchronized void begin() {
      if (!isWaiting()) {
        restart();
      }
      unanswered++;
    }

    private synchronized void end(@Nullable Throwable thrown) {
      unanswered--;
      // A missing slice is a normal answer after a compaction.
      if (thrown != null
          && Stages.cause(thrown) instanceof KurveException known
          && known.code() != ErrorCode.NOT_FOUND) {
        failure =
            Optional.of(
                new HostReport.Failure(
                    known.code() == ErrorCode.UNAVAILABLE
                        ? Optional.of(BucketFault.UNAVAILABLE)
                        : known.bucketFault(),
                    known.text(),
                    known.cure()));
        failureNanos = nanoTime.getAsLong();
      } else {
        restart();
      }
    }

    private void restart() {
      progressNanos = nanoTime.getAsLong();
      failure = Optional.empty();
    }

    private boolean isWaiting() {
      return unanswered > 0
          || (failure.isPresent()
              && nanoTime.getAsLong() - failureNanos < ABANDONED_AFTER.toNanos());
    }
  }
}

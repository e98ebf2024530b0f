package io.kurve.objectstore;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * Limits the uploads in progress to what the link has carried in 15 seconds. Without the limit,
 * parallel uploads share a slow link until all of them time out, and none ever completes.
 */
final class UploadWindow {
  private static final long TARGET_NANOS = Duration.ofSeconds(15).toNanos();
  private static final long FIRST_LIMIT_BYTES = 5 << 20;

  /** An upload in progress. */
  record Permit(int bytes, long startNanos, long deliveredBeforeBytes) {}

  private record Waiter(int bytes, CompletableFuture<Permit> turn) {}

  private final LongSupplier nanoTime;

  /** The store's limit on calls bounds this queue. */
  private final Queue<Waiter> waiting = new ArrayDeque<>();

  private long limitBytes = FIRST_LIMIT_BYTES;
  private long activeBytes;
  private long deliveredBytes;

  UploadWindow(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** Uploads start in order, and one may always run. Each permit must be returned once. */
  synchronized CompletableFuture<Permit> acquire(int bytes) {
    Waiter waiter = new Waiter(bytes, new CompletableFuture<>());
    waiting.add(waiter);
    admit();
    return waiter.turn();
  }

  synchronized void succeeded(Permit permit) {
    deliveredBytes += permit.bytes();
    long nanos = Math.max(1, nanoTime.getAsLong() - permit.startNanos());
    long carried =
        (long) ((double) (deliveredBytes - permit.deliveredBeforeBytes()) * TARGET_NANOS / nanos);
    // A quick upload may have left most of the link unused.
    limitBytes = nanos < TARGET_NANOS ? Math.max(limitBytes, carried) : carried;
    release(permit);
  }

  /** After a slow failure the waiting uploads fail too, instead of timing out one by one. */
  synchronized void failed(Permit permit, Throwable failure) {
    if (nanoTime.getAsLong() - permit.startNanos() >= TARGET_NANOS) {
      limitBytes = 0;
      // Only the last one, so that a waiter does not spend a retry on each upload before it.
      if (activeBytes == permit.bytes()) {
        waiting.forEach(waiter -> waiter.turn().completeExceptionally(failure));
        waiting.clear();
      }
    }
    release(permit);
  }

  private void release(Permit permit) {
    activeBytes -= permit.bytes();
    admit();
  }

  private void admit() {
    while (!waiting.isEmpty()
        && (activeBytes == 0 || activeBytes + waiting.element().bytes() <= limitBytes)) {
      Waiter next = waiting.remove();
      activeBytes += next.bytes();
      next.turn().complete(new Permit(next.bytes(), nanoTime.getAsLong(), deliveredBytes));
    }
  }
}

package io.kurve.fsclient.mount;

import com.google.protobuf.ByteString;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.fsprotocol.ManagedSlices;
import io.kurve.fsprotocol.v1.SliceId;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Slices in memory, with the faults of a bucket. */
final class FaultySlices implements ManagedSlices {
  final Map<SliceId, byte[]> objects = new ConcurrentHashMap<>();

  /** Ids that were offered with two contents (F8). */
  final Set<SliceId> reused = ConcurrentHashMap.newKeySet();

  final AtomicInteger puts = new AtomicInteger();

  /** The length of each GET. */
  final List<Integer> gets = new CopyOnWriteArrayList<>();

  volatile BooleanSupplier fails = () -> false;
  volatile UnaryOperator<byte[]> damage = UnaryOperator.identity();

  volatile CompletableFuture<Boolean> getsMayEnd = CompletableFuture.completedFuture(true);

  /** What a put waits for, by its number. */
  volatile Function<Integer, CompletableFuture<Boolean>> delay =
      _ -> CompletableFuture.completedFuture(true);

  private final Map<SliceId, ByteString> offered = new ConcurrentHashMap<>();

  @Override
  public CompletionStage<Void> put(SliceId slice, ByteBuffer content) {
    ByteString bytes = ByteString.copyFrom(content.duplicate());
    if (!offered.computeIfAbsent(slice, _ -> bytes).equals(bytes)) {
      reused.add(slice);
    }
    int number = puts.incrementAndGet();
    if (fails.getAsBoolean()) {
      return failure(ErrorCode.UNAVAILABLE);
    }
    return delay.apply(number).thenRun(() -> objects.put(slice, bytes.toByteArray()));
  }

  @Override
  public CompletionStage<ByteBuffer> get(SliceId slice, int offset, int length) {
    gets.add(length);
    byte[] stored = objects.get(slice);
    if (fails.getAsBoolean()) {
      return failure(ErrorCode.UNAVAILABLE);
    }
    if (stored == null) {
      return failure(ErrorCode.NOT_FOUND);
    }
    byte[] served = damage.apply(stored.clone());
    int from = Math.min(offset, served.length);
    return getsMayEnd.thenApply(
        _ -> ByteBuffer.wrap(served, from, Math.min(length, served.length - from)));
  }

  @Override
  public CompletionStage<Void> delete(SliceId slice) {
    return CompletableFuture.runAsync(() -> objects.remove(slice), Runnable::run);
  }

  @Override
  public CompletionStage<List<SliceId>> list(Optional<SliceId> after, int limit) {
    long from = after.map(SliceId::getId).orElse(0L);
    return CompletableFuture.completedStage(
        objects.keySet().stream()
            .filter(id -> id.getId() > from)
            .sorted(Comparator.comparingLong(SliceId::getId))
            .limit(limit)
            .toList());
  }

  private static <T> CompletionStage<T> failure(ErrorCode code) {
    return CompletableFuture.failedFuture(new KurveException(code, "the bucket says " + code, ""));
  }
}

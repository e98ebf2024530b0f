package io.kurve.objectstore;

import static io.kurve.core.failure.Stages.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.object.InspectableStore;
import io.kurve.testkit.object.InMemoryObjectStore;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

final class RetryingObjectStoreTest {
  private final InMemoryObjectStore bucket = new InMemoryObjectStore();
  private final AtomicInteger failures = new AtomicInteger();
  private final InspectableStore store = new RetryingObjectStore(new Failing(), Duration.ZERO);
  private ErrorCode code = ErrorCode.UNAVAILABLE;

  private final class Failing implements InspectableStore {
    private <T> CompletionStage<T> failOr(Supplier<CompletionStage<T>> call) {
      return failures.getAndUpdate(left -> Math.max(0, left - 1)) > 0
          ? CompletableFuture.failedStage(new KurveException(code, "no answer", ""))
          : call.get();
    }

    @Override
    public CompletionStage<Void> put(String key, ByteBuffer content) {
      return failOr(() -> bucket.put(key, content));
    }

    @Override
    public CompletionStage<ByteBuffer> get(String key, long offset, int length) {
      return failOr(() -> bucket.get(key, offset, length));
    }

    @Override
    public CompletionStage<Void> delete(String key) {
      return failOr(() -> bucket.delete(key));
    }

    @Override
    public CompletionStage<List<Listed>> inspect(String prefix, String after, int limit) {
      return failOr(() -> bucket.inspect(prefix, after, limit));
    }
  }

  @Test
  void aBucketThatHasNeverAnsweredFailsAtOnce() {
    failures.set(1);
    assertThatThrownBy(() -> await(store.list("", "", 1))).hasMessage("no answer");
  }

  @Test
  void aShortOutageIsRiddenOutAndALongOneIsReported() {
    assertThat(await(store.list("", "", 1))).isEmpty();
    failures.set(6);
    await(store.put("a", ByteBuffer.allocate(3)));
    failures.set(6);
    assertThat(await(store.get("a", 0, 9)).remaining()).isEqualTo(3);
    failures.set(7);
    assertThatThrownBy(() -> await(store.delete("a"))).hasMessage("no answer");
  }

  @Test
  void aRefusalIsNotRetried() {
    assertThat(await(store.list("", "", 1))).isEmpty();
    code = ErrorCode.REFUSED;
    failures.set(1);
    assertThatThrownBy(() -> await(store.delete("a"))).hasMessage("no answer");
  }
}

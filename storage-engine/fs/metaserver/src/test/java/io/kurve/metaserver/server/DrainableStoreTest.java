package io.kurve.metaserver.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.object.InspectableStore;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

final class DrainableStoreTest implements InspectableStore {
  private final CompletableFuture<Void> answer = new CompletableFuture<>();
  private final List<String> sent = new ArrayList<>();

  @Test
  void aDrainWaitsForUploadsAndRefusesNewOnes() {
    DrainableStore store = new DrainableStore(this);
    var _ = store.put("early", ByteBuffer.allocate(1));

    CompletionStage<Void> drained = store.drain();

    assertThat(store.put("late", ByteBuffer.allocate(1))).isCompletedExceptionally();
    assertThat(sent).containsExactly("early");
    assertThat(drained).isNotDone();
    answer.completeExceptionally(new KurveException(ErrorCode.UNAVAILABLE, "no answer", ""));
    assertThat(drained).isCompleted();
  }

  @Override
  public CompletionStage<Void> put(String key, ByteBuffer content) {
    sent.add(key);
    return answer;
  }

  @Override
  public CompletionStage<ByteBuffer> get(String key, long offset, int length) {
    throw new UnsupportedOperationException();
  }

  @Override
  public CompletionStage<Void> delete(String key) {
    throw new UnsupportedOperationException();
  }

  @Override
  public CompletionStage<List<Listed>> inspect(String prefix, String after, int limit) {
    throw new UnsupportedOperationException();
  }
}

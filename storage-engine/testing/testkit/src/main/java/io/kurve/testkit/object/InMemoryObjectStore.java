package io.kurve.testkit.object;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.object.InspectableStore;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;

/** A bucket in memory. Every call ends at once. */
public final class InMemoryObjectStore implements InspectableStore {
  private final NavigableMap<String, byte[]> objects = new ConcurrentSkipListMap<>();

  @Override
  public CompletionStage<Void> put(String key, ByteBuffer content) {
    byte[] copy = new byte[content.remaining()];
    content.duplicate().get(copy);
    objects.put(key, copy);
    return CompletableFuture.completedStage(null);
  }

  @Override
  public CompletionStage<ByteBuffer> get(String key, long offset, int length) {
    byte[] content = objects.get(key);
    if (content == null) {
      return CompletableFuture.failedStage(
          new KurveException(ErrorCode.NOT_FOUND, "there is no object " + key, ""));
    }
    return CompletableFuture.completedStage(
        ByteBuffer.wrap(
            Arrays.copyOfRange(
                content,
                (int) Math.min(offset, content.length),
                (int) Math.min(offset + length, content.length))));
  }

  @Override
  public CompletionStage<Void> delete(String key) {
    objects.remove(key);
    return CompletableFuture.completedStage(null);
  }

  @Override
  public CompletionStage<List<Listed>> inspect(String prefix, String after, int limit) {
    return CompletableFuture.completedStage(
        objects.tailMap(after, false).entrySet().stream()
            .filter(object -> object.getKey().startsWith(prefix))
            .limit(limit)
            .map(object -> new Listed(object.getKey(), object.getValue().length, false))
            .toList());
  }
}

package io.kurve.metaserver.server;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.object.InspectableStore;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/** A bucket whose uploads can be brought to an end, so that none arrives after a purge. */
final class DrainableStore implements InspectableStore {
  private final InspectableStore store;
  private final Set<CompletableFuture<Boolean>> uploads = ConcurrentHashMap.newKeySet();
  private volatile boolean draining;

  DrainableStore(InspectableStore store) {
    this.store = store;
  }

  /** Refuses further uploads, and ends when those that are under way have ended. */
  CompletionStage<Void> drain() {
    draining = true;
    return CompletableFuture.allOf(uploads.toArray(CompletableFuture<?>[]::new));
  }

  @Override
  public CompletionStage<Void> put(String key, ByteBuffer content) {
    // Added before the flag is read, so that a drain either refuses the upload or waits for it.
    CompletableFuture<Boolean> ended = new CompletableFuture<>();
    uploads.add(ended);
    CompletionStage<Void> upload =
        draining
            ? CompletableFuture.failedStage(
                new KurveException(
                    ErrorCode.NOT_LEADER,
                    "object " + key + " is not stored: this metaserver has closed the file system",
                    "no action is needed"))
            : store.put(key, content);
    var _ =
        upload.whenComplete((_, _) -> {
          uploads.remove(ended);
          ended.complete(true);
        });
    return upload;
  }

  @Override
  public CompletionStage<ByteBuffer> get(String key, long offset, int length) {
    return store.get(key, offset, length);
  }

  @Override
  public CompletionStage<Void> delete(String key) {
    return store.delete(key);
  }

  @Override
  public CompletionStage<List<Listed>> inspect(String prefix, String after, int limit) {
    return store.inspect(prefix, after, limit);
  }
}

package io.kurve.backup;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.object.InspectableStore;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** One process's view of a bucket, with a hook before each request. */
final class FaultyBucket implements InspectableStore {
  /** The process is dead: nothing that it asks for happens any more. */
  static final class Killed extends Error {
    private static final long serialVersionUID = 1;
  }

  private final InspectableStore bucket;
  private final List<String> requests = Collections.synchronizedList(new ArrayList<>());
  private Consumer<String> before = _ -> {};
  private UnaryOperator<Listed> listing = UnaryOperator.identity();
  private int pageKeys = Integer.MAX_VALUE;
  private boolean isRecording = true;

  FaultyBucket(InspectableStore bucket) {
    this.bucket = bucket;
  }

  /** The hook gets the request, such as "PUT a/b". */
  FaultyBucket before(Consumer<String> hook) {
    before = hook;
    return this;
  }

  /** Runs the action before the request with this number, counted from 0. */
  FaultyBucket at(int number, Runnable action) {
    return before(_ -> {
      if (requests.size() == number) {
        action.run();
      }
    });
  }

  /** Runs the action before the first request that matches. */
  FaultyBucket at(String pattern, Runnable action) {
    AtomicBoolean done = new AtomicBoolean();
    return before(request -> {
      if (request.matches(pattern) && !done.getAndSet(true)) {
        action.run();
      }
    });
  }

  FaultyBucket failing(String pattern, ErrorCode code) {
    return before(request -> {
      if (request.matches(pattern)) {
        throw new KurveException(code, request + " was answered with 403", "");
      }
    });
  }

  FaultyBucket listing(UnaryOperator<Listed> change) {
    listing = change;
    return this;
  }

  FaultyBucket killedAt(int number) {
    return at(number, FaultyBucket::kill);
  }

  @SuppressWarnings("DoNotCallSuggester") // Throwing is its purpose.
  static void kill() {
    throw new Killed();
  }

  FaultyBucket withPagesOf(int keys) {
    pageKeys = keys;
    return this;
  }

  /** For a test that measures memory. */
  FaultyBucket withoutRecord() {
    isRecording = false;
    return this;
  }

  List<String> requests(String pattern) {
    return requests.stream().filter(request -> request.matches(pattern)).toList();
  }

  @Override
  public boolean mayHideFolders() {
    return bucket.mayHideFolders();
  }

  private void admit(String request) {
    before.accept(request);
    if (isRecording) {
      requests.add(request);
    }
  }

  @Override
  public CompletionStage<Void> put(String key, ByteBuffer content) {
    admit("PUT " + key);
    return bucket.put(key, content);
  }

  @Override
  public CompletionStage<ByteBuffer> get(String key, long offset, int length) {
    admit("GET " + key);
    return bucket.get(key, offset, length);
  }

  @Override
  public CompletionStage<Void> delete(String key) {
    admit("DELETE " + key);
    return bucket.delete(key);
  }

  @Override
  public CompletionStage<List<Listed>> inspect(String prefix, String after, int limit) {
    admit("LIST " + prefix);
    return bucket
        .inspect(prefix, after, Math.min(limit, pageKeys))
        .thenApply(page -> page.stream().map(listing).toList());
  }
}

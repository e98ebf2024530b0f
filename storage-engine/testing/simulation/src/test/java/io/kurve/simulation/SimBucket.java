package io.kurve.simulation;

import static io.kurve.core.failure.Stages.await;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.object.Bucket;
import io.kurve.core.object.InspectableStore;
import io.kurve.core.object.InspectableStore.Listed;
import io.kurve.testkit.object.InMemoryObjectStore;
import io.kurve.testkit.time.SeededRandom;
import io.kurve.testkit.world.SimWorld;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * A bucket that outlives clusters. Calls overtake each other, and a failed call may take effect.
 */
public final class SimBucket {
  static final Bucket URL = Bucket.parse("http://127.0.0.1/files");
  private static final Pattern LAST_UUID =
      Pattern.compile(".*[/.](\\p{XDigit}{8}-[-\\p{XDigit}]{27}).*");

  /** From a purge's last listing to its last deletion, with slow calls. */
  private static final Duration END_OF_PURGE = Duration.ofSeconds(2);

  private final InMemoryObjectStore objects = new InMemoryObjectStore();
  private final SimWorld world;
  private final Map<String, Access> uploads = new TreeMap<>();

  /** The latest deletion of the object "owner", by the file system's UUID. */
  private final Map<String, Access> purges = new HashMap<>();

  private final SeededRandom random;
  private long downFromNanos;
  private long downUntilNanos;

  /**
   * @param client the thread that has connected; a metaserver has one for each assignment
   */
  private record Access(Thread client, long atNanos) {}

  SimBucket(SimWorld world) {
    this.world = world;
    this.random = world.fork();
  }

  void planOutage(Duration delay, Duration length) {
    downFromNanos = world.nanoTime() + delay.toNanos();
    downUntilNanos = downFromNanos + length.toNanos();
  }

  void cancelOutage() {
    downUntilNanos = 0;
  }

  List<String> keys() {
    return await(objects.list("", "", Integer.MAX_VALUE));
  }

  /** S3 cannot fence a client, so no purge can stop the late upload of an earlier assignment. */
  boolean isLateUpload(String key) {
    Access upload = Objects.requireNonNull(uploads.get(key));
    Access purge = purges.get(fileSystemOf(key));
    return purge != null
        && !upload.client().equals(purge.client())
        && upload.atNanos() > purge.atNanos() - END_OF_PURGE.toNanos();
  }

  private static String fileSystemOf(String key) {
    return LAST_UUID.matcher(key).replaceFirst("$1");
  }

  void deleteAll(Predicate<String> keys) {
    keys().stream().filter(keys).forEach(key -> await(objects.delete(key)));
  }

  /**
   * @param patience how long a call is repeated during an outage
   * @param closed stops new calls, but not those that are under way
   */
  public InspectableStore connect(SimThreads caller, Duration patience, BooleanSupplier closed) {
    Thread client = Thread.currentThread();
    return new InspectableStore() {
      @Override
      public CompletionStage<Void> put(String key, ByteBuffer content) {
        return call(() -> {
          uploads.put(key, new Access(client, world.nanoTime()));
          return objects.put(key, content);
        });
      }

      @Override
      public CompletionStage<ByteBuffer> get(String key, long offset, int length) {
        return call(() -> objects.get(key, offset, length));
      }

      @Override
      public CompletionStage<Void> delete(String key) {
        return call(() -> {
          if (key.endsWith("/owner")) {
            purges.put(fileSystemOf(key), new Access(client, world.nanoTime()));
          }
          return objects.delete(key);
        });
      }

      @Override
      public CompletionStage<List<Listed>> inspect(String prefix, String after, int limit) {
        return call(() -> objects.inspect(prefix, after, limit));
      }

      private <T> CompletionStage<T> call(Supplier<CompletionStage<T>> request) {
        return caller.retrying(
            patience,
            () ->
                closed.getAsBoolean()
                    ? CompletableFuture.failedStage(
                        new KurveException(ErrorCode.UNAVAILABLE, "the client is closed", ""))
                    : travel(caller)
                        .thenCompose(_ -> request.get())
                        .thenCompose(answer -> travel(caller).thenApply(_ -> answer)));
      }
    };
  }

  private CompletionStage<Void> travel(SimThreads caller) {
    return caller
        .after(Duration.ofMillis(random.nextLong(random.chance(100) ? 1000 : 10)))
        .thenRun(() -> {
          if (downFromNanos <= world.nanoTime() && world.nanoTime() < downUntilNanos) {
            throw new KurveException(ErrorCode.UNAVAILABLE, "the bucket is down", "try again");
          }
        });
  }
}

package io.kurve.backup;

import static io.kurve.core.failure.Stages.await;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.object.ObjectStore;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * The folder {@code kurve-backups/} of a bucket, with the ports that work on it needs. Nothing
 * outside the folder is ever listed or changed.
 */
public final class Repository {
  static final int PAGE_KEYS = 1000;

  private final ObjectStore store;
  private final String root;
  private final Executor threads;
  private final InstantSource clock;
  private final RandomGenerator random;

  /**
   * @param prefix the bucket's prefix: empty, or ending in a slash
   * @param threads must not queue tasks, because tasks wait for other tasks
   * @param random must be unpredictable, because ids select encryption keys
   */
  public Repository(
      ObjectStore store,
      String prefix,
      Executor threads,
      InstantSource clock,
      RandomGenerator random) {
    this.store = store;
    this.root = prefix + "kurve-backups/";
    this.threads = threads;
    this.clock = clock;
    this.random = random;
  }

  /** The complete key of a path in the folder. */
  String key(String path) {
    return root + path;
  }

  Workers workers() {
    return new Workers(threads);
  }

  Instant now() {
    return Instant.ofEpochMilli(clock.millis());
  }

  BackupId newId(Stream<BackupId> earlier) {
    return BackupId.after(earlier, now(), random);
  }

  void put(String key, byte[] content) {
    await(store.put(key, ByteBuffer.wrap(content)));
  }

  /** A longer object is cut off, and then fails its hash. A missing one is BAD_STORE. */
  byte[] get(String key, int maxBytes) {
    try {
      ByteBuffer content = await(store.get(key, 0, maxBytes));
      byte[] bytes = new byte[content.remaining()];
      content.get(bytes);
      return bytes;
    } catch (KurveException failure) {
      throw failure.code() == ErrorCode.NOT_FOUND ? Decoder.damaged(key, "is missing") : failure;
    }
  }

  void delete(String key) {
    await(store.delete(key));
  }

  /** Fewer keys than the limit only at the end. */
  List<String> list(String prefix, String after, int limit) {
    List<String> keys = new ArrayList<>();
    while (keys.size() < limit) {
      List<String> page =
          await(
              store.list(
                  prefix,
                  keys.isEmpty() ? after : keys.getLast(),
                  Math.min(PAGE_KEYS, limit - keys.size())));
      if (page.isEmpty()) {
        break;
      }
      keys.addAll(page);
    }
    return keys;
  }

  List<String> list(String prefix) {
    return list(prefix, "", Integer.MAX_VALUE);
  }
}

package io.kurve.backup;

import static io.kurve.core.failure.Stages.await;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.object.InspectableStore;
import io.kurve.core.object.InspectableStore.Listed;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** A folder of a bucket, at first {@code kurve-backups/}, with the ports that work on it needs. */
public final class Repository {
  public static final String FOLDER = "kurve-backups/";
  static final int PAGE_KEYS = 1000;

  private final InspectableStore store;
  private final String prefix;
  private final String root;
  private final Executor threads;
  private final InstantSource clock;
  private final RandomGenerator random;
  private final int maxPacks;

  /**
   * @param prefix the bucket's prefix: empty, or ending in a slash
   * @param threads must not queue tasks, because tasks wait for other tasks
   * @param random must be unpredictable, because ids select encryption keys
   */
  public Repository(
      InspectableStore store,
      String prefix,
      Executor threads,
      InstantSource clock,
      RandomGenerator random) {
    this(store, prefix, FOLDER, threads, clock, random, Workers.MAX_PACKS);
  }

  private Repository(
      InspectableStore store,
      String prefix,
      String folder,
      Executor threads,
      InstantSource clock,
      RandomGenerator random,
      int maxPacks) {
    this.maxPacks = maxPacks;
    this.store = store;
    this.prefix = prefix;
    this.root = prefix + folder;
    this.threads = threads;
    this.clock = clock;
    this.random = random;
  }

  /** Another folder under the bucket's prefix. */
  Repository at(String folder) {
    return new Repository(store, prefix, folder, threads, clock, random, maxPacks);
  }

  /** The same folder, for a transfer with this many packs in transit. */
  Repository withMaxPacks(int packs) {
    return new Repository(
        store, prefix, root.substring(prefix.length()), threads, clock, random, packs);
  }

  void deleteAllBut(String kept) {
    List<String> keys = list(root, "", PAGE_KEYS);
    while (!keys.isEmpty()) {
      workers().forEach(keys.stream().filter(key -> !key.equals(kept)).toList(), this::delete);
      keys = list(root, keys.getLast(), PAGE_KEYS);
    }
  }

  /** The complete key of a path in the folder. */
  String key(String path) {
    return root + path;
  }

  Executor threads() {
    return threads;
  }

  /** See {@link InspectableStore#mayHideFolders}. */
  boolean mayHideFolders() {
    return store.mayHideFolders();
  }

  Workers workers() {
    return new Workers(threads, maxPacks);
  }

  Instant now() {
    return Instant.ofEpochMilli(clock.millis());
  }

  BackupId newId(Stream<BackupId> earlier) {
    return BackupId.after(earlier, now(), random);
  }

  void put(String key, byte[] content) {
    put(key, ByteBuffer.wrap(content));
  }

  void put(String key, ByteBuffer content) {
    await(store.put(key, content));
  }

  /** A longer object is cut off, and then fails its hash. A missing one is BAD_STORE. */
  byte[] get(String key, int maxBytes) {
    try {
      ByteBuffer content = await(store.get(key, 0, maxBytes));
      if (content.hasArray()
          && content.arrayOffset() == 0
          && content.array().length == content.remaining()) {
        return content.array();
      }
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

  /**
   * Fails unless objects in the folder can be deleted. It takes a real object to find out, because
   * deleting a missing one always succeeds.
   */
  void requireDeletable(String folder) {
    String probe = folder + "deletion-probe";
    put(probe, new byte[0]);
    delete(probe);
  }

  /** Fewer objects than the limit only at the end. */
  List<Listed> inspect(String prefix, String after, int limit) {
    List<Listed> objects = new ArrayList<>();
    while (objects.size() < limit) {
      List<Listed> page =
          await(
              store.inspect(
                  prefix,
                  objects.isEmpty() ? after : objects.getLast().key(),
                  Math.min(PAGE_KEYS, limit - objects.size())));
      if (page.isEmpty()) {
        break;
      }
      objects.addAll(page);
    }
    return objects;
  }

  List<String> list(String prefix, String after, int limit) {
    return inspect(prefix, after, limit).stream().map(Listed::key).toList();
  }

  List<String> list(String prefix) {
    return list(prefix, "", Integer.MAX_VALUE);
  }
}

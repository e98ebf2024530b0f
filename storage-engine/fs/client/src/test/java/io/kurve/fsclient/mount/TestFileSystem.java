package io.kurve.fsclient.mount;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.security.DataKey;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.security.WrappedKey;
import io.kurve.core.time.ThreadEventLoop;
import io.kurve.fsclient.CacheMode;
import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.MountSettings;
import io.kurve.fsprotocol.FileMetadata;
import io.kurve.fsprotocol.LeaseBudget;
import io.kurve.fsprotocol.MountKeys;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.metaserver.maintenance.Maintenance;
import io.kurve.metaserver.maintenance.Ownership;
import io.kurve.metaserver.memory.TaskLimit;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.records.SliceKey;
import io.kurve.metaserver.store.MemoryStore;
import io.kurve.testkit.failure.HaltingFaultHandler;
import io.kurve.testkit.log.Conditions;
import io.kurve.testkit.object.InMemoryObjectStore;
import io.kurve.testkit.time.SeededRandom;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** The real namespace on a store in memory, a faulty bucket, and hosts that mount them. */
final class TestFileSystem implements AutoCloseable {
  static final int MIB = 1 << 20;
  static final DataKey VOLUME_KEY = new DataKey(bytes(1, DataKey.BYTES));
  static final DataKey SLICE_KEY = new DataKey(bytes(2, DataKey.BYTES));
  static final WrappedKey WRAPPED_KEY =
      new WrappedKey(new MasterKeyName("default"), 1, new UUID(1, 2), Bytes.copyOf(bytes(3, 60)));
  private static final Duration HANG = Duration.ofSeconds(60);

  final FaultySlices slices = new FaultySlices();
  final TestClock clock;

  /** How far the wall clocks of later mounts differ from the metaserver's. */
  Duration hostClockOffset = Duration.ZERO;

  /** What the hosts of later mounts take for the size of their heap. */
  long heapBytes = 1L << 30;

  final Namespace namespace;

  volatile FileMetadata metaserver;
  private final Path root;
  private final Map<String, String> notes = new HashMap<>(Map.of(MountSettings.ACLS, "true"));
  private final HaltingFaultHandler faults = new HaltingFaultHandler();
  private final ThreadEventLoop loop = new ThreadEventLoop("test", faults).start();
  private final List<TestHost> hosts = new ArrayList<>();

  TestFileSystem(Path root) {
    this(root, 1L << 30);
  }

  TestFileSystem(Path root, long quotaBytes) {
    this.root = root;
    this.clock = new TestClock(loop);
    this.namespace =
        new Namespace(
            new MemoryStore(loop),
            loop,
            InstantSource.system(),
            new SeededRandom(1),
            quotaBytes,
            SharedFileSystem.CacheMode.THROUGH,
            new LeaseBudget(10_000));

    this.metaserver = MountKeys.serve(namespace, VOLUME_KEY);
  }

  /** Before the first mount. The slices stay plain, as they reach an encrypted data volume. */
  TestFileSystem encrypted(boolean encrypted) {
    if (encrypted) {
      onLoop(() -> namespace.transact(records -> new SliceKey(records).create(SLICE_KEY)));
      notes.put(MountSettings.WRAPPED_KEY, WRAPPED_KEY.toText());
    }
    return this;
  }

  TestFileSystem inBucket(boolean inBucket) {
    if (inBucket) {
      notes.put(MountSettings.BUCKET, "http://127.0.0.1/bucket");
    }
    return this;
  }

  TestFileSystem encryptedInBucket() {
    return inBucket(true).encrypted(true);
  }

  Map<String, String> notes() {
    return Map.copyOf(notes);
  }

  TestHost mount(String name) {
    return mount(name, CacheMode.THROUGH, 1L << 30);
  }

  TestHost mount(String name, CacheMode mode, long cacheBytes) {
    hosts.add(new TestHost(this, name, root.resolve(name), mode, cacheBytes));
    return hosts.getLast();
  }

  /** Without compaction, a block takes only 64 commits. */
  void startCompaction() {
    SeededRandom random = new SeededRandom(2);
    Ownership.Prefix prefix = new Ownership.Prefix("files", new InMemoryObjectStore(), "fs/");
    loop.execute(() ->
        Maintenance.onBucket(
            namespace,
            slices,
            new Ownership(namespace, prefix, loop, random),
            loop,
            random,
            new TaskLimit(loop)));
  }

  /** Moves to record format 2. The slices stay inline until compaction is started. */
  void allowInlineSlices(long maxBytes) {
    onLoop(() -> {
      namespace.listen(
          new Namespace.Listener() {
            @Override
            public long maxInlineBytes() {
              return maxBytes;
            }
          });
      return namespace.upgrade(2);
    });
  }

  void upgrade() {
    onLoop(() -> namespace.upgrade(2));
  }

  void allowLeases() {
    onLoop(() -> namespace.upgrade(3));
  }

  long inlineBytes() {
    return onLoop(() -> namespace.transact(records -> records.header().getInlineBytes()));
  }

  <T> T onLoop(Supplier<CompletionStage<T>> work) {
    return Stages.await(CompletableFuture.supplyAsync(work, loop).thenCompose(stage -> stage));
  }

  FileReply administer(FileRequest.Builder request) {
    return Stages.await(namespace.call(request.build()));
  }

  static void await(String what, BooleanSupplier condition) {
    Conditions.await(what, HANG, condition);
  }

  /** Lets the mounts' time pass quickly until the condition holds. */
  void skipUntil(String what, BooleanSupplier condition) {
    await(
        what,
        () -> {
          clock.skip(Duration.ofSeconds(15));
          return condition.getAsBoolean();
        });
  }

  static <T> CompletableFuture<T> inBackground(Supplier<T> work) {
    return CompletableFuture.supplyAsync(work, Thread::startVirtualThread);
  }

  static byte[] bytes(long seed, int length) {
    byte[] bytes = new byte[length];
    new Random(seed).nextBytes(bytes);
    return bytes;
  }

  /** Returns the errno with which the work fails, or 0. */
  static int errno(Runnable work) {
    try {
      work.run();
      return 0;
    } catch (ErrnoException e) {
      return e.errno();
    }
  }

  @Override
  public void close() {
    hosts.forEach(TestHost::kill);
    loop.close();
    assertThat(slices.reused).as("ids with two contents").isEmpty();
    assertThat(faults.halts()).isEmpty();
  }
}

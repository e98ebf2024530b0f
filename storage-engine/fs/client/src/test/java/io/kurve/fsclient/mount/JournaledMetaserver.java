package io.kurve.fsclient.mount;

import io.kurve.client.BlockVolume;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.fsprotocol.FileMetadata;
import io.kurve.fsprotocol.LeaseBudget;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.metaserver.memory.MemtableBudget;
import io.kurve.metaserver.memory.TaskLimit;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.namespace.TailRecovery;
import io.kurve.metaserver.tree.PageCache;
import io.kurve.metaserver.tree.StoreMemory;
import io.kurve.metaserver.tree.TreeStore;
import io.kurve.testkit.time.ManualEventLoop;
import io.kurve.testkit.time.SeededRandom;
import io.kurve.testkit.volume.VolumeFixture;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/**
 * A metaserver with early replies on the real store. Its time moves only when the test says so.
 * Calls are repeated after a crash, as the network client repeats them.
 */
final class JournaledMetaserver implements FileMetadata {
  private static final int VOLUME_BYTES = 32 << 20;

  private final ManualEventLoop loop = new ManualEventLoop();
  private final ByteBuffer disk = ByteBuffer.allocate(VOLUME_BYTES);
  private final Deque<Runnable> heldWrites = new ArrayDeque<>();
  private final Map<CompletableFuture<FileReply>, FileRequest> unanswered = new LinkedHashMap<>();
  private final Set<Long> cutOff = new HashSet<>();
  private UUID uuid = new UUID(0, 1);
  private FileMetadata serving;
  private Namespace namespace;
  private boolean holdsWrites;
  private int starts;

  JournaledMetaserver() {
    crash();
  }

  synchronized void allowLeases() {
    var _ = namespace.upgrade(3);
    loop.runUntilIdle();
  }

  synchronized void holdWrites() {
    advance(Duration.ofMillis(10));
    holdsWrites = true;
  }

  /** Lets the journal's next frame reach the disk. */
  synchronized void writeOneFrame() {
    advance(Duration.ofMillis(10));
    Optional.ofNullable(heldWrites.poll()).ifPresent(Runnable::run);
    loop.runUntilIdle();
  }

  synchronized void releaseWrites() {
    holdsWrites = false;
    while (!heldWrites.isEmpty()) {
      writeOneFrame();
    }
  }

  synchronized void advance(Duration time) {
    loop.advance(time);
  }

  synchronized void cutOff(TestHost host) {
    cutOff.add(host.mount().status().session());
  }

  synchronized void reconnect() {
    Set<Long> returning = Set.copyOf(cutOff);
    cutOff.clear();
    repeat(request -> returning.contains(request.getSession()));
    loop.runUntilIdle();
  }

  synchronized boolean hasWaiting(Predicate<FileRequest> which) {
    return unanswered.values().stream().anyMatch(which);
  }

  synchronized void becomeClone() {
    uuid = new UUID(0, 2);
    crash();
  }

  /** Loses the held writes, and starts a successor, which then waits for the tails. */
  synchronized void crash() {
    loop.clear();
    heldWrites.clear();
    holdsWrites = false;
    StoreMemory memory =
        new StoreMemory(new PageCache(1 << 20), new MemtableBudget(64 << 20), new TaskLimit(loop));
    CompletionStage<TreeStore> opening =
        TreeStore.open(
            loop,
            volume(),
            _ -> new CompletableFuture<>(),
            memory,
            new byte[1],
            new TreeStore.Tuning(512, 16_384));
    loop.advance(Duration.ofSeconds(2));
    TreeStore store = opening.toCompletableFuture().resultNow();
    namespace =
        new Namespace(
            store,
            loop,
            InstantSource.system(),
            new SeededRandom(++starts),
            1L << 30,
            SharedFileSystem.CacheMode.THROUGH,
            new LeaseBudget(10_000));
    TailRecovery recovery = new TailRecovery(namespace, store, loop, uuid);
    CompletionStage<Set<Long>> recovered = recovery.run(TestFileSystem.bytes(starts, 32));
    serving = recovery;
    loop.runUntilIdle();
    repeat(_ -> true);
    var _ =
        recovered.thenRun(() -> {
          serving = namespace;
          repeat(_ -> true);
        });
    loop.runUntilIdle();
  }

  @Override
  public synchronized CompletionStage<FileReply> call(FileRequest request) {
    CompletableFuture<FileReply> answer = new CompletableFuture<>();
    if (request.hasRenew()) {
      // Renewals come in real time, and would write frames that the test has not asked for.
      return answer;
    }
    unanswered.put(answer, request);
    send(request, answer);
    loop.runUntilIdle();
    return answer;
  }

  private void repeat(Predicate<FileRequest> which) {
    new LinkedHashMap<>(unanswered)
        .forEach((answer, request) -> {
          if (which.test(request)) {
            send(request, answer);
          }
        });
  }

  private void send(FileRequest request, CompletableFuture<FileReply> answer) {
    if (cutOff.contains(request.getSession())) {
      return;
    }
    var _ =
        serving
            .call(request)
            .whenComplete((reply, failure) -> {
              if (failure == null) {
                unanswered.remove(answer);
                answer.complete(reply);
              } else if (!Namespace.hasCode(failure, ErrorCode.NOT_LEADER)) {
                unanswered.remove(answer);
                answer.completeExceptionally(failure);
              }
            });
  }

  private BlockVolume volume() {
    return (BlockVolume)
        Proxy.newProxyInstance(
            BlockVolume.class.getClassLoader(),
            new Class<?>[] {BlockVolume.class},
            (_, method, arguments) ->
                switch (method.getName()) {
                  case "volume" -> VolumeFixture.builder().sizeBytes(VOLUME_BYTES).build();
                  case "fenced" -> new CompletableFuture<String>();
                  case "read" -> read((long) arguments[0], (ByteBuffer) arguments[1]);
                  case "write" -> write((long) arguments[0], (ByteBuffer) arguments[1]);
                  default -> throw new UnsupportedOperationException(method.getName());
                });
  }

  private CompletionStage<Void> read(long offset, ByteBuffer target) {
    target.put(target.position(), disk, (int) offset, target.remaining());
    return CompletableFuture.completedStage(null);
  }

  private CompletionStage<Void> write(long offset, ByteBuffer source) {
    return CompletableFuture.runAsync(
        () -> disk.put((int) offset, source, source.position(), source.remaining()),
        holdsWrites ? heldWrites::add : Runnable::run);
  }
}

package io.kurve.blockdev.mount;

import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.time.EventLoop;
import io.kurve.core.time.SystemRandom;
import io.kurve.fsclient.CacheMode;
import io.kurve.fsprotocol.BucketSlices;
import io.kurve.fsprotocol.LeaseBudget;
import io.kurve.fsprotocol.Publications;
import io.kurve.fsprotocol.SliceStore;
import io.kurve.fsprotocol.v1.Evict;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.store.MemoryStore;
import io.kurve.testkit.object.InMemoryObjectStore;
import java.time.InstantSource;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/** One file system in memory, under any name. */
final class MemoryBackends implements Backends {
  private static final int EUSERS = 87;

  private final Namespace namespace;
  private final SliceStore slices = new BucketSlices(new InMemoryObjectStore(), "");
  private final CompletableFuture<Boolean> lockRefused = new CompletableFuture<>();
  private final CompletableFuture<Boolean> committed = new CompletableFuture<>();
  private final Set<Long> refusedOwners = ConcurrentHashMap.newKeySet();
  private volatile boolean refusesSessions;
  private volatile CompletableFuture<Boolean> commitsAnswered =
      CompletableFuture.completedFuture(true);

  MemoryBackends(EventLoop loop) {
    namespace =
        new Namespace(
            new MemoryStore(loop),
            loop,
            InstantSource.system(),
            new SystemRandom(),
            16L << 30,
            SharedFileSystem.CacheMode.THROUGH,
            new LeaseBudget(10_000));
  }

  @Override
  public CompletionStage<Found> find(String fileSystem) {
    return CompletableFuture.completedStage(new Found(1, CacheMode.THROUGH, Map.of()));
  }

  @Override
  public Backend connect(Map<String, String> address) {
    return new Backend(this::call, slices, () -> {});
  }

  private CompletionStage<FileReply> call(FileRequest request) {
    if (refusesSessions && request.hasOpenSession()) {
      return CompletableFuture.completedStage(FileReply.newBuilder().setErrno(EUSERS).build());
    }
    boolean commits = request.hasCommit() || request.hasAppend();
    return namespace
        .call(request)
        .thenApply(reply -> {
          if (request.hasLock() && reply.getErrno() != 0) {
            refusedOwners.add(request.getLock().getOwner());
            lockRefused.complete(true);
          }
          if (commits && reply.getErrno() == 0) {
            committed.complete(true);
          }
          return reply;
        })
        .thenCompose(reply ->
            commits
                ? commitsAnswered.thenApply(_ -> reply)
                : CompletableFuture.completedStage(reply));
  }

  /** Commits are applied, but their replies wait until the result is closed. */
  AutoCloseable stallCommits() {
    commitsAnswered = new CompletableFuture<>();
    return () -> commitsAnswered.complete(true);
  }

  Publications publications() {
    return new Publications(1, this::call);
  }

  void refuseSessions(boolean refuses) {
    refusesSessions = refuses;
  }

  void awaitRefusedLock() throws Exception {
    lockRefused.get();
  }

  int refusedLockOwners() {
    return refusedOwners.size();
  }

  void awaitCommit() throws Exception {
    committed.get();
  }

  void evict(String host) throws Exception {
    call(FileRequest.newBuilder().setEvict(Evict.newBuilder().setHost(host)).build())
        .toCompletableFuture()
        .get();
  }
}

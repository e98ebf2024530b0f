package io.kurve.fsclient.lease;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.LeaseBudget;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.Notice;
import io.kurve.fsprotocol.v1.Watch;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.store.MemoryStore;
import io.kurve.testkit.time.ManualEventLoop;
import io.kurve.testkit.time.SeededRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/** The real namespace and lease caches in simulated time, with a network that delays messages. */
final class LeaseRig {
  final ManualEventLoop loop = new ManualEventLoop();
  Supplier<Duration> delay = () -> Duration.ZERO;

  private final MemoryStore store;
  private final SeededRandom random = new SeededRandom(1);
  private final int leaseCapacity;
  private Namespace namespace;
  private int mounts;

  LeaseRig() {
    this(MemoryStore::rerunning, 10_000);
  }

  LeaseRig(Function<ManualEventLoop, MemoryStore> newStore, int leaseCapacity) {
    this.store = newStore.apply(loop);
    this.leaseCapacity = leaseCapacity;
    this.namespace = newNamespace();
    await(namespace.upgrade(3));
  }

  private Namespace newNamespace() {
    return new Namespace(
        store,
        loop,
        () -> Instant.ofEpochSecond(1000, loop.nanoTime()),
        random,
        1L << 30,
        SharedFileSystem.CacheMode.THROUGH,
        new LeaseBudget(leaseCapacity));
  }

  void failOver() {
    loop.runUntilIdle();
    namespace.close();
    namespace = newNamespace();
  }

  void evict(Holder holder) {
    FileRequest.Builder request = parse("evict { session: %d }".formatted(holder.session));
    assertThat(await(namespace.call(request.build())).getErrno()).isZero();
  }

  /** Changes the records without recalling any lease. */
  <T> T transact(Function<Records, T> operation) {
    return await(namespace.transact(operation));
  }

  <T> T await(CompletionStage<T> stage) {
    CompletableFuture<T> result = stage.toCompletableFuture();
    long deadline = loop.nanoTime() + Duration.ofMinutes(1).toNanos();
    while (!result.isDone()) {
      assertThat(loop.runNext() && loop.nanoTime() < deadline)
          .as("an answer within a minute")
          .isTrue();
    }
    return result.join();
  }

  /** Returns how long a successful call takes. */
  Duration time(Holder caller, String request) {
    long begin = loop.nanoTime();
    assertThat(caller.ask(request).getErrno()).isZero();
    return Duration.ofNanos(loop.nanoTime() - begin);
  }

  static FileRequest.Builder parse(String request) {
    try {
      return TextFormat.parse(request, FileRequest.class).toBuilder();
    } catch (TextFormat.ParseException e) {
      throw new AssertionError(request, e);
    }
  }

  Holder mount() {
    Holder holder = new Holder();
    holder.watch(0, 0);
    loop.runUntilIdle();
    return holder;
  }

  /** A mount without threads and without a kernel. */
  final class Holder {
    final LeaseCache cache = new LeaseCache(loop::nanoTime);
    final List<Notice> notices = new ArrayList<>();
    CompletableFuture<Boolean> connected = CompletableFuture.completedFuture(true);
    boolean agrees = true;
    int lifetimeMillis;
    int maxLeases = 1000;

    private final long session =
        await(
                namespace.call(
                    parse(
                            "open_session { host: 'h' boot_id: 'b' mount_id: '%d' }"
                                .formatted(mounts++))
                        .build()))
            .getSession();
    private int changes;

    FileReply ask(String request) {
      return await(send(request));
    }

    /** Bypasses the network and the leases. */
    FileReply current(String request) {
      return await(namespace.call(parse(request).setSession(session).build()));
    }

    FileRequest request(String text) {
      FileRequest.Builder request = parse(text).setSession(session).setLeaseTerm(cache.term());
      if (request.getOperationCase().getNumber() >= FileRequest.MAKE_FIELD_NUMBER) {
        request.getSlotBuilder().setSequence(++changes).setIndex(changes % FileLimits.SLOTS);
      }
      return request.build();
    }

    CompletableFuture<FileReply> send(String text) {
      return send(request(text));
    }

    CompletableFuture<FileReply> send(FileRequest request) {
      return travel(request)
          .thenCompose(sent -> namespace.call(sent))
          .thenCompose(this::travel)
          .thenApply(reply -> {
            cache.learn(request, reply);
            return reply;
          });
    }

    private <T> CompletableFuture<T> travel(T message) {
      return connected.thenCompose(_ -> {
        CompletableFuture<T> arrived = new CompletableFuture<>();
        var _ = loop.schedule(delay.get(), () -> arrived.complete(message));
        return arrived;
      });
    }

    private void watch(long term, long agreed) {
      long sentNanos = loop.nanoTime();
      Watch.Builder watch =
          Watch.newBuilder()
              .setAgreed(agreed)
              .setLifetimeMillis(lifetimeMillis)
              .setMaxLeases(maxLeases);
      var _ =
          send(FileRequest.newBuilder()
                  .setSession(session)
                  .setLeaseTerm(term)
                  .setWatch(watch)
                  .build())
              .whenComplete((reply, failure) -> {
                if (failure != null || reply.getErrno() != 0 || cache.term() != term) {
                  cache.end(term);
                  watch(0, 0);
                  return;
                }
                List<Notice> arrived = reply.getNotices().getNoticesList();
                cache.renew(term, reply.getNotices().getTerm(), sentNanos);
                arrived.forEach(cache::apply);
                notices.addAll(arrived);
                watch(
                    cache.term(),
                    arrived.isEmpty() || !agrees ? agreed : arrived.getLast().getSequence());
              });
    }
  }
}

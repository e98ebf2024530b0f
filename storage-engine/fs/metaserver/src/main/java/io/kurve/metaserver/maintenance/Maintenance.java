package io.kurve.metaserver.maintenance;

import io.kurve.core.failure.Errno;
import io.kurve.core.metadata.SharedFileSystem.Problem;
import io.kurve.core.time.EventLoop;
import io.kurve.core.time.RandomSource;
import io.kurve.fsprotocol.FileMetadata;
import io.kurve.fsprotocol.ManagedSlices;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.metaserver.memory.TaskLimit;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.namespace.Refusals;
import io.kurve.metaserver.records.Block;
import io.kurve.metaserver.slices.VolumeSlices;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * A namespace with its background work. It answers {@code check} and {@code adopt} itself and
 * passes other requests on. Only {@link #problem} must be called on the event loop.
 */
public final class Maintenance implements FileMetadata, AutoCloseable {
  static final long BUCKET_INLINE_BYTES = 32 << 20;

  /** With one block's copy, this fits into the reserve of a full data volume (F20). */
  static final long VOLUME_INLINE_BYTES = 8 << 20;

  /** Often enough that a run of synced appends never fills its block and waits. */
  private static final int BATCHES_PER_WAKE = 16;

  private static final Duration PAUSE = Duration.ofSeconds(1);
  private static final Duration SWEEP_PAUSE = Duration.ofSeconds(10);

  private final Namespace namespace;
  private final ManagedSlices slices;
  private final Optional<Ownership> ownership;
  private final EventLoop loop;
  private final Compactor compactor;
  private final RepeatingTask collection;
  private final RepeatingTask compaction;
  private final List<RepeatingTask> tasks;
  private final long maxInlineBytes;
  private final AtomicLong batches = new AtomicLong();
  private final Map<Check.Scope, Check> checks = new EnumMap<>(Check.Scope.class);

  private Maintenance(
      Namespace namespace,
      ManagedSlices slices,
      Optional<Ownership> ownership,
      EventLoop loop,
      RandomSource random,
      TaskLimit compactions,
      BooleanSupplier spaceIsShort) {
    this.namespace = namespace;
    this.slices = slices;
    this.ownership = ownership;
    this.loop = loop;
    this.maxInlineBytes = ownership.isPresent() ? BUCKET_INLINE_BYTES : VOLUME_INLINE_BYTES;
    Compactor copier =
        new Compactor(namespace, slices, loop, random, compactions, spaceIsShort, maxInlineBytes);
    RepeatingTask collecting =
        new RepeatingTask(
            "collection", loop, PAUSE, new Collector(namespace, slices, ownership, loop)::step);
    Sweeper sweeper = new Sweeper(namespace, slices, loop, copier::isWriting, spaceIsShort);
    this.compactor = copier;
    this.collection = collecting;
    this.compaction = new RepeatingTask("compaction", loop, PAUSE, copier::step);
    this.tasks =
        Stream.concat(
                ownership.stream()
                    .map(owner ->
                        new RepeatingTask("claiming the prefix", loop, PAUSE, owner::renewIfDue)),
                Stream.of(
                    compaction,
                    collection,
                    new RepeatingTask("the sweep", loop, SWEEP_PAUSE, sweeper::step)))
            .toList();
  }

  public static Maintenance onBucket(
      Namespace namespace,
      ManagedSlices slices,
      Ownership ownership,
      EventLoop loop,
      RandomSource random,
      TaskLimit compactions) {
    Maintenance maintenance =
        new Maintenance(
            namespace, slices, Optional.of(ownership), loop, random, compactions, () -> false);
    loop.execute(maintenance::start);
    return maintenance;
  }

  public static Maintenance onVolume(
      Namespace namespace,
      VolumeSlices slices,
      EventLoop loop,
      RandomSource random,
      TaskLimit compactions) {
    Maintenance maintenance =
        new Maintenance(
            namespace,
            slices.withReserve(),
            Optional.empty(),
            loop,
            random,
            compactions,
            slices::isShort);
    loop.execute(() -> {
      slices.whenShort(() -> {
        maintenance.collection.wake();
        maintenance.compaction.wake();
      });
      maintenance.start();
    });
    return maintenance;
  }

  private void start() {
    // Compaction frees space only once the slices that it has replaced are collected.
    compactor.afterEach(() -> {
      collection.wake();
      compaction.wake();
    });
    namespace.listen(
        new Namespace.Listener() {
          @Override
          public void blockIsCrowded() {
            compaction.wake();
          }

          @Override
          public boolean cannotBeCompacted(Block block) {
            return compactor.hasGivenUp(block);
          }

          @Override
          public long maxInlineBytes() {
            return maxInlineBytes;
          }

          @Override
          public void changed(long inode, long bytes, int inodes) {
            checks.values().forEach(running -> running.changed(inode, bytes, inodes));
          }
        });
    tasks.forEach(RepeatingTask::wake);
  }

  @Override
  public CompletionStage<FileReply> call(FileRequest request) {
    if (request.hasBatch() && batches.incrementAndGet() % BATCHES_PER_WAKE == 0) {
      loop.execute(compaction::wake);
    }
    if (request.hasAdopt()) {
      return adopt();
    }
    if (request.hasCheckData()) {
      return check(Check.Scope.DATA);
    }
    return request.hasCheck() ? check(Check.Scope.METADATA) : namespace.call(request);
  }

  private CompletionStage<FileReply> adopt() {
    return ownership
        .map(owner ->
            CompletableFuture.supplyAsync(owner::adopt, loop)
                .thenCompose(adoption -> adoption)
                .thenApply(_ -> FileReply.getDefaultInstance()))
        .orElse(CompletableFuture.completedFuture(Refusals.reply(Errno.EINVAL).build()));
  }

  private CompletionStage<FileReply> check(Check.Scope scope) {
    CompletableFuture<FileReply> answer = new CompletableFuture<>();
    loop.execute(() -> {
      // A repeated request joins the check that is running.
      Check running =
          checks.computeIfAbsent(scope, _ -> Check.start(namespace, slices, loop, scope));
      var _ =
          running
              .result()
              .whenComplete((report, failure) -> {
                checks.remove(scope);
                if (failure == null) {
                  answer.complete(FileReply.newBuilder().setCheck(report).build());
                } else {
                  answer.completeExceptionally(failure);
                }
              });
    });
    return answer;
  }

  /** Why some background work fails. It is tried again without limit. */
  public Optional<Problem> problem() {
    return tasks.stream()
        .flatMap(task -> task.problem().stream())
        .findFirst()
        .or(compactor::problem)
        .or(() ->
            namespace
                .orphanFailure()
                .map(why -> RepeatingTask.describe("deleting unlinked files", why)));
  }

  /** The namespace stays open. */
  @Override
  public void close() {
    loop.execute(() -> tasks.forEach(RepeatingTask::stop));
  }
}

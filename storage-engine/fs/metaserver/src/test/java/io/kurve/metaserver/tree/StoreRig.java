package io.kurve.metaserver.tree;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.metaserver.memory.MemtableBudget;
import io.kurve.metaserver.memory.TaskLimit;
import io.kurve.metaserver.store.KeyValueStore;
import io.kurve.metaserver.store.Transaction;
import io.kurve.metaserver.volume.LoopVolume;
import io.kurve.metaserver.volume.SimulatedVolume;
import io.kurve.testkit.time.ManualEventLoop;
import io.kurve.testkit.time.SeededRandom;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** One life of a metaserver's store: a loop, simulated volumes and a clock that the test moves. */
public final class StoreRig {
  static final int JOURNAL_BLOCKS = 64;
  static final Layout LAYOUT = new Layout(JOURNAL_BLOCKS);
  static final byte[] RECORD = bytes("the file system's record");
  public static final long VOLUME_BYTES = 32 << 20;

  public final ManualEventLoop loop = new ManualEventLoop();
  public final SimulatedVolume volume;
  private final List<SimulatedVolume> volumes = new ArrayList<>();
  private final SeededRandom random;
  PageCache cache = new PageCache(1 << 20);
  TreeStore.Tuning tuning = new TreeStore.Tuning(JOURNAL_BLOCKS, 200);
  long largestVolumeBytes = Long.MAX_VALUE;
  ErrorCode growthFailure = ErrorCode.NO_SPACE;
  Runnable beforeEachRequestEnds = () -> {};

  public StoreRig(SimulatedVolume volume, long seed) {
    this.volume = volume;
    this.random = new SeededRandom(seed);
    volumes.add(volume);
  }

  public StoreRig(SimulatedVolume volume) {
    this(volume, 1);
  }

  public StoreRig() {
    this(new SimulatedVolume(VOLUME_BYTES));
  }

  /** The next life, after a crash in which no write in flight landed. */
  public StoreRig restarted() {
    return new StoreRig(volume.afterCrash(_ -> false));
  }

  public void attach(SimulatedVolume another) {
    volumes.add(another);
  }

  CompletionStage<TreeStore> beginOpen() {
    StoreMemory memory = new StoreMemory(cache, new MemtableBudget(64 << 20), new TaskLimit(loop));
    return TreeStore.open(loop, volume, this::grow, memory, RECORD, tuning);
  }

  public TreeStore open() {
    return await(beginOpen());
  }

  private CompletionStage<Long> grow(long bytes) {
    if (bytes > largestVolumeBytes) {
      return CompletableFuture.failedFuture(new KurveException(growthFailure, "simulated", ""));
    }
    volume.resize(bytes);
    return CompletableFuture.completedFuture(bytes);
  }

  /** Ends one request, outside the loop as a volume does. False if none can end. */
  boolean step() {
    loop.runUntilIdle();
    beforeEachRequestEnds.run();
    boolean ended = volumes.stream().anyMatch(each -> each.endOne(random) != null);
    loop.runUntilIdle();
    return ended;
  }

  /** Runs all that can run without moving the clock. */
  public void settle() {
    boolean progress = true;
    while (progress) {
      progress = step();
    }
  }

  /** Moves the clock only when nothing else can happen. */
  public <T> T await(CompletionStage<T> stage) {
    CompletableFuture<T> future = stage.toCompletableFuture();
    long deadline = loop.nanoTime() + Duration.ofSeconds(30).toNanos();
    while (!future.isDone()) {
      if (!step() && !future.isDone()) {
        assertThat(loop.runNext() && loop.nanoTime() < deadline).as("the stage ends").isTrue();
      }
    }
    return future.join();
  }

  /** Empty if the stage succeeds. */
  public Optional<ErrorCode> outcome(CompletionStage<?> stage) {
    return await(
        stage.handle((_, failure) ->
            Optional.ofNullable(failure)
                .map(thrown -> ((KurveException) LoopVolume.cause(thrown)).code())));
  }

  static CompletionStage<Long> put(KeyValueStore store, byte[] key, byte[] value) {
    return store.run(transaction -> {
      transaction.put(key, value);
      return transaction.position();
    });
  }

  static CompletionStage<Optional<byte[]>> get(KeyValueStore store, byte[] key) {
    return store.run(transaction -> Optional.ofNullable(transaction.get(key)));
  }

  /** Everything in the store, read in pieces so that few pages are missing at a time. */
  public List<Transaction.Entry> entries(KeyValueStore store) {
    List<Transaction.Entry> all = new ArrayList<>();
    while (true) {
      byte[] from =
          all.isEmpty()
              ? new byte[0]
              : Arrays.copyOf(all.getLast().key(), all.getLast().key().length + 1);
      List<Transaction.Entry> piece =
          await(store.run(transaction -> transaction.scan(from, new byte[] {-1}, 100)));
      if (piece.isEmpty()) {
        return all;
      }
      all.addAll(piece);
    }
  }

  /** Lets the timer of an idle store run a checkpoint. */
  void checkpoint() {
    settle();
    loop.advance(Duration.ofMinutes(1));
    settle();
  }

  Superblock superblock() {
    return Superblock.decode(volume.block(0), "demo").orElseThrow();
  }

  static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  static byte[] key(int number) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
  }
}

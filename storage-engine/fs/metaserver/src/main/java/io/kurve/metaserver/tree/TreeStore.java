package io.kurve.metaserver.tree;

import io.kurve.client.BlockVolume;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.time.EventLoop;
import io.kurve.metaserver.memory.TaskLimit;
import io.kurve.metaserver.store.BufferedTransaction;
import io.kurve.metaserver.store.JournaledStore;
import io.kurve.metaserver.store.Transaction;
import io.kurve.metaserver.volume.LoopVolume;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A file system's sorted map, on its metadata volume.
 *
 * <pre>
 * run -> attempt -> apply to memtable and journal -> durable, lease valid -> answer
 *          ^  |
 *          |  +-- a page is missing: load it
 *          |  +-- the journal, memtable or volume is full: checkpoint or grow
 *          +------'
 * </pre>
 *
 * Operations that wait are overtaken by others. Except for the static methods, all calls and
 * completions are on the loop. The caller owns the volume, and closes it after the store has ended.
 */
public final class TreeStore implements JournaledStore {
  public static final int MAX_RECORD_BYTES = 4000;

  static final int MAX_OPERATIONS = 8192;

  /** Each keeps the pages that were loaded for it in the heap. */
  private static final int MAX_LOADING_OPERATIONS = 64;

  /** The first may have begun before the deletions that make space. */
  private static final int CHECKPOINTS_BEFORE_NO_SPACE = 2;

  /**
   * @param journalBlocks of a volume that is formatted now
   * @param checkpointKeys a memtable with so many keys is merged
   */
  public record Tuning(int journalBlocks, int checkpointKeys) {
    public static final Tuning DEFAULT = new Tuning(4096, 16_384);
  }

  private final EventLoop loop;
  private final Lifetime lifetime;
  private final Pages pages;
  private final Answers answers;
  private final Journal journal;
  private final Space space;
  private final Contents contents;
  private final Set<Call<?>> unanswered = new LinkedHashSet<>();
  private final Deque<Call<?>> waitingForSpace = new ArrayDeque<>();
  private final Deque<Call<?>> waitingToLoad = new ArrayDeque<>();
  private final CompletableFuture<Void> closed = new CompletableFuture<>();
  private final CompletableFuture<TreeStore> started = new CompletableFuture<>();

  /** The next start waits for this, so that replayed memtables do not pile up. */
  private final CompletableFuture<Boolean> replayFitsHeap = new CompletableFuture<>();

  private int loadingOperations;
  private boolean closing;

  private TreeStore(
      EventLoop loop,
      LoopVolume volume,
      VolumeGrowth growth,
      StoreMemory memory,
      Tuning tuning,
      Recovery.Found found) {
    this.loop = loop;
    this.lifetime = new Lifetime(volume.name());
    this.pages = new Pages(volume, found.superblock().layout(), memory.pages());
    this.answers = new Answers(loop, volume, lifetime);
    this.journal = new Journal(loop, volume, lifetime, answers, found);
    this.space = new Space(loop, volume, found, growth, lifetime, this::retryWaitingForSpace);
    this.contents =
        new Contents(
            new Checkpoint.Parts(loop, volume, pages, found.freeMap(), space, lifetime),
            journal,
            found,
            tuning.checkpointKeys(),
            memory.memtables().newAccount(),
            () -> {
              replayFitsHeap.complete(true);
              retryWaitingForSpace();
            });
    lifetime.atEnd(() -> replayFitsHeap.complete(true));
    lifetime.atEnd(pages::close);
    lifetime.atEnd(this::failUnanswered);
  }

  /**
   * Opens the store, and formats the volume if it is blank. Unless the journal was closed, this
   * takes at least two seconds, in which a predecessor's lease runs out (F4). So call it only when
   * <b>all</b> volumes of the file system are attached, and the predecessor is fenced from them.
   *
   * @param record the file system's record, of which the superblocks keep a copy
   * @return ends on the loop; fails with BAD_STORE or DATA_LOST if the volume is damaged, and with
   *     UNAVAILABLE if it stalls while other stores wait to start. Abort the volume after a failure
   */
  public static CompletionStage<TreeStore> open(
      EventLoop loop,
      BlockVolume blockVolume,
      VolumeGrowth growth,
      StoreMemory memory,
      byte[] record,
      Tuning tuning) {
    LoopVolume volume = new LoopVolume(loop, blockVolume);
    CompletableFuture<Recovery.Found> recovered = new CompletableFuture<>();
    return CompletableFuture.supplyAsync(loop::nanoTime, loop)
        .thenComposeAsync(
            fencedNanos -> {
              CompletionStage<TreeStore> created =
                  recovered.thenApply(found -> {
                    TreeStore store = new TreeStore(loop, volume, growth, memory, tuning, found);
                    store.start(
                        volume,
                        record,
                        found.replay().closed()
                            ? fencedNanos
                            : fencedNanos + Answers.SUCCESSOR_WAIT.toNanos());
                    return store;
                  });
              var _ =
                  memory
                      .starts()
                      .run(
                          () ->
                              new Recovery(volume)
                                  .recover(new Layout(tuning.journalBlocks()), checked(record))
                                  .thenAccept(recovered::complete)
                                  .thenCompose(_ -> created)
                                  .thenCompose(store -> store.replayFitsHeap),
                          () -> recovered.completeExceptionally(stalled(volume)))
                      .exceptionally(recovered::completeExceptionally);
              return created.thenCompose(store -> store.started);
            },
            loop);
  }

  private static KurveException stalled(LoopVolume volume) {
    return new KurveException(
        ErrorCode.UNAVAILABLE,
        "metadata volume '%s' was not read within %d s, so other file systems start first"
            .formatted(volume.name(), TaskLimit.STALL_TIME.toSeconds()),
        "if this lasts, see `kurve cluster status`");
  }

  /** The copy of the file system's record; empty if the volume is blank. Writes nothing. */
  public static CompletionStage<Optional<byte[]>> readRecord(Executor loop, BlockVolume volume) {
    return new Recovery(new LoopVolume(loop, volume))
        .newestSuperblock()
        .thenApply(found -> found.map(Superblock::record));
  }

  private void start(LoopVolume volume, byte[] record, long notBeforeNanos) {

    var unused = lifetime.ended().thenAccept(started::completeExceptionally);
    var unusedFence =
        volume
            .fenced()
            .thenAccept(why ->
                lifetime.end(
                    new KurveException(
                        ErrorCode.FENCED,
                        why,
                        "no action is needed: the MDS assigns the file system again")));
    // Before the frame below, which may need the space that a checkpoint frees.
    contents.setRecord(record);
    if (!contents.isCheckpointing()) {
      replayFitsHeap.complete(true);
    }
    lifetime.after(
        journal.append(Frame.Kind.OPENED),
        () -> {
          Duration wait = Duration.ofNanos(Math.max(0, notBeforeNanos - loop.nanoTime()));
          var unusedTimer = loop.schedule(wait, () -> started.complete(this));
        });
  }

  /** Why the store accepts only the writes that readers need. */
  public Optional<KurveException> damage() {
    return contents.damage();
  }

  /** Replaces the copy of the file system's record, in the background. */
  public void updateRecord(byte[] record) {
    byte[] accepted = checked(record);
    if (!closing) {
      lifetime.run(() -> contents.setRecord(accepted));
    }
  }

  private static byte[] checked(byte[] record) {
    if (record.length > MAX_RECORD_BYTES) {
      throw new IllegalArgumentException(
          "a record of %d bytes exceeds the superblock's limit of %d"
              .formatted(record.length, MAX_RECORD_BYTES));
    }
    return record;
  }

  /**
   * Ends with the reason once the store serves no more: NOT_LEADER after {@link #close}, FENCED, or
   * the failure that stopped it.
   */
  public CompletionStage<KurveException> ended() {
    return lifetime.ended();
  }

  /**
   * Answers the operations that have taken effect, fails the others with NOT_LEADER, and closes the
   * journal, so that a successor need not wait. Fails if the store ends for another reason first.
   */
  public CompletionStage<Void> close() {
    if (!closing) {
      closing = true;
      var unused = lifetime.ended().thenAccept(closed::completeExceptionally);
      // In a later task, since an operation or its effect may be the caller.
      loop.execute(() -> lifetime.run(() -> whenDurable(this::closeJournal)));
    }
    return closed.minimalCompletionStage();
  }

  private void closeJournal() {
    failUnanswered();
    lifetime.after(
        journal.append(Frame.Kind.CLOSED),
        () -> {
          closed.complete(null);
          lifetime.end(lifetime.notServing());
        });
  }

  @Override
  public <T> CompletionStage<T> run(Function<Transaction, T> operation) {
    if (closing || lifetime.isOver()) {
      return CompletableFuture.failedFuture(lifetime.notServing());
    }
    if (unanswered.size() >= MAX_OPERATIONS) {
      return CompletableFuture.failedFuture(
          new KurveException(
              ErrorCode.OVERLOAD,
              "%d operations are waiting for the file system's metadata volume"
                  .formatted(MAX_OPERATIONS),
              "try again later; if this lasts, see `kurve cluster status`"));
    }
    Call<T> call = new Call<>(operation);
    unanswered.add(call);
    loop.execute(() -> lifetime.run(call::attempt));
    return call.answer;
  }

  @Override
  public long durablePosition() {
    return journal.durablePosition();
  }

  @Override
  public byte[] tailAt(long position) {
    return journal.tailAt(position);
  }

  @Override
  public void redo(byte[] encoded, Transaction into) {
    Memtable decoded = new Memtable();
    decoded.replay(encoded);
    decoded
        .writes()
        .forEach((key, value) ->
            value.ifPresentOrElse(bytes -> into.put(key, bytes), () -> into.delete(key)));
  }

  private void whenDurable(Runnable answer) {
    journal.flush();
    answers.add(journal.position(), answer);
  }

  private void retryWaitingForSpace() {
    for (int count = waitingForSpace.size(); count > 0 && !waitingForSpace.isEmpty(); count--) {
      waitingForSpace.remove().attempt();
    }
  }

  private void failUnanswered() {
    List<Call<?>> calls = List.copyOf(unanswered);
    unanswered.clear();
    waitingForSpace.clear();
    waitingToLoad.clear();
    calls.forEach(call -> call.answer.completeExceptionally(lifetime.notServing()));
  }

  /** One operation, from its first attempt to its answer. */
  private final class Call<T> {
    private final Function<Transaction, T> operation;
    private final CompletableFuture<T> answer = new CompletableFuture<>();
    private int waitsForPages;

    Call(Function<Transaction, T> operation) {
      this.operation = operation;
    }

    void attempt() {
      attempt(new PageReader(pages), false);
    }

    /** Returns whether pages are being loaded for another attempt. */
    private boolean attempt(PageReader reader, boolean isLoading) {
      if (closing || lifetime.isOver()) {
        return false;
      }
      BufferedTransaction transaction =
          new BufferedTransaction(contents.view(reader), journal.position());
      Runnable conclusion;
      try {
        T result = operation.apply(transaction);
        conclusion = () -> commit(transaction, result);
      } catch (RuntimeException failure) {
        conclusion = () -> fail(failure);
      }
      // The reader is asked, because the operation may have caught the exception.
      if (!reader.hasMissed()) {
        conclusion.run();
        return false;
      }
      if (!isLoading) {
        if (loadingOperations == MAX_LOADING_OPERATIONS) {
          waitingToLoad.add(this);
          return false;
        }
        loadingOperations++;
      }
      var unused =
          reader
              .loadMissing()
              .whenComplete((_, failure) -> lifetime.run(() -> loaded(reader, failure)));
      return true;
    }

    private void loaded(PageReader reader, @Nullable Throwable failure) {
      if (failure == null) {
        if (attempt(reader, true)) {
          return;
        }
      } else {
        Damage.in(failure)
            .map(reader::unreadable)
            .ifPresentOrElse(this::fail, () -> lifetime.end(failure));
      }
      loadingOperations--;
      while (loadingOperations < MAX_LOADING_OPERATIONS && !waitingToLoad.isEmpty()) {
        waitingToLoad.remove().attempt();
      }
    }

    private void commit(BufferedTransaction transaction, T result) {
      if (!transaction.writes().isEmpty()) {
        byte[] encoded = Memtable.encode(transaction.writes());
        Optional<KurveException> damage = contents.damage();
        if (damage.isPresent()) {
          if (!transaction.isNeededByReaders() || !journal.hasSpareSpaceFor(encoded.length)) {
            fail(damage.get());
            return;
          }
        } else if (!contents.accepts(encoded)) {
          waitingForSpace.add(this);
          contents.startCheckpoint();
          return;
        } else if (!securePages(transaction)) {
          return;
        }
        contents.apply(transaction.writes(), encoded);
      }
      transaction.runEffects();
      Runnable success = answering(() -> answer.complete(result));
      if (transaction.allowsEarlyAnswer() && journal.tailBytes() <= MAX_TAIL_BYTES) {
        journal.flushSoon();
        answers.addEarly(success);
      } else {
        whenDurable(success);
      }
    }

    /** If this returns false, the operation waits or has failed. */
    private boolean securePages(BufferedTransaction transaction) {
      Memtable.Puts own = Memtable.Puts.of(transaction.writes());
      if (own.count() == 0) {
        return true;
      }
      Memtable.Puts all = own.plus(contents.unmergedPuts());
      space.growIfShort(all);
      if (space.fits(all, transaction.reserveUse())) {
        return true;
      }
      if (!contents.isMerged()
          && (space.fits(own, transaction.reserveUse())
              || waitsForPages++ < CHECKPOINTS_BEFORE_NO_SPACE)) {
        waitingForSpace.add(this);
        contents.startCheckpoint();
      } else if (space.isGrowing()) {
        waitingForSpace.add(this);
      } else {
        fail(space.full());
      }
      return false;
    }

    /** A failure tells what the operation saw, so it waits like any other answer. */
    private void fail(Throwable failure) {
      whenDurable(answering(() -> answer.completeExceptionally(failure)));
    }

    private Runnable answering(Runnable completion) {
      return () -> {
        unanswered.remove(this);
        completion.run();
      };
    }
  }
}

package io.kurve.mds.leadership;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.metastore.Entry;
import io.kurve.core.metastore.MetaStore;
import io.kurve.core.metastore.Outcome;
import io.kurve.core.metastore.Transaction;
import io.kurve.core.time.EventLoop;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.cluster.RevisionsRecord;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordCodec;
import io.kurve.mds.state.Change;
import io.kurve.mds.state.Image;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The one place through which the MDS writes.
 *
 * <pre>
 *   request -> queue -> decide (pure, on the image) -> commit -> replay into the image -> reply
 *
 *               load()                    all read             a decision with changes
 *   (new) ---------------> LOADING ------------------> READY -----------------------> COMMITTING
 *                             ^                          ^                              |  |  |
 *                             |                          +---------- Applied -----------+  |  |
 *                             +------------------------- Unknown --------------------------+  |
 *   ENDED  <------------------------------------------- Rejected -----------------------------+
 * </pre>
 *
 * <p>One transaction is under way at a time, so each decision sees all before it. Every transaction
 * has two conditions: the leader's key still has this leader's term, and the gate's key has not
 * been rewritten. After an unknown outcome nothing is answered: the gate's key is rewritten, which
 * shuts out the transaction should it still be under way; then the transaction's keys are read, and
 * the request is decided anew on what is really there. That is why every decision must be
 * idempotent. Nothing else can have changed, so the image is built only once in a term, and timers
 * never see a part of it.
 */
public final class WriteGate {
  private static final Logger LOG = LoggerFactory.getLogger(WriteGate.class);
  private static final int MAX_QUEUED = 8192;
  private static final int MAX_DECISIONS = 4;
  private static final Duration RETRY = Duration.ofMillis(200);

  private final EventLoop loop;
  private final MetaStore store;
  private final MetaStore.Leadership leadership;
  private final RevisionsRecord revisions;
  private final Image image;
  private final Duration commitDeadline;
  private final Listener listener;
  private final Deque<Request> queue = new ArrayDeque<>();
  private Phase phase = Phase.LOADING;
  private long gateRevision;
  private int attempt;
  private @Nullable Request committing;

  /** The changes of the transaction whose outcome is unknown; empty in the first load. */
  private List<Change> inDoubt = List.of();

  private @Nullable KurveException end;

  public WriteGate(
      EventLoop loop,
      MetaStore store,
      MetaStore.Leadership leadership,
      RevisionsRecord revisions,
      Image image,
      Duration commitDeadline,
      Listener listener) {
    this.loop = loop;
    this.store = store;
    this.leadership = leadership;
    this.revisions = revisions;
    this.image = image;
    this.commitDeadline = commitDeadline;
    this.listener = listener;
  }

  /** Called on the loop. */
  public interface Listener {
    /** The image is complete, for the first time or after an unknown outcome. */
    void loaded();

    /** The leader's key is another's. */
    void deposed(String why);

    /** What is stored can't be used. */
    void unusable(KurveException why);
  }

  private enum Phase {
    LOADING,
    READY,
    COMMITTING,
    ENDED
  }

  /** Brings the image up to date; requests wait until then. */
  public void load() {
    phase = Phase.LOADING;
    int mine = ++attempt;
    Transaction barrier =
        new Transaction(
            List.of(new Transaction.CreatedAt(leadership.key(), leadership.term())),
            List.of(
                new Transaction.Put(Keys.GATE, Bytes.ofText(Long.toString(leadership.term())))));
    commit(
        barrier,
        mine,
        outcome -> {
          switch (outcome) {
            case Outcome.Applied applied -> {
              gateRevision = applied.revision();
              if (inDoubt.isEmpty()) {
                readAll();
              } else {
                readInDoubt();
              }
            }
            case Outcome.Rejected _ -> listener.deposed("another MDS holds the leader key");
            case Outcome.Unknown unknown -> loadLater(unknown.why());
          }
        });
  }

  /**
   * Decides, commits and replies. A {@link KurveException} out of the decision is the answer.
   *
   * @param decide may run more than once; changes nothing but by what it returns
   */
  public <R> CompletionStage<R> write(Supplier<Decision<R>> decide) {
    return enqueue(new Write<>(decide, new CompletableFuture<>(), 1));
  }

  /** Answers from the image, at once unless it is being read. */
  public <R> CompletionStage<R> read(Supplier<R> read) {
    Read<R> request = new Read<>(read, new CompletableFuture<>());
    if (phase == Phase.READY || phase == Phase.COMMITTING) {
      request.run();
      return request.answer();
    }
    return enqueue(request);
  }

  /** Nobody gets any other answer from now on. */
  public void end(KurveException why) {
    if (phase == Phase.ENDED) {
      return;
    }
    phase = Phase.ENDED;
    end = why;
    attempt++;
    List<Request> left = List.copyOf(queue);
    queue.clear();
    left.forEach(request -> request.fail(why));
    if (committing != null) {
      committing.fail(
          new KurveException(
              ErrorCode.UNKNOWN_OUTCOME,
              "the leadership ended before the metadata store answered: " + why.text(),
              "retry at the leader with the same request id"));
    }
  }

  public boolean ended() {
    return phase == Phase.ENDED;
  }

  private <R> CompletionStage<R> enqueue(Asked<R> request) {
    if (end != null) {
      request.fail(end);
    } else if (queue.size() >= MAX_QUEUED) {
      request.fail(
          new KurveException(
              ErrorCode.OVERLOAD,
              MAX_QUEUED + " requests are queued at the MDS",
              "try again later"));
    } else {
      queue.add(request);
      pump();
    }
    return request.answer();
  }

  private void pump() {
    while (phase == Phase.READY && !queue.isEmpty()) {
      switch (queue.remove()) {
        case Read<?> read -> read.run();
        case Write<?> write -> decide(write);
      }
    }
  }

  private <R> void decide(Write<R> write) {
    Decision<R> decision;
    try {
      decision = write.decide().get();
    } catch (KurveException refusal) {
      write.fail(refusal);
      return;
    }
    if (decision.changes().isEmpty()) {
      write.answer().complete(decision.reply().get());
      return;
    }
    phase = Phase.COMMITTING;
    committing = write;
    int mine = ++attempt;
    commit(transaction(decision.changes()), mine, outcome -> concluded(write, decision, outcome));
  }

  private <R> void concluded(Write<R> write, Decision<R> decision, Outcome outcome) {
    committing = null;
    switch (outcome) {
      case Outcome.Applied applied -> {
        decision.changes().forEach(change -> image.replay(change, shown(applied.revision())));
        phase = Phase.READY;
        write.answer().complete(decision.reply().get());
        pump();
      }
      case Outcome.Rejected _ -> {
        write.fail(notLeader());
        listener.deposed("a transaction was rejected: another MDS holds the leader key");
      }
      case Outcome.Unknown unknown -> {
        LOG.warn("a transaction's outcome is unknown, reading its records: {}", unknown.why());
        inDoubt = decision.changes();
        if (write.decisions() == MAX_DECISIONS) {
          write.fail(
              new KurveException(
                  ErrorCode.UNKNOWN_OUTCOME,
                  "the metadata store did not report the outcome of the request: " + unknown.why(),
                  "retry with the same request id"));
        } else {
          queue.addFirst(new Write<>(write.decide(), write.answer(), write.decisions() + 1));
        }
        load();
      }
    }
  }

  private Transaction transaction(List<Change> changes) {
    List<Transaction.Write> writes = new ArrayList<>();
    for (Change change : changes) {
      switch (change) {
        case Change.Put put ->
            writes.add(new Transaction.Put(put.record().key(), RecordCodec.encode(put.record())));
        case Change.Remove remove -> writes.add(new Transaction.Delete(remove.record().key()));
      }
    }
    return new Transaction(
        List.of(
            new Transaction.CreatedAt(leadership.key(), leadership.term()),
            new Transaction.ModifiedAt(Keys.GATE, gateRevision)),
        writes);
  }

  /** Hands on the outcome, on the loop, once; Unknown when it takes too long. */
  private void commit(Transaction transaction, int mine, Consumer<Outcome> concluded) {
    EventLoop.Timer deadline =
        loop.schedule(
            commitDeadline,
            () -> conclude(mine, new Outcome.Unknown("no answer in " + commitDeadline), concluded));
    var _ =
        store
            .commit(transaction)
            .whenComplete((outcome, failure) ->
                loop.execute(() -> {
                  deadline.cancel();
                  conclude(
                      mine,
                      failure == null ? outcome : new Outcome.Unknown(String.valueOf(failure)),
                      concluded);
                }));
  }

  private void conclude(int mine, Outcome outcome, Consumer<Outcome> concluded) {
    if (mine == attempt) {
      attempt++;
      concluded.accept(outcome);
    }
  }

  private void readAll() {
    int mine = ++attempt;
    image.clear();
    whenRead(
        mine,
        StoreScan.run(
            store,
            loop,
            gateRevision,
            entry -> {
              if (mine != attempt) {
                throw notLeader();
              }
              replay(entry);
            }),
        this::serve);
  }

  private void readInDoubt() {
    int mine = ++attempt;
    Map<String, CompletableFuture<Optional<Entry>>> reads = new HashMap<>();
    reads.put(Keys.CLUSTER, readAtGate(Keys.CLUSTER));
    inDoubt.forEach(change -> reads.put(change.record().key(), readAtGate(change.record().key())));
    whenRead(
        mine,
        CompletableFuture.allOf(reads.values().toArray(CompletableFuture<?>[]::new)),
        _ -> resolveDoubt(key -> Objects.requireNonNull(reads.get(key)).resultNow()));
  }

  private CompletableFuture<Optional<Entry>> readAtGate(String key) {
    return store
        .scan(key, "", 1, gateRevision)
        .thenApply(page -> page.entries().stream().filter(one -> one.key().equals(key)).findFirst())
        .toCompletableFuture();
  }

  private void resolveDoubt(Function<String, Optional<Entry>> stored) {
    long known = image.revision();
    Predicate<Entry> isNew = entry -> shown(entry.modifyRevision()) > known;
    if (stored.apply(Keys.CLUSTER).filter(isNew.negate()).isEmpty()) {
      listener.deposed("the cluster's record has changed: all metadata must be read again");
      return;
    }
    for (Change change : inDoubt) {
      Optional<Entry> entry = stored.apply(change.record().key());
      switch (change) {
        case Change.Put _ ->
            entry.filter(isNew).ifPresent(put -> image.replay(change, shown(put.modifyRevision())));
        case Change.Remove _ -> {
          if (entry.isEmpty()) {
            image.replay(change, shown(gateRevision));
          }
        }
      }
    }
    inDoubt = List.of();
    serve(gateRevision);
  }

  private <T extends @Nullable Object> void whenRead(
      int mine, CompletionStage<T> read, Consumer<T> next) {
    var _ =
        read.whenComplete((result, failure) ->
            loop.execute(() -> {
              if (mine != attempt) {
                return;
              }
              if (failure == null) {
                next.accept(result);
              } else if (failure instanceof KurveException damaged) {
                listener.unusable(damaged);
              } else {
                loadLater(String.valueOf(LeaderContext.cause(failure)));
              }
            }));
  }

  private void replay(Entry entry) {
    image.replay(
        new Change.Put(image.codec().decode(entry.key(), entry.value())),
        shown(entry.modifyRevision()));
  }

  private void serve(long revision) {
    image.reached(shown(revision));
    if (image.table(ClusterTable.class).cluster().isEmpty()) {
      listener.unusable(
          new KurveException(
              ErrorCode.REFUSED,
              "the metadata store has no cluster in it",
              "if this is a new cluster, bootstrap it; if not, its metadata store is lost or"
                  + " belongs to another cluster: restore the store and do not bootstrap"));
      return;
    }
    if (!image.table(ClusterTable.class).revisions().equals(revisions)) {
      listener.deposed("revisions were raised: a term above them is needed");
      return;
    }
    phase = Phase.READY;
    listener.loaded();
    pump();
  }

  /** As chunkservers and the image know it; conditions have the store's own. */
  private long shown(long revision) {
    return revisions.base() + revision;
  }

  private void loadLater(String why) {
    int mine = ++attempt;
    LOG.warn("the metadata store could not be read, trying again: {}", why);
    EventLoop.Timer _ =
        loop.schedule(
            RETRY,
            () -> {
              if (mine == attempt) {
                load();
              }
            });
  }

  private KurveException notLeader() {
    return new KurveException(
        ErrorCode.NOT_LEADER, "this MDS is not the leader any more", "ask the leader");
  }

  private sealed interface Request {
    void fail(KurveException why);
  }

  private sealed interface Asked<R> extends Request {
    CompletableFuture<R> answer();

    @Override
    default void fail(KurveException why) {
      boolean _ = answer().completeExceptionally(why);
    }
  }

  private record Write<R>(Supplier<Decision<R>> decide, CompletableFuture<R> answer, int decisions)
      implements Asked<R> {}

  private record Read<R>(Supplier<R> read, CompletableFuture<R> answer) implements Asked<R> {
    void run() {
      try {
        answer.complete(read.get());
      } catch (KurveException refusal) {
        fail(refusal);
      }
    }
  }
}

package io.kurve.metaserver.namespace;

import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import io.kurve.core.failure.Errno;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.SharedFileSystem.CacheMode;
import io.kurve.core.time.EventLoop;
import io.kurve.core.time.RandomSource;
import io.kurve.fsprotocol.FileMetadata;
import io.kurve.fsprotocol.LeaseBudget;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.metaserver.lease.LeaseConflict;
import io.kurve.metaserver.lease.LeaseTerms;
import io.kurve.metaserver.lease.TransactionLeases;
import io.kurve.metaserver.records.Block;
import io.kurve.metaserver.records.Key;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.Table;
import io.kurve.metaserver.store.KeyValueStore;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * One file system's namespace on its store. {@link #call}, {@link #setQuota} and {@link #close} may
 * be called from any thread, the other methods only on the store's event loop.
 */
public final class Namespace implements FileMetadata, AutoCloseable {
  private static final Duration RETRY = Duration.ofMillis(25);
  private static final long LONGEST_WAIT_NANOS = Duration.ofSeconds(10).toNanos();

  /** What maintenance needs to learn. Called on the event loop. */
  public interface Listener extends Records.UsageListener {
    /** A request waits for the compaction of a block. */
    default void blockIsCrowded() {}

    /** Whether a crowded block has so many unreadable slices that waiting is in vain. */
    default boolean cannotBeCompacted(Block block) {
      return false;
    }

    /** How many bytes of inline slices may wait for compaction. */
    default long maxInlineBytes() {
      return 0;
    }

    @Override
    default void changed(long inode, long bytes, int inodes) {}
  }

  /**
   * @param withTail completes a reply
   */
  private record Concluded(Attempt.Outcome outcome, UnaryOperator<FileReply> withTail) {}

  private final KeyValueStore store;
  private final EventLoop loop;
  private final InstantSource clock;
  private final RandomSource random;
  private final Liveness liveness;
  private final Absences absences;
  private final LeaseTerms leaseTerms;
  private final CacheMode mode;
  private volatile long quotaBytes;
  private volatile boolean closed;
  private Listener listener = new Listener() {};
  private Optional<EarlyReplies> earlyReplies = Optional.empty();
  private boolean deletingOrphans;
  private boolean orphansChanged;
  private Optional<Throwable> orphanFailure = Optional.empty();

  public Namespace(
      KeyValueStore store,
      EventLoop loop,
      InstantSource clock,
      RandomSource random,
      long quotaBytes,
      CacheMode mode,
      LeaseBudget leaseBudget) {
    this.store = store;
    this.loop = loop;
    this.clock = clock;
    this.random = random;
    this.liveness = new Liveness(loop);
    this.absences = new Absences(loop);
    this.leaseTerms = new LeaseTerms(loop, random, leaseBudget);
    this.quotaBytes = quotaBytes;
    this.mode = mode;
  }

  /** Below the used bytes, only credit that was granted earlier can still be spent. */
  public void setQuota(long bytes) {
    quotaBytes = bytes;
  }

  /** Raises the records to at least this format. Completes with whether their format was lower. */
  public CompletionStage<Boolean> upgrade(int format) {
    return transact(records -> records.upgrade(format));
  }

  /**
   * Makes a copy of another file system's records those of a clone. Must precede all other work,
   * and does nothing when it is repeated.
   *
   * @param ancestors the folders in the bucket that hold inherited objects, with the parent last
   */
  public CompletionStage<Boolean> inherit(UUID clone, List<String> ancestors) {
    return transact(records ->
        new Inheritance(new Admission(records, liveness, this::orphansMayGo))
            .take(clone, ancestors));
  }

  /** Whether this is a clone without mounts, in which no mount has changed a file. */
  public CompletionStage<Boolean> isUnchangedClone() {
    return transact(records -> new CloneChanges(records).isUnchanged());
  }

  void replyEarly(EarlyReplies replies) {
    earlyReplies = Optional.of(replies);
  }

  public void listen(Listener listener) {
    this.listener = listener;
  }

  /** Why the last attempt to delete orphans failed. The next renewal starts another. */
  public Optional<Throwable> orphanFailure() {
    return orphanFailure;
  }

  /** Whether the session is unresponsive, and has held space while another got ENOSPC. */
  public boolean blocksWrites(long session) {
    return liveness.blocksWrites(session);
  }

  /** Waiting and later calls fail with NOT_LEADER. The store stays open. */
  @Override
  public void close() {
    closed = true;
    loop.execute(leaseTerms::wakeWatches);
  }

  /** Runs an operation as {@link KeyValueStore#run} does. */
  public <T> CompletionStage<T> transact(Function<Records, T> operation) {
    if (closed) {
      return CompletableFuture.failedStage(
          KurveException.notLeader(
              "this metaserver no longer serves the file system",
              "ask the MDS for its metaserver",
              Optional.empty()));
    }
    CompletionStage<T> result =
        store.run(transaction -> Records.within(transaction, clock.instant(), listener, operation));
    var _ = result.thenRun(absences::served);
    return result;
  }

  @Override
  public CompletionStage<FileReply> call(FileRequest request) {
    CompletableFuture<FileReply> answer = new CompletableFuture<>();
    try {
      // Parts of a request are stored, and unknown fields would have no size limit.
      FileRequest known =
          DiscardUnknownFieldsParser.wrap(FileRequest.parser()).parseFrom(request.toByteString());
      loop.execute(() -> attempt(known, loop.nanoTime(), Attempt.Space.MAY_WAIT, answer));
    } catch (InvalidProtocolBufferException malformed) {
      answer.complete(Refusals.reply(Errno.EINVAL).build());
    }
    return answer;
  }

  private void attempt(
      FileRequest request, long since, Attempt.Space space, CompletableFuture<FileReply> answer) {
    TransactionLeases leases = new TransactionLeases(leaseTerms, request);
    var _ =
        transact(records -> conclude(records, request, run(records, request, space), leases))
            .whenComplete((concluded, failure) -> {
              if (failure == null) {
                proceed(
                    request,
                    since,
                    concluded.outcome(),
                    concluded.withTail().compose(leases::complete),
                    answer);
              } else if (Stages.cause(failure) instanceof LeaseConflict conflict) {
                leaseTerms.recall(conflict, answer, () -> attempt(request, since, space, answer));
              } else if (hasCode(failure, ErrorCode.NO_SPACE)
                  && space != Attempt.Space.STORE_IS_FULL) {
                attempt(request, since, Attempt.Space.STORE_IS_FULL, answer);
              } else {
                answer.completeExceptionally(explained(failure));
              }
            });
  }

  private Concluded conclude(
      Records records, FileRequest request, Attempt.Outcome outcome, TransactionLeases leases) {
    Optional<FileReply> reply =
        outcome instanceof Attempt.Answered answered
            ? Optional.of(answered.reply())
            : Optional.empty();
    leases.conclude(records, reply);
    return new Concluded(
        outcome,
        earlyReplies.isPresent() && reply.isPresent()
            ? earlyReplies.get().conclude(records, request, reply.get())
            : UnaryOperator.identity());
  }

  private Attempt.Outcome run(Records records, FileRequest request, Attempt.Space space) {
    Features features = new Features(records);
    features.admit(request);
    Admission admission = new Admission(records, liveness, this::orphansMayGo);
    Optional<FileReply> refusal = earlyReplies.flatMap(early -> early.refusal(admission, request));
    if (refusal.isPresent()) {
      return new Attempt.Answered(refusal.get());
    }
    if (absences.update(records, request)) {
      return Attempt.Unanswered.PARTLY_DONE;
    }
    Attempt.Outcome outcome =
        new Attempt(
                request, space, new Quota(records, quotaBytes), admission, mode, random, listener)
            .run();
    if (!(outcome instanceof Attempt.Answered(FileReply reply))) {
      return outcome;
    }
    features.agree(request, reply);
    return new Attempt.Answered(features.announce(reply));
  }

  private void proceed(
      FileRequest request,
      long since,
      Attempt.Outcome outcome,
      Function<FileReply, FileReply> completed,
      CompletableFuture<FileReply> answer) {
    boolean waitedEnough = loop.nanoTime() - since >= LONGEST_WAIT_NANOS;
    Attempt.Space space = waitedEnough ? Attempt.Space.WAITED_ENOUGH : Attempt.Space.MAY_WAIT;
    Runnable again = () -> attempt(request, since, space, answer);
    switch (outcome) {
      case Attempt.Answered(FileReply reply) when request.hasWatch() && reply.getErrno() == 0 -> {
        var _ = leaseTerms.watch(request, completed.apply(reply)).thenAccept(answer::complete);
      }
      case Attempt.Answered(FileReply reply) -> answer.complete(completed.apply(reply));
      case Attempt.Unanswered.PARTLY_DONE -> loop.execute(again);
      case Attempt.Unanswered.AWAITS_DELETIONS -> loop.schedule(RETRY, again);
      case Attempt.Unanswered.AWAITS_COMPACTION -> {
        listener.blockIsCrowded();
        if (waitedEnough) {
          answer.completeExceptionally(
              new KurveException(
                  ErrorCode.OVERLOAD,
                  "a block of the file must be compacted before it can be changed",
                  "repeat the request; `kurve fs info` shows whether compaction fails"));
        } else {
          loop.schedule(RETRY, again);
        }
      }
    }
  }

  private void orphansMayGo() {
    orphansChanged = true;
    if (!deletingOrphans) {
      deletingOrphans = true;
      loop.execute(() -> {
        orphansChanged = false;
        deleteOrphans(Table.ORPHANS.key());
      });
    }
  }

  private void deleteOrphans(Key from) {
    var _ =
        transact(records ->
                new Orphans(records, liveness)
                    .deleteFrom(from, new Contents(records, new Quota(records, quotaBytes))))
            .whenComplete((next, failure) -> {
              orphanFailure = Optional.ofNullable(failure);
              if (failure == null && next.isPresent()) {
                loop.execute(() -> deleteOrphans(next.get()));
                return;
              }
              deletingOrphans = false;
              if (orphansChanged) {
                orphansMayGo();
              }
            });
  }

  public static boolean hasCode(Throwable failure, ErrorCode code) {
    return explained(failure).code() == code;
  }

  /** The failure of a stage as callers expect it. */
  public static KurveException explained(Throwable failure) {
    if (failure instanceof CompletionException && failure.getCause() != null) {
      return explained(failure.getCause());
    }
    return failure instanceof KurveException known
        ? known
        : new KurveException(
            ErrorCode.INTERNAL,
            "the metaserver failed: " + failure,
            "report this bug, and run `kurve fs check`",
            failure);
  }
}

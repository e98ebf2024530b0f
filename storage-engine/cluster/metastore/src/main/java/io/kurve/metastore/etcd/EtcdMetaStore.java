package io.kurve.metastore.etcd;

import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.kv.TxnResponse;
import io.grpc.Status;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.metastore.Entry;
import io.kurve.core.metastore.MetaStore;
import io.kurve.core.metastore.Outcome;
import io.kurve.core.metastore.Transaction;
import io.kurve.core.metastore.Transaction.Absent;
import io.kurve.core.metastore.Transaction.LeaseId;
import io.kurve.core.metastore.Transaction.Put;
import io.kurve.core.time.RandomSource;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/**
 * The metadata store in an etcd cluster.
 *
 * <p>All reads are linearizable. A call is sent once. Without a response by its deadline it ends as
 * unknown or unavailable, and the next call goes to another member. A transaction counts as
 * rejected only when etcd says that it changed nothing: a condition failed, or a lease is gone.
 *
 * <p>etcd's limits apply: by default a transaction has at most 128 writes and 1.5 MiB. A lease
 * lasts whole seconds, and at least 1.5 times etcd's election timeout.
 */
public final class EtcdMetaStore implements MetaStore {
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(30);

  private final EtcdMembers members;
  private final EtcdKeys keys;
  private final EtcdCompaction compaction;
  private final EtcdQuota quota;
  private final WatchTiming watchTiming;
  private final AtomicLong nextCheckNanos = new AtomicLong(System.nanoTime());

  /**
   * Completes when every watch that starts from now has begun. Transactions wait for it, because a
   * watch must see every change submitted after it, although the two travel on different streams.
   */
  private final AtomicReference<CompletableFuture<?>> watchesBegun =
      new AtomicReference<>(CompletableFuture.completedFuture(true));

  record WatchTiming(Duration createTimeout, RandomSource random) {}

  private EtcdMetaStore(EtcdMembers members, EtcdAccess access, RandomSource random) {
    this.members = members;
    this.keys = new EtcdKeys(access.namespace());
    this.compaction = new EtcdCompaction(members, keys, access.historyRevisions());
    this.quota = new EtcdQuota(access.members(), members.tls());
    this.watchTiming = new WatchTiming(access.callTimeout(), random);
  }

  /**
   * Does not connect; the first call does.
   *
   * @throws IOException when a certificate or key cannot be read
   */
  public static EtcdMetaStore open(EtcdAccess access, RandomSource random) throws IOException {
    return new EtcdMetaStore(new EtcdMembers(access), access, random);
  }

  @Override
  public CompletionStage<Outcome> commit(Transaction transaction) {
    return change(transaction)
        .thenApply(answer -> {
          long revision = answer.getHeader().getRevision();
          if (!answer.isSucceeded()) {
            return (Outcome) new Outcome.Rejected(revision);
          }
          compaction.written(revision);
          return new Outcome.Applied(revision);
        })
        .exceptionallyCompose(thrown -> {
          if (isLeaseGone(thrown)) {
            return rejected();
          }
          return CompletableFuture.completedFuture(new Outcome.Unknown(why(thrown)));
        });
  }

  /** etcd's error for a missing lease has no revision, so a read fetches one. */
  private CompletionStage<Outcome> rejected() {
    return range(keys.one(""))
        .thenApply(now -> (Outcome) new Outcome.Rejected(now.getHeader().getRevision()))
        .exceptionally(thrown -> new Outcome.Unknown(why(thrown)));
  }

  @Override
  public CompletionStage<Optional<Entry>> get(String key) {
    return range(keys.one(key)).thenApply(this::first);
  }

  @Override
  public CompletionStage<Page> scan(String prefix, String after, int limit, long atRevision) {
    return range(keys.page(prefix, after, limit, atRevision))
        .thenApply(answer ->
            new Page(
                answer.getKvs().stream().map(keys::entry).toList(),
                atRevision == 0 ? answer.getHeader().getRevision() : atRevision,
                answer.isMore()));
  }

  @Override
  public Watch watch(String prefix, long fromRevision, WatchListener listener) {
    EtcdWatch watch = new EtcdWatch(members, keys, prefix, fromRevision, watchTiming, listener);
    if (fromRevision == 0) {
      var _ =
          watchesBegun.updateAndGet(before ->
              before.isDone() ? watch.begun() : CompletableFuture.allOf(before, watch.begun()));
    }
    watch.open();
    return watch;
  }

  @Override
  public CompletionStage<LeaseId> grantLease(Duration timeToLive) {
    long seconds = Math.max(1, timeToLive.plus(Duration.ofSeconds(1).minusNanos(1)).toSeconds());
    return members
        .call(client -> client.getLeaseClient().grant(seconds))
        .thenApply(answer -> new LeaseId(answer.getID()))
        .exceptionallyCompose(thrown -> CompletableFuture.failedFuture(unavailable(thrown)));
  }

  @Override
  public CompletionStage<Optional<Duration>> keepAlive(LeaseId lease) {
    checkIfDue();
    return members
        .call(client -> client.getLeaseClient().keepAliveOnce(lease.value()))
        .thenApply(
            answer -> Optional.of(Duration.ofSeconds(answer.getTTL())).filter(Duration::isPositive))
        .exceptionallyCompose(thrown ->
            isLeaseGone(thrown)
                ? CompletableFuture.completedFuture(Optional.empty())
                : CompletableFuture.failedFuture(unavailable(thrown)));
  }

  @Override
  public CompletionStage<Void> revokeLease(LeaseId lease) {
    return watchesBegun
        .get()
        .thenCompose(_ -> members.call(client -> client.getLeaseClient().revoke(lease.value())))
        .thenAccept(_ -> {})
        .exceptionallyCompose(thrown ->
            isLeaseGone(thrown)
                ? CompletableFuture.allOf()
                : CompletableFuture.failedFuture(unavailable(thrown)));
  }

  @Override
  public CompletionStage<Leadership> campaign(String election, Bytes candidate, LeaseId lease) {
    String prefix = electionPrefix(election);
    String key = prefix + String.format("%016x", lease.value());
    Transaction candidacy =
        new Transaction(
            List.of(new Absent(key)), List.of(new Put(key, candidate, Optional.of(lease))));
    return change(candidacy)
        .handle((_, thrown) -> {
          if (thrown != null) {
            throw isLeaseGone(thrown)
                ? new MetaStoreUnavailable("the candidate's lease has expired", thrown)
                : unavailable(thrown);
          }
          return key;
        })
        .thenCompose(own -> new EtcdCampaign(members, keys, this::watch, prefix, own).run());
  }

  @Override
  public CompletionStage<Optional<Entry>> leader(String election) {
    return range(keys.oldest(electionPrefix(election))).thenApply(this::first);
  }

  @Override
  public List<Warning> warnings() {
    return Stream.concat(compaction.warning().stream(), quota.warning().stream()).toList();
  }

  /** Driven by keep-alives, so that only a server checks, and no timer has to be stopped. */
  private void checkIfDue() {
    long now = System.nanoTime();
    long due = nextCheckNanos.get();
    if (now - due >= 0 && nextCheckNanos.compareAndSet(due, now + CHECK_INTERVAL.toNanos())) {
      compaction.repeatIfRefused();
      members.execute(quota::measure);
    }
  }

  @Override
  public void close() {
    members.close();
  }

  private static String electionPrefix(String election) {
    return "election/" + election + "/";
  }

  private CompletableFuture<TxnResponse> change(Transaction transaction) {
    return watchesBegun.get().thenCompose(_ -> members.call(keys.transaction(transaction)));
  }

  private CompletionStage<GetResponse> range(EtcdKeys.Range range) {
    long revision = range.option().getRevision();
    return members
        .call(range::read)
        .exceptionallyCompose(thrown ->
            CompletableFuture.failedFuture(
                isCompacted(thrown)
                    ? new RevisionCompacted(
                        revision, Math.max(compaction.requested(), revision + 1))
                    : unavailable(thrown)));
  }

  private Optional<Entry> first(GetResponse answer) {
    return answer.getKvs().stream().findFirst().map(keys::entry);
  }

  private static MetaStoreUnavailable unavailable(Throwable thrown) {
    return new MetaStoreUnavailable(
        "a call to etcd failed: " + why(thrown), EtcdMembers.unwrap(thrown));
  }

  static String why(Throwable thrown) {
    return String.valueOf(EtcdMembers.unwrap(thrown).getMessage());
  }

  private static boolean isLeaseGone(Throwable thrown) {
    return hasStatus(thrown, Status.Code.NOT_FOUND, "lease not found");
  }

  static boolean isCompacted(Throwable thrown) {
    return hasStatus(thrown, Status.Code.OUT_OF_RANGE, "has been compacted");
  }

  private static boolean hasStatus(Throwable thrown, Status.Code code, String text) {
    Status status = Status.fromThrowable(thrown);
    return status.getCode() == code && String.valueOf(status.getDescription()).contains(text);
  }
}

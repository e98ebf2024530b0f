package io.kurve.metaserver.namespace;

import com.google.protobuf.ByteString;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.time.EventLoop;
import io.kurve.fsprotocol.FileMetadata;
import io.kurve.fsprotocol.v1.Empty;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.TailTransaction;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.Table;
import io.kurve.metaserver.records.v1.EpochRecord;
import io.kurve.metaserver.records.v1.SessionRecord;
import io.kurve.metaserver.store.JournaledStore;
import io.kurve.metaserver.store.Transaction;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Recovers the changes that the previous metaserver answered early but did not make durable, when a
 * file system with early replies starts (ADR 208). Those transactions are the journal's
 * <em>tail</em>, and the mounts hold copies of it. The recovery has three steps:
 *
 * <ol>
 *   <li>Find the <em>holders</em>: the sessions that may have a tail from the previous epoch.
 *   <li>Ask the holders for their tails, and append the transactions to the journal. This step ends
 *       when all holders have reported, or after 5 s.
 *   <li>Store the journal's position, the <em>cut</em>, in each holder's session, and begin a new
 *       epoch with a new signing key.
 * </ol>
 *
 * <pre>
 *   predecessor's journal | tails, for up to 5 s | cut: a new epoch | this metaserver's transactions
 * </pre>
 *
 * <p>Nothing else may write before the cut, because the tails continue the journal exactly where
 * the predecessor left it. So this class takes the mounts' calls meanwhile. Even an accepted report
 * fails with NOT_LEADER. The mount therefore repeats the report after the cut, and {@link
 * EarlyReplies} then decides whether the tail has survived.
 */
public final class TailRecovery implements FileMetadata {
  private static final Duration MAX_WAIT = Duration.ofSeconds(5);

  /**
   * How many inode numbers are skipped if a holder has not reported. That is more than its lost
   * tail can have used, so no number that the holder has seen is given to another file.
   */
  private static final int SKIPPED_INODES = 65_536;

  private final Namespace namespace;
  private final JournaledStore store;
  private final EventLoop loop;
  private final String uuid;

  /** The holders that have not reported yet. */
  private final Set<Long> awaited = new HashSet<>();

  /** Completes when all holders have reported, or the time is up. */
  private final CompletableFuture<Boolean> waitEnded = new CompletableFuture<>();

  /** The answer to ListSessions, read once before the recovery writes anything. */
  private Optional<FileReply> sessionListing = Optional.empty();

  /** The previous epoch, whose key has signed the tails. */
  private EpochRecord previous = EpochRecord.getDefaultInstance();

  /** Completes when all transactions that were reported so far have been processed, in order. */
  private CompletionStage<Boolean> appended = CompletableFuture.completedStage(true);

  public TailRecovery(Namespace namespace, JournaledStore store, EventLoop loop, UUID fileSystem) {
    this.namespace = namespace;
    this.store = store;
    this.loop = loop;
    this.uuid = fileSystem.toString();
  }

  /**
   * Runs the recovery, after which the namespace answers early. Call it on the event loop.
   *
   * @param key a new secret, which signs the new epoch's tails
   * @return the sessions that have not reported in time
   */
  public CompletionStage<Set<Long>> run(byte[] key) {
    return namespace
        .call(FileRequest.newBuilder().setListSessions(Empty.getDefaultInstance()).build())
        .thenAccept(reply -> sessionListing = Optional.of(reply))
        .thenCompose(_ -> namespace.transact(this::findHolders))
        .thenCompose(this::awaitReports)
        .thenCompose(_ -> appended)
        .thenCompose(_ -> namespace.transact(records -> cut(records, key)))
        .thenApply(epoch -> {
          namespace.replyEarly(new EarlyReplies(store, epoch));
          return Set.copyOf(awaited);
        });
  }

  /** A clone finds no holders: its copied epoch record has its origin's UUID. */
  private List<SessionRecord> findHolders(Records records) {
    previous = records.get(Table.EPOCH.key(), EpochRecord.parser()).orElse(previous);
    return previous.getUuid().equals(uuid) ? holders(records) : List.of();
  }

  private static List<SessionRecord> holders(Records records) {
    return records.sessions().stream()
        .filter(session -> session.getTailEpoch() != 0 && session.getTailCut() == 0)
        .toList();
  }

  private CompletionStage<Boolean> awaitReports(List<SessionRecord> holders) {
    holders.forEach(session -> awaited.add(session.getId()));
    var _ =
        loop.schedule(awaited.isEmpty() ? Duration.ZERO : MAX_WAIT, () -> waitEnded.complete(true));
    return waitEnded;
  }

  @Override
  public CompletionStage<FileReply> call(FileRequest request) {
    // A host needs the keys to read the tail of a mount that has ended. This call writes nothing.
    if (request.hasGetKeys() && request.getSession() == 0) {
      return namespace.call(request);
    }
    return CompletableFuture.supplyAsync(() -> receive(request), loop);
  }

  private FileReply receive(FileRequest request) {
    // Before the endpoint admits a node's report, it lists the sessions to learn which nodes may
    // use the file system. That listing must not wait for the disks.
    if (request.hasListSessions() && sessionListing.isPresent()) {
      return sessionListing.get();
    }
    long epoch = previous.getEpoch() + 1;
    if (!waitEnded.isDone() && request.hasHeldTail() && awaited.contains(request.getSession())) {
      if (request.getReportTail().getToEpoch() != epoch) {
        return EarlyReplies.askForTail(epoch);
      }
      append(request.getReportTail().getTransactionsList());
      awaited.remove(request.getSession());
      if (awaited.isEmpty()) {
        waitEnded.complete(true);
      }
    }
    throw new KurveException(
        ErrorCode.NOT_LEADER,
        "the metaserver is collecting the mounts' latest changes",
        "no action is needed: this takes at most %d s".formatted(MAX_WAIT.toSeconds()));
  }

  private void append(List<TailTransaction> tail) {
    TailSigner signer = new TailSigner(previous);
    for (TailTransaction offered : tail) {
      if (signer.isAuthentic(offered)) {
        appended = appended.thenCompose(_ -> store.run(transaction -> redo(offered, transaction)));
      }
    }
  }

  /**
   * Applies a transaction only if it was signed for the journal's next position (F45), and returns
   * whether it did. All tails of an epoch are parts of one journal, so they can overlap but never
   * conflict.
   */
  private boolean redo(TailTransaction offered, Transaction transaction) {
    transaction.allowEarlyAnswer();
    transaction.useReserve();
    transaction.markNeededByReaders();
    boolean isNext = offered.getPosition() == transaction.position() + 1;
    if (isNext) {
      store.redo(offered.getWrites().toByteArray(), transaction);
    }
    return isNext;
  }

  private EpochRecord cut(Records records, byte[] key) {
    records.transaction().useReserve();
    records.transaction().markNeededByReaders();
    long cut = records.transaction().position();
    holders(records).forEach(session -> records.save(session.toBuilder().setTailCut(cut).build()));
    if (!awaited.isEmpty()) {
      records.header().setLastInode(records.header().getLastInode() + SKIPPED_INODES);
    }
    EpochRecord epoch =
        EpochRecord.newBuilder()
            .setEpoch(previous.getEpoch() + 1)
            .setKey(ByteString.copyFrom(key))
            .setUuid(uuid)
            .build();
    records.put(Table.EPOCH.key(), epoch);
    return epoch;
  }
}

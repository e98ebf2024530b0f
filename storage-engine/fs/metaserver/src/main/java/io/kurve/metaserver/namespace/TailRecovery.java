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
 * The start of a file system with early replies (ADR 208). Nothing else may write before it has
 * ended, because the mounts' tails continue the journal exactly where the predecessor left it.
 *
 * <pre>
 *   predecessor's journal | tails, for up to 5 s | cut: a new epoch | this metaserver's transactions
 * </pre>
 *
 * Meanwhile it takes the mounts' calls. They repeat their reports, which {@link EarlyReplies}
 * judges.
 */
public final class TailRecovery implements FileMetadata {
  private static final Duration MAX_WAIT = Duration.ofSeconds(5);

  /** More than a lost tail can have used. */
  private static final int SKIPPED_INODES = 65_536;

  private final Namespace namespace;
  private final JournaledStore store;
  private final EventLoop loop;
  private final String uuid;
  private final Set<Long> awaited = new HashSet<>();
  private final CompletableFuture<Boolean> waitEnded = new CompletableFuture<>();
  private Optional<FileReply> sessionListing = Optional.empty();
  private EpochRecord previous = EpochRecord.getDefaultInstance();
  private CompletionStage<Boolean> appended = CompletableFuture.completedStage(true);

  public TailRecovery(Namespace namespace, JournaledStore store, EventLoop loop, UUID fileSystem) {
    this.namespace = namespace;
    this.store = store;
    this.loop = loop;
    this.uuid = fileSystem.toString();
  }

  /**
   * Call it on the event loop. Afterwards the namespace answers early.
   *
   * @param key a new secret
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
    // The endpoint lists the publications before it admits a node's report, which must not wait for
    // the disks.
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

  /** All tails of an epoch are parts of one journal, so they overlap and never conflict (F45). */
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

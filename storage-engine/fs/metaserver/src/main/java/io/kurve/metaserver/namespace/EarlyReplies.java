package io.kurve.metaserver.namespace;

import io.kurve.core.failure.Errno;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.HeldTail;
import io.kurve.fsprotocol.v1.TailUpdate;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.v1.EpochRecord;
import io.kurve.metaserver.records.v1.SessionRecord;
import io.kurve.metaserver.store.JournaledStore;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Decides which requests of one epoch are answered before the journal write, and gives their mounts
 * the journal's tail (ADR 208). All calls are on the event loop.
 *
 * <p>A session joins the epoch with its first change. The mount learns the epoch from a durable
 * reply, and must name the epoch to get an early one. So a successor knows every session that can
 * have a tail.
 */
final class EarlyReplies {
  private final JournaledStore store;
  private final long epoch;
  private final TailSigner signer;

  /** By session: the position of its last change that was answered early. */
  private final Map<Long, Long> lastChanges = new HashMap<>();

  EarlyReplies(JournaledStore store, EpochRecord epoch) {
    this.store = store;
    this.epoch = epoch.getEpoch();
    this.signer = new TailSigner(epoch);
  }

  static FileReply askForTail(long epoch) {
    return Refusals.reply(Errno.EAGAIN).setWantsTail(epoch).build();
  }

  /** Refuses a session of an earlier epoch, until it has shown that its tail has survived (F44). */
  Optional<FileReply> refusal(Admission admission, FileRequest request) {
    Records records = admission.records();
    SessionRecord session =
        records.session(request.getSession()).orElse(SessionRecord.getDefaultInstance());
    if (session.getTailCut() == 0 || !request.hasHeldTail()) {
      return Optional.empty();
    }
    if (request.getReportTail().getToEpoch() != epoch) {
      return Optional.of(askForTail(epoch));
    }
    records.transaction().useReserve();
    records.transaction().markNeededByReaders();
    if (passesCut(request.getHeldTail(), session)) {
      admission.fence(session);
      return Optional.of(Refusals.reply(Errno.ESTALE).build());
    }
    join(records, session);
    return Optional.empty();
  }

  /**
   * An older tail was accepted by a report whose reply was lost. A newer one outlives a restored
   * disk.
   */
  private static boolean passesCut(HeldTail tail, SessionRecord session) {
    return tail.getEpoch() > session.getTailEpoch()
        || (tail.getEpoch() == session.getTailEpoch() && tail.getEnd() > session.getTailCut());
  }

  private void join(Records records, SessionRecord session) {
    records.save(session.toBuilder().setTailEpoch(epoch).clearTailCut().build());
  }

  /**
   * The last step of a transaction. Returns what completes the reply once the store has answered.
   */
  UnaryOperator<FileReply> conclude(Records records, FileRequest request, FileReply reply) {
    HeldTail held = request.getHeldTail();
    boolean earlyChange =
        held.getAcceptsEarlyReply() && changesNameOrAttribute(request) && reply.getErrno() == 0;
    Optional<SessionRecord> session = records.session(request.getSession());
    boolean hasJoined = session.filter(one -> one.getTailEpoch() == epoch).isPresent();
    if (!hasJoined) {
      if (!earlyChange) {
        return UnaryOperator.identity();
      }
      join(records, session.orElseThrow());
    }
    long position = records.position();
    if (hasJoined && held.getEpoch() == epoch && (earlyChange || followsOwnChange(request))) {
      records.transaction().allowEarlyAnswer();
      if (earlyChange) {
        records.transaction().whenApplied(() -> changed(request.getSession(), position));
      }
    }
    return answer -> answer.toBuilder().setTail(tail(held.getEnd(), position)).build();
  }

  /** A truncation changes the content, for which a close promises durability. */
  private static boolean changesNameOrAttribute(FileRequest request) {
    return switch (request.getOperationCase()) {
      case MAKE, LINK, REMOVE, RENAME, SET_XATTR, REMOVE_XATTR -> true;
      case SET_ATTRIBUTES -> !request.getSetAttributes().hasSize();
      default -> false;
    };
  }

  /** Reads and refused changes show other mounts only durable state (F43). */
  private boolean followsOwnChange(FileRequest request) {
    boolean mayBeEarly =
        switch (request.getOperationCase()) {
          case LOOKUP,
              GET_ATTRIBUTES,
              OPEN,
              READ_LINK,
              READ_DIRECTORY,
              GET_XATTR,
              LIST_XATTRS,
              READ_MAP,
              READ_INLINE,
              SEEK ->
              true;
          default -> changesNameOrAttribute(request);
        };
    return mayBeEarly
        && request.getHeldTail().getAcceptsEarlyReply()
        && lastChanges.getOrDefault(request.getSession(), 0L) > store.durablePosition();
  }

  private void changed(long session, long position) {
    lastChanges.values().removeIf(earlier -> earlier <= store.durablePosition());
    lastChanges.put(session, position);
  }

  private TailUpdate.Builder tail(long heldEnd, long end) {
    long durable = store.durablePosition();
    TailUpdate.Builder update = TailUpdate.newBuilder().setEpoch(epoch).setDurablePosition(durable);
    for (long position = Math.max(durable, heldEnd); position < end; position++) {
      update.addTransactions(signer.sign(position + 1, store.tailAt(position + 1)));
    }
    return update;
  }
}

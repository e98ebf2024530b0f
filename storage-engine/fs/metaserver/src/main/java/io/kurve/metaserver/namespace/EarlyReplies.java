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
 * The metaserver's side of early replies during one epoch (ADR 208). An <em>early reply</em>
 * answers a request before the journal write, which saves the program a replicated write in each
 * call. This class decides which requests get one, and adds the tail to their replies.
 *
 * <ul>
 *   <li>The <em>tail</em> consists of the journal's transactions that are not durable yet. The
 *       mount logs them, and reports them to the next metaserver after a failover.
 *   <li>An <em>epoch</em> lasts from one start of the file system to the next.
 *   <li>The <em>cut</em> is the journal position at which an epoch has ended. {@link TailRecovery}
 *       sets it. Any transaction of that epoch beyond the cut is lost.
 * </ul>
 *
 * <p>A session's record is in one of three states:
 *
 * <pre>
 *   no tail epoch   has no tail. Its first change that could be answered early joins the epoch.
 *   joined          may get early replies, until the next start records the cut.
 *   has a cut       is refused until it reports its tail. Then it joins the new epoch, or is
 *                   fenced if the tail passes the cut.
 * </pre>
 *
 * <p>The change that joins is answered durably, and the mount must name the epoch from such a reply
 * to get an early one. So the next metaserver knows every session that can have a tail.
 *
 * <p>All calls are on the event loop.
 */
final class EarlyReplies {
  private final JournaledStore store;
  private final long epoch;
  private final TailSigner signer;

  /** For each session, the journal position of its last change that was answered early. */
  private final Map<Long, Long> lastChanges = new HashMap<>();

  EarlyReplies(JournaledStore store, EpochRecord epoch) {
    this.store = store;
    this.epoch = epoch.getEpoch();
    this.signer = new TailSigner(epoch);
  }

  /** Returns the refusal that makes a mount report its tail, and then repeat its request. */
  static FileReply askForTail(long epoch) {
    return Refusals.reply(Errno.EAGAIN).setWantsTail(epoch).build();
  }

  /**
   * Returns a refusal for a session of an earlier epoch, unless the request reports a tail that has
   * survived. A session whose tail passes the cut has seen changes that are now undone, so it is
   * fenced (F44).
   */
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
   * Whether the mount holds transactions that the journal has lost. A tail from an epoch before the
   * session's is safe: an earlier report of it was accepted, and only the reply was lost. A tail
   * from a later epoch means that the disks were restored to an older state.
   */
  private static boolean passesCut(HeldTail tail, SessionRecord session) {
    return tail.getEpoch() > session.getTailEpoch()
        || (tail.getEpoch() == session.getTailEpoch() && tail.getEnd() > session.getTailCut());
  }

  private void join(Records records, SessionRecord session) {
    records.save(session.toBuilder().setTailEpoch(epoch).clearTailCut().build());
  }

  /**
   * Decides, as the transaction's last step, whether the store may answer early. Returns the
   * function that adds the tail to the reply once the store has answered.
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

  /** A truncation does not count: it changes the content, for which a close promises durability. */
  private static boolean changesNameOrAttribute(FileRequest request) {
    return switch (request.getOperationCase()) {
      case MAKE, LINK, REMOVE, RENAME, SET_XATTR, REMOVE_XATTR -> true;
      case SET_ATTRIBUTES -> !request.getSetAttributes().hasSize();
      default -> false;
    };
  }

  /**
   * Whether a read or a refused change may be answered early. It may only while the session's own
   * last change is not durable, so a mount that changes nothing sees only durable state (F43).
   */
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

  /**
   * Returns the signed transactions up to {@code end} that are neither durable nor in the mount.
   */
  private TailUpdate.Builder tail(long heldEnd, long end) {
    long durable = store.durablePosition();
    TailUpdate.Builder update = TailUpdate.newBuilder().setEpoch(epoch).setDurablePosition(durable);
    for (long position = Math.max(durable, heldEnd); position < end; position++) {
      update.addTransactions(signer.sign(position + 1, store.tailAt(position + 1)));
    }
    return update;
  }
}

package io.kurve.metaserver.namespace;

import io.kurve.core.failure.Errno;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.SharedFileSystem.CacheMode;
import io.kurve.core.time.RandomSource;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.Slot;
import io.kurve.metaserver.records.Block;
import io.kurve.metaserver.records.Key;
import io.kurve.metaserver.records.Lineage;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.SliceIds;
import io.kurve.metaserver.records.Table;
import io.kurve.metaserver.records.v1.SessionRecord;
import io.kurve.metaserver.records.v1.SlotRecord;
import java.util.Optional;
import java.util.function.Supplier;

/** One transaction for one request: checks its session and slot, and runs its operation. */
final class Attempt {
  sealed interface Outcome {}

  record Answered(FileReply reply) implements Outcome {}

  /** The request goes on in another transaction. */
  enum Unanswered implements Outcome {
    PARTLY_DONE,
    AWAITS_COMPACTION,
    AWAITS_DELETIONS
  }

  /** What earlier attempts have found out. */
  enum Space {
    MAY_WAIT,
    WAITED_ENOUGH,
    STORE_IS_FULL
  }

  private enum Kind {
    ADMINISTRATION,
    READ,
    /** Needs a slot. */
    SESSION_CHANGE,
    /** Needs a slot, and a session that may write. */
    FILE_CHANGE
  }

  private final Records records;
  private final FileRequest request;
  private final Space space;
  private final Quota quota;
  private final Admission admission;
  private final Liveness liveness;
  private final SpaceHolders holders;
  private final RandomSource random;
  private final Namespace.Listener maintenance;

  Attempt(
      FileRequest request,
      Space space,
      Quota quota,
      Admission admission,
      CacheMode mode,
      RandomSource random,
      Namespace.Listener maintenance) {
    this.records = quota.records();
    this.request = request;
    this.space = space;
    this.quota = quota;
    this.admission = admission;
    this.liveness = admission.liveness();
    this.holders = new SpaceHolders(admission, mode, request.getSession());
    this.random = random;
    this.maintenance = maintenance;
  }

  Outcome run() {
    Kind kind = kind();
    if (kind == Kind.ADMINISTRATION || kind == Kind.READ) {
      records.transaction().markNeededByReaders();
    }
    Optional<SessionRecord> session = records.session(request.getSession());
    if (session.isPresent()) {
      records.transaction().whenApplied(() -> liveness.heardFrom(request.getSession()));
    } else if (kind != Kind.ADMINISTRATION || request.getSession() != 0) {
      throw new KurveException(
          ErrorCode.FENCED,
          "session " + request.getSession() + " of the file system is fenced or closed",
          "mount the file system again");
    }
    SessionRecord caller = session.orElse(SessionRecord.getDefaultInstance());
    return switch (kind) {
      case ADMINISTRATION, READ -> guarded(() -> perform(caller));
      case SESSION_CHANGE -> once(() -> perform(caller));
      case FILE_CHANGE ->
          once(() -> {
            Refusals.when(Errno.EROFS, caller.getReadOnly());
            return perform(caller);
          });
    };
  }

  /**
   * Stores the reply, an error too, in the transaction that makes the change (F6). Waiters poll for
   * locks, so a refusal that changes nothing is kept only in memory. That still stops a delayed
   * copy of the request from taking the lock.
   */
  private Outcome once(Supplier<Optional<FileReply.Builder>> change) {
    Slot slot = request.getSlot();
    if (slot.getIndex() < 0 || slot.getIndex() >= FileLimits.SLOTS || slot.getSequence() == 0) {
      return answered(Refusals.reply(Errno.EINVAL));
    }
    Key key = Table.SLOTS.key(request.getSession(), slot.getIndex());
    SlotRecord last = lastUse(key, slot);
    int order = Long.compareUnsigned(slot.getSequence(), last.getSequence());
    if (order <= 0) {
      return order == 0 ? new Answered(last.getReply()) : answered(Refusals.reply(Errno.EALREADY));
    }
    Outcome outcome = guarded(change);
    if (!(outcome instanceof Answered(FileReply unpositioned))) {
      return outcome;
    }
    if (request.hasLock()
        && unpositioned.getErrno() == Errno.EAGAIN.number()
        && records.writtenBytes() == 0) {
      records.transaction().whenApplied(() -> liveness.lockRefused(request.getSession(), slot));
      return outcome;
    }
    FileReply reply = unpositioned.toBuilder().setPosition(records.nextPosition()).build();
    if (reply.getErrno() != 0) {
      records.transaction().useReserve();
    }
    records.put(
        key,
        SlotRecord.newBuilder()
            .setSequence(slot.getSequence())
            .setKeptFiles(new CloneChanges(records).keepsFiles(last, request))
            .setReply(reply.toBuilder().clearChanged())
            .build());
    return new Answered(reply);
  }

  private SlotRecord lastUse(Key key, Slot slot) {
    SlotRecord stored =
        records.get(key, SlotRecord.parser()).orElse(SlotRecord.getDefaultInstance());
    long refused = liveness.lastRefusedSequence(request.getSession(), slot);
    return Long.compareUnsigned(refused, stored.getSequence()) > 0
        ? SlotRecord.newBuilder()
            .setSequence(refused)
            .setReply(Refusals.reply(Errno.EAGAIN).setPosition(records.position()))
            .build()
        : stored;
  }

  private Outcome guarded(Supplier<Optional<FileReply.Builder>> operation) {
    if (space == Space.STORE_IS_FULL) {
      return withFullStore();
    }
    int writtenBefore = records.writtenBytes();
    try {

      return operation.get().map(this::answered).orElse(Unanswered.PARTLY_DONE);
    } catch (Interruption interruption) {
      if (records.writtenBytes() != writtenBefore) {
        throw new IllegalStateException(
            request.getOperationCase() + " wrote before it was refused", interruption);
      }
      return switch (interruption.why()) {
        case Interruption.Refused(Errno errno) -> answered(Refusals.reply(errno));
        case Interruption.Crowded(Block block) ->
            maintenance.cannotBeCompacted(block)
                ? answered(Refusals.reply(Errno.EIO))
                : Unanswered.AWAITS_COMPACTION;
        case Interruption.OverQuota() ->
            holders.reclaimQuota()
                    || (space == Space.MAY_WAIT && new Orphans(records, liveness).areAboutToGo())
                ? Unanswered.AWAITS_DELETIONS
                : answered(Refusals.reply(Errno.ENOSPC));
      };
    }
  }

  private Outcome withFullStore() {
    if (request.hasBatch()) {
      // The mount then stores the slices, and its plain commits may use the reserve.
      return answered(Refusals.reply(Errno.EBUSY));
    }
    if (holders.reclaimMetadataSpace()) {
      return Unanswered.AWAITS_DELETIONS;
    }
    if (request.hasCommit() || request.hasAppend()) {
      // A mount repeats a commit that fails, but gives up the data of one that gets ENOSPC.
      throw new KurveException(
          ErrorCode.NO_SPACE,
          "the file system's metadata volume is full and cannot grow",
          "delete files, or free space in the pool (see `kurve cluster status`)");
    }
    return answered(Refusals.reply(Errno.ENOSPC));
  }

  private Outcome answered(FileReply.Builder reply) {
    return new Answered(reply.setPosition(records.position()).build());
  }

  private Kind kind() {
    return switch (request.getOperationCase()) {
      case OPEN_SESSION,
          GET_USAGE,
          LIST_SESSIONS,
          EVICT,
          CHECK,
          CHECK_DATA,
          ADOPT,
          PUBLISH,
          UNPUBLISH,
          LIST_ANCESTORS,
          MAKE_RECOVERY_POINT,
          GET_KEYS,
          OPERATION_NOT_SET ->
          Kind.ADMINISTRATION;
      case RENEW,
          WATCH,
          REPORT_TAIL,
          CLOSE_SESSION,
          LOOKUP,
          GET_ATTRIBUTES,
          OPEN,
          READ_LINK,
          READ_DIRECTORY,
          GET_XATTR,
          LIST_XATTRS,
          READ_MAP,
          SEEK,
          READ_INLINE,
          TEST_LOCK ->
          Kind.READ;
      case RESERVE_CREDIT, LOCK, UNLOCK -> Kind.SESSION_CHANGE;
      case MAKE,
          LINK,
          REMOVE,
          RENAME,
          SET_ATTRIBUTES,
          SET_XATTR,
          REMOVE_XATTR,
          FALLOCATE,
          COMMIT,
          APPEND,
          BATCH,
          NOTE_ACCESSES,
          ALLOCATE_SLICE_IDS ->
          Kind.FILE_CHANGE;
    };
  }

  /** Empty if the operation needs another transaction. */
  private Optional<FileReply.Builder> perform(SessionRecord session) {
    Inodes inodes = new Inodes(records);
    Directories directories = new Directories(records, quota);
    Contents contents = new Contents(records, quota);
    Xattrs xattrs = new Xattrs(records, quota);
    Locks locks = new Locks(records, admission, liveness, session.getId());
    return switch (request.getOperationCase()) {
      case OPEN_SESSION -> Optional.of(admission.open(request.getOpenSession()));
      case RENEW -> {
        admission.renew(session, request.getRenew());
        yield usage();
      }
      case WATCH -> Optional.of(admission.watch(session));
      case REPORT_TAIL -> Optional.of(FileReply.newBuilder());
      case CLOSE_SESSION -> {
        new CloneChanges(records).closing(session);
        admission.close(session);
        yield Optional.of(FileReply.newBuilder());
      }
      case LOOKUP -> Optional.of(directories.lookup(request.getLookup()));
      case GET_ATTRIBUTES -> Optional.of(inodes.get(request.getGetAttributes().getInode()));
      case OPEN -> Optional.of(inodes.open(request.getOpen().getInode()));
      case READ_LINK -> Optional.of(inodes.readLink(request.getReadLink().getInode()));
      case READ_DIRECTORY -> Optional.of(directories.read(request.getReadDirectory()));
      case GET_XATTR -> Optional.of(xattrs.get(request.getGetXattr()));
      case LIST_XATTRS -> Optional.of(xattrs.list(request.getListXattrs().getInode()));
      case READ_MAP -> Optional.of(contents.readMap(request.getReadMap()));
      case SEEK -> Optional.of(new Seeks(records).seek(request.getSeek()));
      case TEST_LOCK -> Optional.of(locks.test(request.getTestLock()));
      case GET_USAGE -> usage();
      case MAKE -> Optional.of(directories.make(request.getMake()));
      case LINK -> Optional.of(directories.link(request.getLink()));
      case REMOVE -> Optional.of(directories.remove(request.getRemove()));
      case RENAME -> Optional.of(directories.rename(request.getRename()));
      case SET_ATTRIBUTES -> inodes.set(request.getSetAttributes(), contents);
      case SET_XATTR -> Optional.of(xattrs.set(request.getSetXattr()));
      case REMOVE_XATTR -> Optional.of(xattrs.remove(request.getRemoveXattr()));
      case FALLOCATE -> contents.fallocate(request.getFallocate(), session.getCreditBytes());
      case COMMIT -> Optional.of(new Commits(records, quota, session).commit(request.getCommit()));
      case APPEND -> Optional.of(new Commits(records, quota, session).append(request.getAppend()));
      case BATCH ->
          Optional.of(
              new Batches(records, quota, session.getId(), maintenance.maxInlineBytes())
                  .apply(request.getBatch()));
      case READ_INLINE -> Optional.of(Batches.readInline(records, request.getReadInline()));
      case NOTE_ACCESSES -> Optional.of(inodes.noteAccesses(request.getNoteAccesses()));
      case ALLOCATE_SLICE_IDS -> {
        // Answered writes need the ids.
        records.transaction().useReserve();
        records.save(session.toBuilder().setHasSliceIds(true).build());
        yield Optional.of(
            FileReply.newBuilder()
                .setSliceIds(SliceIds.allocate(records, session.getId(), random.nextLong())));
      }
      case RESERVE_CREDIT ->
          Optional.of(quota.reserve(session, request.getReserveCredit().getBytes()));
      case LOCK -> Optional.of(locks.lock(request.getLock()));
      case UNLOCK -> Optional.of(locks.unlock(request.getUnlock()));
      case GET_KEYS -> Optional.of(admission.keys(request.getGetKeys()));
      case LIST_SESSIONS -> Optional.of(admission.list());
      case EVICT -> Optional.of(admission.evict(request.getEvict()));
      case PUBLISH -> Optional.of(admission.publish(request.getPublish()));
      case UNPUBLISH -> Optional.of(admission.unpublish(request.getUnpublish()));
      case LIST_ANCESTORS ->
          Optional.of(FileReply.newBuilder().setAncestors(new Lineage(records).ancestors()));
      // These need the slices, and are answered by the maintenance package.
      case CHECK, CHECK_DATA, ADOPT, MAKE_RECOVERY_POINT, OPERATION_NOT_SET ->
          Optional.of(Refusals.reply(Errno.ENOSYS));
    };
  }

  private Optional<FileReply.Builder> usage() {
    return Optional.of(FileReply.newBuilder().setUsage(quota.usage()));
  }
}

package io.kurve.metaserver.lease;

import io.kurve.core.failure.Errno;
import io.kurve.fsprotocol.PosixAcl;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.DirectoryEntry;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.LeaseUpdate;
import io.kurve.fsprotocol.v1.NameState;
import io.kurve.metaserver.records.Key;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.Table;
import io.kurve.metaserver.records.VisibleChanges;
import io.kurve.metaserver.records.v1.EntryRecord;
import io.kurve.metaserver.records.v1.SessionRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Applies the lease rules to one attempt at one request. {@link #conclude} runs as the
 * transaction's last step, when its changes are known, and has one of two results:
 *
 * <ul>
 *   <li>Another mount may still use something that the transaction has changed. A change must wait
 *       until all other holders have agreed or expired (F35), so a {@link LeaseConflict} discards
 *       the transaction.
 *   <li>The transaction takes effect. {@link #complete} then adds to the reply the caller's new
 *       leases, and the new state of what the caller has changed.
 * </ul>
 *
 * <p>New access times wait for no lease. The other holders get them afterwards, in notices.
 */
public final class TransactionLeases {
  /**
   * How many of the directory's next entries are recalled together with a removed file. Programs
   * remove a tree in the order of its listings, so this saves a round trip for each file.
   */
  private static final int REMOVALS_AHEAD = 128;

  /**
   * Stands for a fenced session that may hold inherited leases, and can no longer report their end.
   * No session has this id, so a new metaserver waits until those leases have expired (F41).
   */
  private static final long FENCED_SESSION = 0;

  private final LeaseTerms terms;
  private final FileRequest request;

  /** The reply with its leases, once the transaction has taken effect for a caller with a term. */
  private Optional<FileReply> withLeases = Optional.empty();

  public TransactionLeases(LeaseTerms terms, FileRequest request) {
    this.terms = terms;
    this.request = request;
  }

  /**
   * Checks the transaction's changes against the leases, and prepares the caller's grants.
   *
   * @param reply absent if the request needs another transaction
   * @throws LeaseConflict if the transaction must wait
   */
  public void conclude(Records records, Optional<FileReply> reply) {
    if (!records.allowsLeases()) {
      return;
    }
    // The stored reply of a repeated change does not say what has changed. Such a reply gets no
    // lease update, which makes the mount end its term.
    boolean repeated = request.hasSlot() && !request.hasLock() && records.writtenBytes() == 0;
    Optional<LeaseTerm> own = terms.of(request).filter(_ -> reply.isPresent() && !repeated);
    long ownTerm = own.map(term -> term.id).orElse(0L);
    VisibleChanges changes = records.changes();
    changes.inodes().stream()
        .filter(this::changesAcl)
        .forEach(inode ->
            changes.add(
                NameState.newBuilder()
                    .setParent(inode.getInode())
                    .setName(PosixAcl.NAME_IN_NOTICES)
                    .build()));
    if (!changes.inodes().isEmpty() && !request.hasNoteAccesses()) {
      LeaseConflict.Change change = new LeaseConflict.Change(changes, ownTerm, inherited(records));
      if (terms.mustWait(change)) {
        throw new LeaseConflict(change, likelyNext(records));
      }
      if (records.header().getFencedLeaseHolder() && !mayHaveFencedHolder(records)) {
        records.header().clearFencedLeaseHolder();
      }
    }
    if (own.isPresent()) {
      Optional<Attributes> directory = directoryRead(records, reply.orElseThrow());
      records
          .transaction()
          .whenApplied(() ->
              withLeases = Optional.of(grant(own.get(), reply.orElseThrow(), directory, changes)));
    }
    records.transaction().whenApplied(() -> applied(changes, ownTerm));
  }

  /**
   * Returns the reply with its leases, if it has any. Call it after the transaction has taken
   * effect.
   */
  public FileReply complete(FileReply reply) {
    return withLeases.orElse(reply);
  }

  private boolean changesAcl(Attributes inode) {
    return PosixAcl.isName(request.getSetXattr().getName())
        || PosixAcl.isName(request.getRemoveXattr().getName())
        || (request.getSetAttributes().hasMode() && inode.getAclVersion() != 0);
  }

  /** Returns the sessions that may still hold leases from an earlier metaserver. */
  private List<Long> inherited(Records records) {
    if (!terms.mayHaveInheritedLeases()) {
      return List.of();
    }
    if (records.header().getFencedLeaseHolder()) {
      return List.of(FENCED_SESSION);
    }
    return records.sessions().stream()
        .filter(SessionRecord::getUsesLeases)
        .map(SessionRecord::getId)
        .toList();
  }

  /** Whether a term still lasts although its session is gone. */
  private boolean mayHaveFencedHolder(Records records) {
    return terms.all().stream().anyMatch(term -> records.session(term.session).isEmpty());
  }

  /** If the request removes a file, returns the inodes of the directory's next entries. */
  private List<Long> likelyNext(Records records) {
    if (!request.hasRemove() || request.getRemove().getDirectory()) {
      return List.of();
    }
    NameState removed = records.changes().names().getFirst();
    Key entries = Table.COOKIES.key(removed.getParent());
    return records.scan(entries.and(removed.getCookie()), entries.end(), REMOVALS_AHEAD).stream()
        .map(row -> row.as(EntryRecord.parser()).getInode())
        .toList();
  }

  /** Returns the directory that a lookup or a listing has read, so that the caller can lease it. */
  private Optional<Attributes> directoryRead(Records records, FileReply reply) {
    boolean lookedUp =
        request.hasLookup() && (reply.getErrno() == 0 || reply.getErrno() == Errno.ENOENT.number());
    if (!lookedUp && !reply.hasDirectory()) {
      return Optional.empty();
    }
    return records
        .inode(lookedUp ? request.getLookup().getParent() : request.getReadDirectory().getInode())
        .map(inode -> inode.attributes().build());
  }

  private void applied(VisibleChanges changes, long ownTerm) {
    for (Attributes inode : changes.inodes()) {
      if (request.hasNoteAccesses()) {
        terms.all().stream()
            .filter(term -> term.id != ownTerm)
            .forEach(term -> term.accessed(inode));
      } else {
        terms.busy.changed(inode.getInode(), request.getSession());
      }
    }
    if (request.hasCloseSession()) {
      terms.endSession(request.getSession());
    } else if (request.hasEvict() || request.hasUnpublish()) {
      terms.wakeWatches();
    }
  }

  /**
   * Leases the inodes that the reply shows, where possible, and returns the reply with its lease
   * update. The update lists changed inodes that stay without a lease as ended.
   */
  private FileReply grant(
      LeaseTerm term, FileReply reply, Optional<Attributes> directory, VisibleChanges changes) {
    LeaseUpdate.Builder update =
        LeaseUpdate.newBuilder().setSequence(term.nextSequence()).addAllNames(changes.names());
    List<Attributes> seen = new ArrayList<>(changes.inodes());
    if (seen.isEmpty() && reply.hasAttributes() && !request.hasSlot()) {
      seen.add(reply.getAttributes());
    }
    directory.ifPresent(seen::add);
    for (Attributes inode : seen) {
      if (inode.getLinks() == 0) {
        term.drop(inode.getInode());
      } else if (request.hasMake() && inode.getInode() == reply.getAttributes().getInode()) {
        // The creator may lease a new inode even if it is busy, as it is when its creation waited.
        var _ = term.tryGrant(inode.getInode());
      }
      if (inode.getLinks() > 0 && lease(term, inode.getInode())) {
        update.addInodes(inode);
      } else if (!changes.inodes().isEmpty()) {
        update.addEnded(inode.getInode());
      }
    }
    if (request.hasLookup() && directory.isPresent()) {
      update
          .addNamesBuilder()
          .setParent(request.getLookup().getParent())
          .setName(request.getLookup().getName())
          .setInode(reply.getAttributes().getInode());
    }
    if (request.getRenamedLifetimeMillis() != 0) {
      Duration lifetime = LeaseTerms.kernelLifetime(request.getRenamedLifetimeMillis());
      changes.names().forEach(name -> term.renamedTo(name, lifetime));
    }

    FileReply.Builder granted = reply.toBuilder().setLeases(update);
    if (reply.hasDirectory()) {
      for (DirectoryEntry.Builder entry : granted.getDirectoryBuilder().getEntriesBuilderList()) {
        entry.setLeased(lease(term, entry.getAttributes().getInode()));
      }
    }
    return granted.build();
  }

  /** Returns whether the term holds a lease on the inode, after granting one if possible. */
  private boolean lease(LeaseTerm term, long inode) {
    return term.holds(inode) || (!terms.busy.isBusy(inode, term.session) && term.tryGrant(inode));
  }
}

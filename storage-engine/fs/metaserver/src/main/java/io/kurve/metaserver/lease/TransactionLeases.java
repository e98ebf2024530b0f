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
 * What one request's transaction means for the leases. The transaction is discarded if another
 * mount may use what it has changed (F35). Otherwise its caller gets leases and their new state.
 */
public final class TransactionLeases {
  /** Programs remove a tree in the order of its listings. */
  private static final int REMOVALS_AHEAD = 128;

  /**
   * No session has this id, so none reports under it: a successor waits for the full time (F41).
   */
  private static final long FENCED_SESSION = 0;

  private final LeaseTerms terms;
  private final FileRequest request;
  private Optional<FileReply> withLeases = Optional.empty();

  public TransactionLeases(LeaseTerms terms, FileRequest request) {
    this.terms = terms;
    this.request = request;
  }

  /**
   * The last step of the transaction.
   *
   * @param reply absent if the request needs another transaction
   * @throws LeaseConflict if the transaction must wait
   */
  public void conclude(Records records, Optional<FileReply> reply) {
    if (!records.allowsLeases()) {
      return;
    }
    // The stored reply of a repeated change does not say what has changed.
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

  /** Adds the leases, after the transaction has taken effect. */
  public FileReply complete(FileReply reply) {
    return withLeases.orElse(reply);
  }

  private boolean changesAcl(Attributes inode) {
    return PosixAcl.isName(request.getSetXattr().getName())
        || PosixAcl.isName(request.getRemoveXattr().getName())
        || (request.getSetAttributes().hasMode() && inode.getAclVersion() != 0);
  }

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

  private boolean mayHaveFencedHolder(Records records) {
    return terms.all().stream().anyMatch(term -> records.session(term.session).isEmpty());
  }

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
        // A new inode counts as busy if its own creation has waited.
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

  private boolean lease(LeaseTerm term, long inode) {
    return term.holds(inode) || (!terms.busy.isBusy(inode, term.session) && term.tryGrant(inode));
  }
}

package io.kurve.fsclient.lease;

import com.google.protobuf.ByteString;
import io.kurve.fsclient.Posix;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.DirectoryEntry;
import io.kurve.fsprotocol.v1.DirectoryPage;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.NameState;
import io.kurve.fsprotocol.v1.Notice;
import io.kurve.fsprotocol.v1.ReadDirectory;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * The attributes and names that a mount holds under the leases of its present term. It answers
 * lookups, attribute reads and listings without a call to the metaserver.
 *
 * <pre>
 *   no term   answers nothing; the first watch's reply begins a term
 *   valid     answers from its leases, until {@code expiryNanos}
 *   expired   answers nothing, but keeps its leases, since a watch may still renew the term
 * </pre>
 *
 * {@link #end} empties the cache, and leads back to the first state.
 *
 * <p>Replies and notices arrive in any order, so a reply can grant a lease that a notice has
 * already recalled. The metaserver therefore gives each reply and notice of a term a <em>sequence
 * number</em>. The cache takes no lease from a reply that is older than the end of any lease, and
 * no name from a reply that is older than the mount's own change in that directory (F36).
 *
 * <p>Safe for several threads. No method waits for a server.
 */
public final class LeaseCache {
  /**
   * How many more names than leases the cache may hold before it forgets all names. Absent names
   * and hard links have no lease of their own, so the limit on leases does not bound them.
   */
  private static final int MAX_EXTRA_NAMES = 16_384;

  private static final class Lease {
    Attributes attributes;

    /** The sequence number of the reply or notice that brought the attributes. */
    long sequence;

    /** Present for a directory. */
    final Optional<DirectoryNames> names;

    /** The inode for ".." in a directory's listing, or 0 while it is unknown. */
    long parent;

    /** A reply with a lower sequence number must not change the parent. */
    long parentSequence;

    Lease(Attributes attributes, long sequence) {
      this.attributes = attributes;
      this.sequence = sequence;
      this.parentSequence = sequence;
      this.names =
          Posix.isDirectory(attributes)
              ? Optional.of(new DirectoryNames(sequence))
              : Optional.empty();
    }
  }

  private final LongSupplier nanoTime;

  /** The leases by inode number. */
  private final Map<Long, Lease> leases = new HashMap<>();

  /** The id that the metaserver has given to the present term, or 0 without a term. */
  private long term;

  /** When all leases expire, unless a watch renews them. */
  private long expiryNanos;

  /**
   * The highest sequence number at which a lease has ended. An older reply might grant that same
   * lease, so no older reply adds a lease.
   */
  private long lastDropSequence;

  /** The number of names in all leased directories. */
  private int nameCount;

  LeaseCache(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** Returns the present term's id, or 0 without a term. */
  synchronized long term() {
    return term;
  }

  synchronized int size() {
    return leases.size();
  }

  /** Returns the time until the leases expire. It is zero or less while they must not be used. */
  synchronized long nanosLeft() {
    return term == 0 ? 0 : expiryNanos - nanoTime.getAsLong();
  }

  /**
   * Begins or extends the term after a watch's reply. The leases count from before the watch was
   * sent, so they expire in the mount before they expire at the metaserver (F34).
   */
  synchronized void renew(long sentTerm, long grantedTerm, long sentNanos) {
    if (sentTerm == term) {
      term = grantedTerm;
      expiryNanos = sentNanos + FileLimits.LEASE_TIME.toNanos();
    }
  }

  /** Ends the term and drops all its leases, unless that term has already ended. */
  synchronized void end(long endedTerm) {
    if (endedTerm == term) {
      term = 0;
      leases.clear();
      lastDropSequence = 0;
      nameCount = 0;
    }
  }

  public synchronized Optional<Attributes> attributes(long inode) {
    return valid(inode).map(lease -> lease.attributes);
  }

  /** Returns the name's inode, 0 if the name is absent, or empty if the cache does not know. */
  public synchronized Optional<Long> find(long parent, ByteString name) {
    return valid(parent).flatMap(lease -> lease.names).flatMap(names -> names.find(name));
  }

  /**
   * Returns one page of a completely known directory. The result is empty if an entry of the page
   * has no lease, because one listing by the metaserver then leases all entries again.
   */
  public synchronized Optional<DirectoryPage> list(ReadDirectory read) {
    Lease directory = valid(read.getInode()).orElse(null);
    if (directory == null
        || directory.parent == 0
        || read.getAfterCookie() < 0
        || directory.names.filter(DirectoryNames::isComplete).isEmpty()) {
      return Optional.empty();
    }
    DirectoryPage.Builder page = DirectoryPage.newBuilder();
    if (read.getAfterCookie() == 0) {
      page.addEntries(entry(DirectoryNames.DOT, 1, directory.attributes));
    }
    if (read.getAfterCookie() < DirectoryNames.PARENT_COOKIE) {
      Attributes parent =
          Attributes.newBuilder()
              .setInode(directory.parent)
              .setMode(directory.attributes.getMode())
              .build();
      page.addEntries(entry(DirectoryNames.DOT_DOT, DirectoryNames.PARENT_COOKIE, parent));
    }
    for (NameState name : directory.names.orElseThrow().after(read.getAfterCookie())) {
      if (page.getEntriesCount() >= read.getLimit()) {
        return Optional.of(page.build());
      }
      Lease file = leases.get(name.getInode());
      if (file == null) {
        return Optional.empty();
      }
      page.addEntries(entry(name.getName(), name.getCookie(), file.attributes));
    }
    return Optional.of(page.setLast(true).build());
  }

  private static DirectoryEntry.Builder entry(ByteString name, long cookie, Attributes file) {
    return DirectoryEntry.newBuilder().setName(name).setCookie(cookie).setAttributes(file);
  }

  private Optional<Lease> valid(long inode) {
    return nanosLeft() > 0 ? Optional.ofNullable(leases.get(inode)) : Optional.empty();
  }

  /** Drops the notice's lease, or updates the lease if only the access time has changed. */
  synchronized void apply(Notice notice) {
    if (notice.hasAccessed() && leases.containsKey(notice.getInode())) {
      put(notice.getAccessed(), notice.getSequence());
    } else if (term != 0) {
      drop(notice.getInode(), notice.getSequence());
    }
  }

  /**
   * Caches what a reply leases, and applies the mount's own change. A reply without a lease update
   * ends the term: either the metaserver no longer knows the term, or it has repeated a stored
   * reply, which does not say what has changed.
   */
  synchronized void learn(FileRequest request, FileReply reply) {
    if (!reply.hasLeases()) {
      end(request.getLeaseTerm());
    }
    if (term == 0 || request.getLeaseTerm() != term) {
      return;
    }
    long sequence = reply.getLeases().getSequence();
    reply.getLeases().getEndedList().forEach(inode -> drop(inode, sequence));
    reply.getLeases().getInodesList().forEach(inode -> put(inode, sequence));
    for (NameState name : reply.getLeases().getNamesList()) {
      if (request.hasLookup()) {
        update(name.getParent(), names -> names.lookedUp(name, sequence));
      } else {
        update(name.getParent(), names -> names.changed(name, sequence));
        setParent(name.getInode(), name.getParent(), sequence);
      }
    }
    if (request.hasMake() && reply.getErrno() == 0) {
      // A new directory is known to be empty.
      DirectoryPage empty = DirectoryPage.newBuilder().setLast(true).build();
      update(reply.getAttributes().getInode(), names -> names.listed(0, empty, sequence));
    }
    if (reply.hasDirectory()) {
      listed(request.getReadDirectory(), reply.getDirectory(), sequence);
    }
    if (nameCount > leases.size() + MAX_EXTRA_NAMES) {
      leases.values().forEach(lease -> lease.names.ifPresent(DirectoryNames::clear));
      nameCount = 0;
    }
  }

  private void listed(ReadDirectory read, DirectoryPage page, long sequence) {
    for (DirectoryEntry entry : page.getEntriesList()) {
      if (entry.getLeased()) {
        put(entry.getAttributes(), sequence);
      }
      if (entry.getCookie() == DirectoryNames.PARENT_COOKIE) {
        setParent(read.getInode(), entry.getAttributes().getInode(), sequence);
      }
    }
    update(read.getInode(), names -> names.listed(read.getAfterCookie(), page, sequence));
  }

  private void put(Attributes inode, long sequence) {
    Lease lease = leases.get(inode.getInode());
    if (lease == null) {
      if (sequence >= lastDropSequence) {
        leases.put(inode.getInode(), new Lease(inode, sequence));
      }
    } else if (sequence > lease.sequence) {
      lease.attributes = inode;
      lease.sequence = sequence;
    }
  }

  private void drop(long inode, long sequence) {
    update(inode, DirectoryNames::clear);
    Lease dropped = leases.remove(inode);
    lastDropSequence =
        Math.max(
            lastDropSequence, dropped == null ? sequence : Math.max(sequence, dropped.sequence));
  }

  private void setParent(long inode, long parent, long sequence) {
    Lease lease = leases.get(inode);
    if (lease != null && sequence >= lease.parentSequence) {
      lease.parent = parent;
      lease.parentSequence = sequence;
    }
  }

  private void update(long directory, Consumer<DirectoryNames> change) {
    Optional.ofNullable(leases.get(directory))
        .flatMap(lease -> lease.names)
        .ifPresent(names -> {
          nameCount -= names.size();
          change.accept(names);
          nameCount += names.size();
        });
  }
}

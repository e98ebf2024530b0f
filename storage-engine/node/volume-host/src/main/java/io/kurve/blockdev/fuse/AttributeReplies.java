package io.kurve.blockdev.fuse;

import io.kurve.blockdev.fuse.DirectoryNodes.Place;
import io.kurve.blockdev.fuse.FileAnswer.WithAttributes;
import io.kurve.core.failure.Errno;
import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.FileOperations;
import io.kurve.fsclient.FileOperations.Opened;
import io.kurve.fsclient.KernelCache.Grants;
import io.kurve.fsclient.Posix;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.DirectoryEntry;
import java.util.List;
import java.util.Optional;

/**
 * Builds the FUSE replies that carry names and attributes, and decides whether the kernel may cache
 * them. A reply is one of three kinds:
 *
 * <ul>
 *   <li><em>Leased:</em> the kernel may cache the name and the attributes, because the metaserver
 *       tells this mount before another mount changes them.
 *   <li><em>Unleased:</em> the kernel may cache only the attributes. {@link KernelAttributes}
 *       records them, so that the grant of a file lock can invalidate them.
 *   <li><em>Uncached:</em> the kernel must ask again before the next use.
 * </ul>
 *
 * <p>Only lookups, listings and GETATTR get leased replies. If an invalidation overtakes one of
 * those replies, the kernel ignores the reply's attributes. It does not ignore those in the reply
 * to a change, so stale attributes could stay cached.
 *
 * <p>Each method returns an answer whose bytes are built just before they are sent, from the leases
 * of that moment.
 *
 * @param unleased the inodes whose attributes the kernel may have cached without a lease
 * @param nodes the ids by which the kernel knows the inodes
 */
record AttributeReplies(FileOperations files, KernelAttributes unleased, DirectoryNodes nodes) {
  /**
   * Two counters, read before attributes are fetched. When the reply is built, they show whether a
   * lock's grant or a rename has overlapped the fetch.
   *
   * @param lockGrants how many file locks this mount had been granted
   * @param moves how many renames between directories this mount had finished
   */
  record Ticket(long lockGrants, long moves) {}

  Ticket ticket() {
    return new Ticket(unleased.ticket(), nodes.ticket());
  }

  /**
   * Answers LOOKUP, with a leased name if possible.
   *
   * @param found has inode 0 for an absent name
   */
  FileAnswer lookedUp(Ticket ticket, Place place, Attributes found) {
    return new WithAttributes(
        grants -> leasedEntry(grants, place).orElseGet(() -> entry(grants, ticket, place, found)));
  }

  /** Answers a request that makes a name without opening it, such as MKDIR or LINK. */
  FileAnswer made(Ticket ticket, Place place, Attributes file) {
    return new WithAttributes(grants -> entry(grants, ticket, place, file));
  }

  /** Answers a request that creates and opens a file. */
  FileAnswer created(Ticket ticket, Opened file) {
    Attributes made = file.attributes();
    return new WithAttributes(
        grants -> FileReplies.created(file, admitUnleased(grants, ticket, made.getInode(), made)));
  }

  /** Answers READDIRPLUS. Only leased entries carry attributes; the kernel looks up the others. */
  FileAnswer listed(KernelRequest request, List<DirectoryEntry> entries) {
    return new WithAttributes(grants ->
        FileReplies.directory(
            entries,
            request.u32(16),
            name -> leasedEntry(grants, new Place(request.node(), name))));
  }

  /** Answers GETATTR, with leased attributes if possible. */
  FileAnswer read(Ticket ticket, long node, Attributes file) {
    return new WithAttributes(grants ->
        grants
            .attributes(file.getInode())
            .map(leased -> FileReplies.attributes(leased, isCacheable(node, leased)))
            .orElseGet(
                () -> FileReplies.attributes(file, admitUnleased(grants, ticket, node, file))));
  }

  /** Answers SETATTR. */
  FileAnswer changed(Ticket ticket, long node, Attributes file) {
    return new WithAttributes(
        grants -> FileReplies.attributes(file, admitUnleased(grants, ticket, node, file)));
  }

  /** Returns an entry whose name the kernel may cache, or empty if the name must not be cached. */
  private Optional<byte[]> leasedEntry(Grants grants, Place place) {
    if (nodes.hasSeveralNodes(place.parentNode())) {
      return Optional.empty();
    }
    long moves = nodes.ticket();
    return grants
        .name(place.parentNode(), place.name())
        .map(file -> {
          long node = nodes.found(place, file.getInode(), Posix.isDirectory(file), moves);
          // The kernel may ignore these attributes in favour of an overlapping unleased reply's.
          // Those must go, because no lookup will refresh them while the name is cached.
          unleased.invalidate(node);
          return FileReplies.leasedEntry(node, file, isCacheable(node, file));
        });
  }

  /** Returns an entry whose name the kernel must look up again before each use. */
  private byte[] entry(Grants grants, Ticket ticket, Place place, Attributes file) {
    if (file.getInode() == 0) {
      throw new ErrnoException(Errno.ENOENT);
    }
    long node = nodes.found(place, file.getInode(), Posix.isDirectory(file), ticket.moves());
    return FileReplies.entry(node, file, admitUnleased(grants, ticket, node, file));
  }

  /**
   * Returns whether the kernel may cache these attributes without a lease, and if so records that.
   */
  private boolean admitUnleased(Grants grants, Ticket ticket, long node, Attributes file) {
    return grants.allowsUnleased(file.getInode())
        && isCacheable(node, file)
        && unleased.admit(node, ticket.lockGrants());
  }

  /**
   * Whether the attributes may be cached at all. They may not for a directory with several node
   * ids, where a change through one id would not show in the others. Nor may they while the kernel
   * must ask before the file's next read, because its pages may be stale.
   */
  private boolean isCacheable(long node, Attributes file) {
    return !nodes.hasSeveralNodes(node) && !files.awaitsRead(file);
  }
}

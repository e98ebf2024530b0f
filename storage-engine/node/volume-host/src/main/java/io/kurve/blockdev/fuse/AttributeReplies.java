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
 * Builds the replies that carry names and attributes, and chooses their lifetimes. Only lookups,
 * listings and GETATTR use leases. The kernel ignores those replies' attributes if an invalidation
 * has overtaken them, but not those of a change.
 */
record AttributeReplies(FileOperations files, KernelAttributes unleased, DirectoryNodes nodes) {
  /** Drawn before attributes are fetched. */
  record Ticket(long lockGrants, long moves) {}

  Ticket ticket() {
    return new Ticket(unleased.ticket(), nodes.ticket());
  }

  /**
   * @param found has inode 0 for an absent name
   */
  FileAnswer lookedUp(Ticket ticket, Place place, Attributes found) {
    return new WithAttributes(
        grants -> leasedEntry(grants, place).orElseGet(() -> entry(grants, ticket, place, found)));
  }

  FileAnswer made(Ticket ticket, Place place, Attributes file) {
    return new WithAttributes(grants -> entry(grants, ticket, place, file));
  }

  FileAnswer created(Ticket ticket, Opened file) {
    Attributes made = file.attributes();
    return new WithAttributes(
        grants -> FileReplies.created(file, admitUnleased(grants, ticket, made.getInode(), made)));
  }

  FileAnswer listed(KernelRequest request, List<DirectoryEntry> entries) {
    return new WithAttributes(grants ->
        FileReplies.directory(
            entries,
            request.u32(16),
            name -> leasedEntry(grants, new Place(request.node(), name))));
  }

  FileAnswer read(Ticket ticket, long node, Attributes file) {
    return new WithAttributes(grants ->
        grants
            .attributes(file.getInode())
            .map(leased -> FileReplies.attributes(leased, isCacheable(node, leased)))
            .orElseGet(() -> FileReplies.attributes(file, admitUnleased(grants, ticket, node, file))));
  }

  FileAnswer changed(Ticket ticket, long node, Attributes file) {
    return new WithAttributes(
        grants -> FileReplies.attributes(file, admitUnleased(grants, ticket, node, file)));
  }

  private Optional<byte[]> leasedEntry(Grants grants, Place place) {
    if (nodes.hasSeveralNodes(place.parentNode())) {
      return Optional.empty();
    }
    long moves = nodes.ticket();
    return grants
        .name(place.parentNode(), place.name())
        .map(file -> {
          long node = nodes.found(place, file.getInode(), Posix.isDirectory(file), moves);
          // The kernel may ignore these attributes in favour of an overlapping reply's.
          unleased.invalidate(node);
          return FileReplies.leasedEntry(node, file, isCacheable(node, file));
        });
  }

  private byte[] entry(Grants grants, Ticket ticket, Place place, Attributes file) {
    if (file.getInode() == 0) {
      throw new ErrnoException(Errno.ENOENT);
    }
    long node = nodes.found(place, file.getInode(), Posix.isDirectory(file), ticket.moves());
    return FileReplies.entry(node, file, admitUnleased(grants, ticket, node, file));
  }

  private boolean admitUnleased(Grants grants, Ticket ticket, long node, Attributes file) {
    return grants.allowsUnleased(file.getInode())
        && isCacheable(node, file)
        && unleased.admit(node, ticket.lockGrants());
  }

  private boolean isCacheable(long node, Attributes file) {
    return !nodes.hasSeveralNodes(node) && !files.awaitsRead(file);
  }
}

package io.kurve.fsclient.session;

import io.kurve.fsclient.Posix;
import io.kurve.fsprotocol.v1.Attributes;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;

/**
 * The last attributes of the directories and special files that this mount has seen. The kernel
 * does not say when it opens those, so no renewal keeps them on the metaserver. Yet a program that
 * has one open may still call fstat after any mount has removed it.
 */
final class RemovedInodes {
  private static final int MOST_ENTRIES = 4096;

  private final SequencedMap<Long, Attributes> entries = new LinkedHashMap<>();

  synchronized void seen(Attributes inode) {
    if (!Posix.isRegular(inode)) {
      entries.putLast(inode.getInode(), inode);
      if (entries.size() > MOST_ENTRIES) {
        entries.pollFirstEntry();
      }
    }
  }

  synchronized Optional<Attributes> find(long inode) {
    return Optional.ofNullable(entries.get(inode))
        .map(last -> last.toBuilder().setLinks(0).build());
  }
}

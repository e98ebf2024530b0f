package io.kurve.blockdev.fuse;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.LongConsumer;

/**
 * The kernel's node ids. A node id is the inode number, unless another mount has moved the
 * directory to a new parent. The kernel keeps one place for each directory node, and cannot change
 * that place while it resolves the names of a rename: the rename would fail with ESTALE. So the
 * directory appears at its new place as a new node.
 *
 * <pre>
 * node id   moves 16 bits | inode 48 bits
 * </pre>
 *
 * A successor needs no table to serve these nodes, and learns the places again from lookups.
 */
final class DirectoryNodes {
  private static final long ONE_MOVE = 1L << 48;
  private static final int MAX_DIRECTORIES = 16_384;

  record Place(long parentNode, ByteString name) {}

  private record Known(long node, Place place) {}

  private final LongConsumer invalidateAttributes;
  private final SequencedMap<Long, Known> byInode = new LinkedHashMap<>();
  private final Map<Place, Known> byPlace = new HashMap<>();
  private long movesBegun;
  private long movesEnded;

  DirectoryNodes(LongConsumer invalidateAttributes) {
    this.invalidateAttributes = invalidateAttributes;
  }

  static long inodeOf(long node) {
    return node & (ONE_MOVE - 1);
  }

  synchronized long latestNode(long inode) {
    Known last = byInode.get(inode);
    return last == null ? inode : last.node();
  }

  /** Drawn before a name is looked up. */
  synchronized long ticket() {
    return movesEnded;
  }

  /** Returns the node id for what a lookup has found. */
  synchronized long found(Place place, long inode, boolean directory, long ticket) {
    if (!directory) {
      byPlace.remove(place);
      return inode;
    }
    Known last = byInode.get(inode);
    if (last == null) {
      return remember(new Known(inode, place));
    }
    if (last.place().parentNode() == place.parentNode()) {
      return remember(new Known(last.node(), place));
    }
    if (ticket != movesBegun) {
      // The lookup has overlapped a move by this mount, which the kernel follows by itself.
      return last.node();
    }
    invalidateAttributes.accept(inode);
    return remember(new Known(last.node() + ONE_MOVE, place));
  }

  /**
   * If so, attributes must not be cached: a change through one node would not show in the others.
   */
  synchronized boolean hasSeveralNodes(long node) {
    Known last = byInode.get(inodeOf(node));
    return node != inodeOf(node) || (last != null && last.node() != node);
  }

  /** Runs a rename by this mount, after which the nodes keep their ids. */
  void rename(Place from, Place to, boolean exchange, Runnable call) {
    if (from.parentNode() == to.parentNode()) {
      call.run();
      return;
    }
    List<Known> moved = new ArrayList<>();
    synchronized (this) {
      movesBegun++;
      Optional.ofNullable(byPlace.get(from)).ifPresent(one -> moved.add(new Known(one.node(), to)));
      if (exchange) {
        Optional.ofNullable(byPlace.get(to))
            .ifPresent(one -> moved.add(new Known(one.node(), from)));
      }
    }
    try {
      call.run();
      moved.forEach(this::remember);
    } finally {
      synchronized (this) {
        movesEnded++;
      }
    }
  }

  private synchronized long remember(Known known) {
    Known last = byInode.putLast(inodeOf(known.node()), known);
    Known dropped = byInode.size() > MAX_DIRECTORIES ? byInode.pollFirstEntry().getValue() : last;
    if (dropped != null) {
      byPlace.remove(dropped.place(), dropped);
    }
    byPlace.put(known.place(), known);
    return known.node();
  }
}

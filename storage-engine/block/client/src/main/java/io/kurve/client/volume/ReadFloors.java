package io.kurve.client.volume;

import io.kurve.core.data.DataReply;
import io.kurve.core.data.DataRequest;
import io.kurve.core.metadata.MetadataService;
import io.kurve.core.unit.Geometry;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The log index that a local follower must have applied before it serves a read (rule D27). The
 * only writer of a volume can know that: the leader's commit index, the <i>floor</i>, covers
 * everything up to one moment, and each later change is answered with its own index.
 *
 * <p>A follower learns of a commit only from its leader's next message. So the latest changes are
 * kept apart from the floor, and hold up only the reads of their own blocks.
 */
final class ReadFloors {
  /** At 10,000 writes a second, followers may lag by 50 ms. */
  static final int MAX_CHANGES = 512;

  private final Map<Route, Floor> floors = new HashMap<>();
  private final Deque<Change> changes = new ArrayDeque<>();

  /** Copysets in which a change has ended without an index, and might still take effect. */
  private final Set<Route> unknown = new HashSet<>();

  /** The volume's bytes from {@code start} to {@code end} have changed at or before the index. */
  private record Change(Floor floor, long start, long end, long index) {}

  /** For one incarnation of one replica. */
  static final class Floor {
    private final Route.Target replica;
    private final long incarnation;
    private boolean confirmed;
    private long index;
    private long leaseEndNanos;

    private Floor(Route.Target replica, long incarnation) {
      this.replica = replica;
      this.incarnation = incarnation;
    }

    /**
     * Only the first commit index is needed, and a later one would turn reads away.
     *
     * @param sentNanos when the read began that the leader has served; after this floor was made
     */
    void confirm(long commitIndex, long sentNanos) {
      long endNanos = sentNanos + MetadataService.LOCAL_READ_LEASE.toNanos();
      if (!confirmed) {
        confirmed = true;
        index = Math.max(index, commitIndex);
        leaseEndNanos = endNanos;
      } else if (endNanos - leaseEndNanos > 0) {
        leaseEndNanos = endNanos;
      }
    }

    /** Afterwards, the attachment may have been fenced (rule D29). */
    boolean holdsAt(long nowNanos) {
      return confirmed && nowNanos - leaseEndNanos < 0;
    }
  }

  boolean isTracked(Route route) {
    return !unknown.contains(route);
  }

  /** Empty until this replica has named its incarnation. Indexes count in one generation only. */
  Optional<Floor> find(Route route, Route.Target replica) {
    return Optional.ofNullable(floors.get(route)).filter(floor -> floor.replica.equals(replica));
  }

  void learnIncarnation(Route route, Route.Target replica, long incarnation) {
    if (find(route, replica).filter(floor -> floor.incarnation == incarnation).isEmpty()) {
      floors.put(route, new Floor(replica, incarnation));
    }
  }

  /** A change has ended. Without a floor, nothing is kept: the next floor will cover the change. */
  void changed(DataCalls.Place place, DataRequest.Operation change, DataReply reply) {
    if (reply instanceof DataReply.Failed) {
      unknown.add(place.route());
    }
    Floor floor = floors.get(place.route());
    if (floor == null || !(reply instanceof DataReply.Done(long index))) {
      return;
    }
    if (index == 0) {
      floors.remove(place.route());
      return;
    }
    long start = start(place, change);
    changes.add(new Change(floor, start, start + change.length(), index));
    if (changes.size() > MAX_CHANGES) {
      Change oldest = changes.remove();
      oldest.floor.index = Math.max(oldest.floor.index, oldest.index);
    }
  }

  DataRequest.AnyReplica condition(Floor floor, DataCalls.Place place, DataRequest.Operation read) {
    long start = start(place, read);
    long end = start + read.length();
    long minIndex = floor.index;
    for (Change change : changes) {
      if (change.start < end && start < change.end && change.floor.equals(floor)) {
        minIndex = Math.max(minIndex, change.index);
      }
    }
    return new DataRequest.AnyReplica(floor.incarnation, minIndex);
  }

  private static long start(DataCalls.Place place, DataRequest.Operation operation) {
    return place.address().index() * Geometry.CHUNK_BYTES + operation.offset();
  }
}

package io.kurve.mds.volume;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.state.Image;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.CopysetCounts;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.topology.TopologyTable;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Chooses copysets for chunks. Each chunk goes to the first of these that has a free slot on every
 * disk:
 *
 * <pre>
 *   1. the cheapest copyset that is lossless (see {@link PoolSpace})
 *   2. a new copyset on the disks with the most free space, if that is lossless
 *   3. the cheapest copyset, unless waiting would save space that volumes are owed
 *
 *   cost(copyset) = the sum over its disks of how full each is and how much of this segment it has
 * </pre>
 *
 * So disks fill to the same percentage, and a segment is still spread over many disks.
 *
 * <p>Of copysets with the same disks, as small clusters have them, a segment uses one, the
 * emptiest: more would have no other disk write, and writes to one copyset share their messages
 * (ADR 041). Of equally empty ones it is one whose leader is on the writer's machine, or else one
 * whose leader leads least.
 */
public final class SegmentAllocator {
  /** A disk takes twice its share of a segment when it is this much emptier than the others. */
  private static final double SPREAD = 0.25;

  /** Keeps copysets of similar size, since each moves as a whole. */
  private static final double SIZE_WEIGHT = 0.02;

  private final Image image;
  private final VolumeTable volumeTable;
  private final FailureDetector detector;
  private final PoolSpace pool;
  private final VolumeSpace volumes;
  private final Map<ChunkserverId, Slots> slots = new HashMap<>();
  private final List<Candidate> candidates = new ArrayList<>();
  private final List<CopysetRecord> created = new ArrayList<>();

  /**
   * @param copysets one for each chunk
   * @param created copysets that must be stored with the segment
   */
  record Allocation(List<CopysetId> copysets, List<CopysetRecord> created) {}

  /** A disk as it is now, with the replicas that have yet to leave it. */
  private static final class Slots {
    private final boolean live;

    private final double costPerChunk;
    private long free;
    private double cost;

    Slots(boolean live, long usable, long free, double shareOfSegment) {
      this.live = live;
      this.free = free;
      double fillPerChunk = 1.0 / Math.max(1, usable);
      this.costPerChunk = fillPerChunk + SPREAD / shareOfSegment;
      this.cost = (usable - free + 1) * fillPerChunk;
    }
  }

  private static final class Candidate {
    private final CopysetId id;
    private final List<Slots> now;
    private final List<PoolSpace.Disk> settled;
    private long chunks;

    Candidate(CopysetId id, List<Slots> now, List<PoolSpace.Disk> settled, long chunks) {
      this.id = id;
      this.now = now;
      this.settled = settled;
      this.chunks = chunks;
    }

    boolean hasFreeSlot() {
      return now.stream().allMatch(disk -> disk.free > 0);
    }
  }

  SegmentAllocator(Image image, FailureDetector detector, PoolSpace pool, DiskSpace disks) {
    this.image = image;
    this.volumeTable = image.table(VolumeTable.class);
    this.detector = detector;
    this.pool = pool;
    this.volumes = new VolumeSpace(image, pool);
    double copiesPerSlot =
        (double) Geometry.CHUNKS_PER_SEGMENT
            * pool.layout().replicas()
            / Math.max(
                1,
                pool.disks().stream()
                    .filter(PoolSpace.Disk::isCounted)
                    .mapToLong(PoolSpace.Disk::usable)
                    .sum());
    for (PoolSpace.Disk disk : pool.disks()) {
      ChunkserverRecord record = disk.record();
      slots.put(
          record.id(),
          new Slots(
              detector.live(record.replica()),
              disk.usable(),
              disks.left(record),
              Math.max(1, disk.usable()) * copiesPerSlot));
    }
  }

  /**
   * A copyset for each chunk of a segment; those past the volume's end need no space yet.
   *
   * @param salt turns the order in which equally cheap copysets take their turns
   * @param writersDisks the disks on the machine that will write the segment
   * @param onWait runs if the segment has to wait for space
   * @throws KurveException UNAVAILABLE, or NO_SPACE in a pool that is overcommitted on purpose
   */
  Allocation allocate(
      String what,
      int chunksInUse,
      long salt,
      Set<ChunkserverId> writersDisks,
      Supplier<CopysetId> newIds,
      Runnable onWait) {
    emptiestOfAlike(writersDisks).forEach(copyset -> candidates.add(candidate(copyset)));
    if (candidates.isEmpty()) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE,
          what + " can't be mapped: no copyset has a quorum of its disks",
          "see `kurve cluster status`");
    }
    Collections.rotate(candidates, -Math.floorMod(salt, candidates.size()));
    List<CopysetId> chosen = new ArrayList<>();
    for (int chunk = 0; chunk < Geometry.CHUNKS_PER_SEGMENT; chunk++) {
      Predicate<List<PoolSpace.Disk>> lossless = pool.lossless();
      Optional<Candidate> found = cheapest(one -> one.hasFreeSlot() && lossless.test(one.settled));
      if (chunk < chunksInUse) {
        found =
            found
                .or(() -> create(lossless, newIds))
                .or(() -> mayLoseCapacity() ? cheapest(Candidate::hasFreeSlot) : Optional.empty());
      } else {
        found = found.or(() -> cheapest(_ -> true));
      }
      if (found.isEmpty()) {
        if (!volumes.owesSpace()) {
          throw noSpace(what, chunksInUse, chunk);
        }
        onWait.run();
        throw mustWait(what);
      }
      take(found.get());
      chosen.add(found.get().id);
    }
    return new Allocation(chosen, List.copyOf(created));
  }

  private Collection<CopysetRecord> emptiestOfAlike(Set<ChunkserverId> writersDisks) {
    List<CopysetRecord> usable = pool.layout().copysets().stream().filter(this::hasQuorum).toList();
    Map<ChunkserverId, Long> led =
        usable.stream()
            .collect(
                Collectors.groupingBy(
                    CopysetRecord::preferredLeader, Collectors.summingLong(this::chunks)));
    Comparator<CopysetRecord> emptier =
        Comparator.comparingLong(this::chunks)
            .thenComparing(copyset -> !writersDisks.contains(copyset.preferredLeader()))
            .thenComparingLong(copyset -> led.getOrDefault(copyset.preferredLeader(), 0L));
    return usable.stream()
        .collect(
            Collectors.toMap(
                copyset -> List.of(copyset.membership().voters(), copyset.membership().learners()),
                copyset -> copyset,
                BinaryOperator.minBy(emptier),
                LinkedHashMap::new))
        .values();
  }

  private boolean hasQuorum(CopysetRecord copyset) {
    List<ReplicaId> voters = copyset.membership().voters();
    return slotsOf(voters).stream().filter(disk -> disk.live).count() > voters.size() / 2;
  }

  private long chunks(CopysetRecord copyset) {
    return volumeTable.mappedChunks(copyset.copyset().id());
  }

  private Candidate candidate(CopysetRecord copyset) {
    return new Candidate(
        copyset.copyset().id(), slotsOf(copyset.members()), pool.members(copyset), chunks(copyset));
  }

  /** A disk that the metadata has lost is down and full. */
  private List<Slots> slotsOf(List<ReplicaId> members) {
    return members.stream()
        .map(member -> slots.computeIfAbsent(member.chunkserver(), _ -> new Slots(false, 0, 0, 1)))
        .toList();
  }

  private Optional<Candidate> cheapest(Predicate<Candidate> acceptable) {
    double costPerChunk =
        SIZE_WEIGHT / ((double) pool.stored() / candidates.size() + Geometry.CHUNKS_PER_SEGMENT);
    Candidate best = null;
    double lowest = Double.POSITIVE_INFINITY;
    for (Candidate candidate : candidates) {
      double cost = candidate.chunks * costPerChunk;
      for (Slots disk : candidate.now) {
        cost += disk.cost;
      }
      if (cost < lowest && acceptable.test(candidate)) {
        best = candidate;
        lowest = cost;
      }
    }
    return Optional.ofNullable(best);
  }

  private Optional<Candidate> create(
      Predicate<List<PoolSpace.Disk>> lossless, Supplier<CopysetId> newIds) {
    List<PoolSpace.Disk> disks =
        pool.freestDisks(disk ->
            freeNow(disk) > 0
                && disk.replicas() < CopysetCounts.MOST_PER_DISK
                && detector.isAvailable(disk.record()));
    if (!lossless.test(disks)) {
      return Optional.empty();
    }
    List<ReplicaId> members = disks.stream().map(disk -> disk.record().replica()).toList();
    CopysetRecord copyset =
        CopysetRecord.create(newIds.get(), members, members.getFirst().chunkserver());
    created.add(copyset);
    pool.addCopyset(disks);
    candidates.add(candidate(copyset));
    return Optional.of(candidates.getLast());
  }

  private long freeNow(PoolSpace.Disk disk) {
    return Objects.requireNonNull(slots.get(disk.record().id())).free;
  }

  /** Waiting helps if a disk is down, or holds slots that a move or a purge is about to free. */
  private boolean mayLoseCapacity() {
    boolean waitingHelps =
        pool.remaining() > 0
            && pool.disks().stream()
                .filter(PoolSpace.Disk::isCounted)
                .anyMatch(disk ->
                    freeNow(disk) < disk.free() || !detector.beats(disk.record().replica()));
    return !waitingHelps || !volumes.needsAllCapacity();
  }

  /**
   * Checks the space for chunks whose copysets are chosen already: a mapped segment's that a
   * growing volume reaches now, or those of a clone. Such chunks need not be lossless, and are
   * refused if the capacity that they leave is too little for the pool's volumes.
   *
   * @param addedBytes by how much the sizes of the pool's volumes grow with this request
   * @throws KurveException NO_SPACE, or DATA_LOST for a dead copyset
   */
  public void reserve(String what, List<CopysetId> copysets, long addedBytes) {
    long capacityBefore = pool.capacity();
    Map<CopysetId, CopysetRecord> records = image.table(TopologyTable.class).copysets();
    Map<CopysetId, Candidate> known = new HashMap<>();
    for (int i = 0; i < copysets.size(); i++) {
      if (image.table(TopologyTable.class).isDead(copysets.get(i))) {
        throw new KurveException(
            ErrorCode.DATA_LOST,
            what + " needs a copyset that has lost every replica",
            "create a new volume of that size, and copy the data");
      }
      Optional<Candidate> place =
          Optional.ofNullable(records.get(copysets.get(i)))
              .map(
                  copyset -> known.computeIfAbsent(copyset.copyset().id(), _ -> candidate(copyset)))
              .filter(Candidate::hasFreeSlot);
      if (place.isEmpty()) {
        throw noSpace(what, copysets.size(), i);
      }
      take(place.get());
    }
    if (pool.capacity() < capacityBefore) {
      volumes.refuseLoss(what, addedBytes);
    }
  }

  private void take(Candidate copyset) {
    copyset.chunks++;
    pool.addChunk(copyset.settled);
    for (Slots disk : copyset.now) {
      disk.free--;
      disk.cost += disk.costPerChunk;
    }
  }

  private KurveException mustWait(String what) {
    return new KurveException(
        ErrorCode.UNAVAILABLE,
        what
            + " can't be mapped yet: its space in "
            + pool.layout().title()
            + " is on a disk that is down, or is held by snapshots, moves or purges",
        "see `kurve cluster status`; the write continues when the space is free");
  }

  private static KurveException noSpace(String what, int needed, int had) {
    return new KurveException(
        ErrorCode.NO_SPACE,
        what
            + " needs "
            + new ByteSize((long) needed * Geometry.CHUNK_BYTES)
            + " on each of its disks; "
            + new ByteSize((long) had * Geometry.CHUNK_BYTES)
            + " are free and not reserved",
        "delete volumes, purge deleted ones, or add disks");
  }
}

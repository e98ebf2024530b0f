package io.kurve.mds.volume;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.metadata.PoolCapacity;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.state.Image;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.SlotUse;
import io.kurve.mds.topology.TopologyTable;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * Chooses copysets for chunks, by the room that is left.
 *
 * <pre>
 *   free(disk)    = usable slots - max(chunks reserved in its copysets + extent slots, slots in use)
 *   free(copyset) = the least free of its members
 *   each chunk goes to the copyset with the highest free / (1 + chunks it got in this segment)
 * </pre>
 *
 * So a segment is spread in proportion to free room, and a disk that is full gets nothing. What is
 * promised counts although nothing is written yet: a promise is kept, or not made.
 *
 * <p>Of copysets with the same disks, as small clusters have them, a segment uses one, the
 * emptiest: more would have no other disk write, and writes to one copyset share their messages
 * (ADR 041). Of equally empty ones it is one whose leader leads least.
 */
public final class SegmentAllocator {
  private final Image image;
  private final Predicate<CopysetRecord> usable;
  private final SlotUse use;
  private final Map<ChunkserverId, Long> free = new TreeMap<>();

  /**
   * @param usable copysets that have a quorum
   */
  public SegmentAllocator(Image image, Predicate<CopysetRecord> usable, SlotUse use) {
    this.image = image;
    this.usable = usable;
    this.use = use;
    Map<ChunkserverId, Long> reserved = reservedSlots(image);
    for (ChunkserverRecord disk : image.table(TopologyTable.class).chunkservers().values()) {
      long needed = reserved.getOrDefault(disk.id(), 0L) + use.extentSlots(disk.id());
      long taken = Math.max(needed, use.used(disk.id()));
      free.put(disk.id(), PoolCapacity.usableSlots(disk.slots()) - taken);
    }
  }

  /** What the pool holds, with all its disks there; empty before it is founded. */
  public static Optional<ByteSize> capacity(Image image) {
    return fits(image, disk -> PoolCapacity.usableSlots(disk.slots()));
  }

  VolumeSpace volumeSpace() {
    return new VolumeSpace(image, use.extentSlots() * Geometry.CHUNK_BYTES);
  }

  /** What can still be mapped; empty before the pool is founded. */
  public Optional<ByteSize> left() {
    return fits(image, this::left);
  }

  /** Slots of a disk that can still be promised. */
  public long left(ChunkserverRecord disk) {
    return Math.max(0, free.getOrDefault(disk.id(), 0L));
  }

  private static Optional<ByteSize> fits(Image image, ToLongFunction<ChunkserverRecord> slots) {
    Map<String, Long> usable = new TreeMap<>();
    image.table(TopologyTable.class).copysets().values().stream()
        .flatMap(copyset -> copyset.membership().voters().stream())
        .map(ReplicaId::chunkserver)
        .distinct()
        .flatMap(id -> image.table(TopologyTable.class).chunkserver(id).stream())
        .forEach(disk -> usable.merge(disk.failureDomain(), slots.applyAsLong(disk), Long::sum));
    return image
        .table(ClusterTable.class)
        .cluster()
        .filter(_ -> !usable.isEmpty())
        .map(cluster -> PoolCapacity.of(usable.values(), cluster.replicas()));
  }

  /** Of all that is promised, also to replicas that are being made (rule 9). */
  private static Map<ChunkserverId, Long> reservedSlots(Image image) {
    Map<ChunkserverId, Long> reserved = new TreeMap<>();
    for (CopysetRecord copyset : image.table(TopologyTable.class).copysets().values()) {
      long chunks = image.table(VolumeTable.class).reservedChunks(copyset.copyset().id());
      copyset.members().forEach(member -> reserved.merge(member.chunkserver(), chunks, Long::sum));
    }
    return reserved;
  }

  /**
   * A copyset for each chunk of a segment; those past the volume's end need no room yet.
   *
   * @param salt turns the order in which equally free copysets take their turns
   * @throws KurveException NO_SPACE or UNAVAILABLE
   */
  List<CopysetId> allocate(String what, int chunksInUse, long salt) {
    List<CopysetRecord> candidates =
        image.table(TopologyTable.class).copysets().values().stream().filter(usable).toList();
    if (candidates.isEmpty()) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE,
          what + " can't be mapped: no copyset has a quorum of its disks",
          "see `kurve cluster status`");
    }
    int[] got = new int[candidates.size()];
    int turn = (int) Math.floorMod(salt, (long) candidates.size());
    List<CopysetId> chosen = new ArrayList<>();
    Map<Set<ReplicaId>, CopysetRecord> emptiest = emptiest(candidates);
    for (int chunk = 0; chunk < Geometry.CHUNKS_PER_SEGMENT; chunk++) {
      boolean needsSpace = chunk < chunksInUse;
      int best = -1;
      double bestWeight = 0;
      for (int i = 0; i < candidates.size(); i++) {
        int at = (turn + i) % candidates.size();
        long space = freeOf(candidates.get(at));
        double weight = (double) Math.max(space, needsSpace ? 0 : 1) / (1 + got[at]);
        if (weight > bestWeight) {
          best = at;
          bestWeight = weight;
        }
      }
      if (best < 0) {
        throw noSpace(what, chunksInUse, chunk);
      }
      got[best]++;
      chosen.add(Objects.requireNonNull(emptiest.get(disks(candidates.get(best)))).copyset().id());
      if (needsSpace) {
        take(candidates.get(best));
      }
    }
    return chosen;
  }

  private Map<Set<ReplicaId>, CopysetRecord> emptiest(List<CopysetRecord> copysets) {
    Map<ChunkserverId, Long> led =
        copysets.stream()
            .collect(
                Collectors.groupingBy(
                    CopysetRecord::preferredLeader, Collectors.summingLong(this::chunks)));
    Comparator<CopysetRecord> emptier =
        Comparator.comparingLong(this::chunks)
            .thenComparingLong(copyset -> led.getOrDefault(copyset.preferredLeader(), 0L));
    return copysets.stream()
        .collect(
            Collectors.toMap(
                SegmentAllocator::disks, copyset -> copyset, BinaryOperator.minBy(emptier)));
  }

  private long chunks(CopysetRecord copyset) {
    return image.table(VolumeTable.class).mappedChunks(copyset.copyset().id());
  }

  private static Set<ReplicaId> disks(CopysetRecord copyset) {
    return Set.copyOf(copyset.members());
  }

  /**
   * Checks the room for chunks whose copysets are chosen already: a mapped segment's that a growing
   * volume reaches now, or those of a clone.
   */
  public void reserve(String what, List<CopysetId> copysets) {
    for (int i = 0; i < copysets.size(); i++) {
      CopysetRecord copyset = image.table(TopologyTable.class).copysets().get(copysets.get(i));
      if (copyset == null || freeOf(copyset) < 1) {
        throw noSpace(what, copysets.size(), i);
      }
      take(copyset);
    }
  }

  private long freeOf(CopysetRecord copyset) {
    return copyset.members().stream()
        .map(ReplicaId::chunkserver)
        .mapToLong(id -> free.getOrDefault(id, 0L))
        .min()
        .orElse(0);
  }

  private void take(CopysetRecord copyset) {
    copyset.members().forEach(m -> free.merge(m.chunkserver(), -1L, Long::sum));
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

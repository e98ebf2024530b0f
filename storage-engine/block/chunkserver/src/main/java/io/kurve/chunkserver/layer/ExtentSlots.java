package io.kurve.chunkserver.layer;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.unit.Geometry;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/**
 * The slots that hold one volume's extents in a copyset. A place is a block of these slots: the
 * slot's number times 4096, plus the block in the slot.
 *
 * <p>Every replica chooses the same place and gives each slot the same chunk address. Installs,
 * repairs and checks therefore treat such a slot as one more chunk, and reusing a place is an
 * overwrite that a replay repeats.
 */
public final class ExtentSlots {
  /** The MDS never issues chunk ids this high. */
  private static final long FIRST_CHUNK_ID = 1L << 62;

  /** Beyond the end of any volume. */
  private static final long FIRST_INDEX = 1L << 40;

  private static final int BLOCKS = Geometry.BLOCKS_PER_CHUNK;

  private final VolumeId volume;
  private final NavigableMap<Integer, ChunkAddress> slots = new TreeMap<>();

  /** By number, for the slots that are not full. Derived from the extents at a start. */
  private final NavigableMap<Integer, FreeBlocks> free = new TreeMap<>();

  /**
   * By length: no slot with a lower number has a free range that long. Without this, each write
   * would pass all slots with small holes. It only saves searches, so replicas may differ in it.
   */
  private final Map<Integer, Integer> searchFrom = new HashMap<>();

  private long takenBlocks;

  ExtentSlots(VolumeId volume) {
    this.volume = volume;
  }

  /** Whether the address names a slot of extents, rather than a chunk of a volume. */
  public static boolean isOne(ChunkAddress address) {
    return address.chunk().value() >= FIRST_CHUNK_ID;
  }

  static long serialOf(ChunkAddress slot) {
    return slot.chunk().value() - FIRST_CHUNK_ID;
  }

  long takenBlocks() {
    return takenBlocks;
  }

  long freeBlocks() {
    return (long) slots.size() * BLOCKS - takenBlocks;
  }

  /**
   * The address of the slot to add next.
   *
   * @param serial never used before in the copyset
   */
  ChunkAddress next(long serial) {
    int number = slots.isEmpty() ? 0 : slots.lastKey() + 1;
    if (number > slots.size()) {
      number = 0;
      while (slots.containsKey(number)) {
        number++;
      }
    }
    return address(number, serial);
  }

  ChunkAddress address(int number, long serial) {
    return new ChunkAddress(volume, FIRST_INDEX + number, new ChunkId(FIRST_CHUNK_ID + serial));
  }

  private static int numberOf(ChunkAddress slot) {
    return Math.toIntExact(slot.index() - FIRST_INDEX);
  }

  static int slotNumberOf(long place) {
    return Math.toIntExact(place / BLOCKS);
  }

  void add(ChunkAddress slot) {
    FreeBlocks all = new FreeBlocks();
    all.release(0, BLOCKS);
    slots.put(numberOf(slot), slot);
    free.put(numberOf(slot), all);
    noteFreeRange(numberOf(slot), BLOCKS);
  }

  private void noteFreeRange(int number, int length) {
    searchFrom.replaceAll(
        (count, from) -> Math.min(from, count <= length ? number : Integer.MAX_VALUE));
  }

  /**
   * The lowest place with so many adjacent free blocks in one slot, so that the highest slots drain
   * first; {@link Extent#NO_PLACE} if there is none. Within that slot, a whole piece prefers an
   * aligned range.
   */
  long lowestFit(int count) {
    int from = searchFrom.getOrDefault(count, 0);
    for (Map.Entry<Integer, FreeBlocks> slot : free.tailMap(from).entrySet()) {
      int block = slot.getValue().lowestFit(count);
      if (block >= 0) {
        searchFrom.put(count, slot.getKey());
        return slot.getKey().longValue() * BLOCKS + block;
      }
    }
    searchFrom.put(count, Integer.MAX_VALUE);
    return Extent.NO_PLACE;
  }

  /** How many adjacent blocks are free from this place on. */
  int freeFrom(long place) {
    FreeBlocks blocks = place < 0 ? null : free.get(slotNumberOf(place));
    return blocks == null ? 0 : blocks.freeFrom(firstBlockOf(place));
  }

  /**
   * @throws IllegalArgumentException if a block would get a second owner (rule D7)
   */
  void take(long place, int count) {
    if (freeFrom(place) < count) {
      throw new IllegalArgumentException("place " + place + " of " + volume + " is not free");
    }
    FreeBlocks blocks = Objects.requireNonNull(free.get(slotNumberOf(place)));
    blocks.take(firstBlockOf(place), count);
    takenBlocks += count;
    if (blocks.lowestFit(1) < 0) {
      free.remove(slotNumberOf(place));
    }
  }

  /** Frees the blocks, and their slot if they were its last. */
  void release(long place, int count, SlotEdits edits) {
    int number = slotNumberOf(place);
    FreeBlocks blocks = free.computeIfAbsent(number, _ -> new FreeBlocks());
    blocks.release(firstBlockOf(place), count);
    takenBlocks -= count;
    noteFreeRange(number, blocks.longest());
    if (blocks.freeFrom(0) == BLOCKS) {
      free.remove(number);
      edits.drop(Objects.requireNonNull(slots.remove(number)));
    }
  }

  /** Frees all blocks but keeps the slots, so that the extents can take their blocks anew. */
  void releaseAll() {
    List.copyOf(slots.values()).forEach(this::add);
    takenBlocks = 0;
  }

  BitSet taken(ChunkAddress slot) {
    return slot.equals(slots.get(numberOf(slot)))
        ? free.getOrDefault(numberOf(slot), new FreeBlocks()).taken()
        : new BitSet();
  }

  ChunkAddress slotOf(long place) {
    return Objects.requireNonNull(slots.get(slotNumberOf(place)));
  }

  static int firstBlockOf(long place) {
    return (int) (place % BLOCKS);
  }

  /** Where the wanted blocks are, for a payload in which they follow each other. */
  List<BlockRun> locate(PieceLayer layer, long wanted, int firstPosition) {
    BlockRuns runs = new BlockRuns();
    layer.find(
        wanted,
        (place, first, count) ->
            runs.add(
                new BlockRun(
                    slotOf(place),
                    firstBlockOf(place),
                    count,
                    firstPosition + Pieces.rank(wanted, first))));
    return runs.list();
  }

  /** By number. */
  NavigableMap<Integer, ChunkAddress> all() {
    return Collections.unmodifiableNavigableMap(slots);
  }
}

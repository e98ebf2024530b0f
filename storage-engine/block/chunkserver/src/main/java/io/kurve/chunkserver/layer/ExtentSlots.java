package io.kurve.chunkserver.layer;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.VolumeId;
import java.util.BitSet;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/**
 * The slots that hold one volume's extents in a copyset, with 64 places in each.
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

  private final VolumeId volume;
  private final BitSet taken = new BitSet();
  private final NavigableMap<Integer, ChunkAddress> slots = new TreeMap<>();
  private int takenPlaces;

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

  int freePlaces() {
    return slots.size() * Pieces.PER_CHUNK - takenPlaces;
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

  void add(ChunkAddress slot) {
    slots.put(Math.toIntExact(slot.index() - FIRST_INDEX), slot);
  }

  /** Takes the lowest free place, so that the highest slots drain first. */
  int take() {
    int place = taken.nextClearBit(0);
    while (!slots.containsKey(place / Pieces.PER_CHUNK)) {
      int next = Objects.requireNonNull(slots.higherKey(place / Pieces.PER_CHUNK));
      place = taken.nextClearBit(next * Pieces.PER_CHUNK);
    }
    take(place);
    return place;
  }

  void take(int place) {
    if (place < 0 || taken.get(place) || !slots.containsKey(place / Pieces.PER_CHUNK)) {
      throw new IllegalArgumentException("place " + place + " of " + volume + " is not free");
    }
    taken.set(place);
    takenPlaces++;
  }

  /** Frees the place, and its slot if that was the slot's last extent. */
  void release(int place, SlotEdits edits) {
    taken.clear(place);
    takenPlaces--;
    int number = place / Pieces.PER_CHUNK;
    int next = taken.nextSetBit(number * Pieces.PER_CHUNK);
    if (next < 0 || next / Pieces.PER_CHUNK != number) {
      edits.drop(Objects.requireNonNull(slots.remove(number)));
    }
  }

  ChunkAddress slotOf(int place) {
    return Objects.requireNonNull(slots.get(place / Pieces.PER_CHUNK));
  }

  static int firstBlockOf(int place) {
    return place % Pieces.PER_CHUNK * Pieces.BLOCKS;
  }

  /** By number. */
  NavigableMap<Integer, ChunkAddress> all() {
    return Collections.unmodifiableNavigableMap(slots);
  }
}

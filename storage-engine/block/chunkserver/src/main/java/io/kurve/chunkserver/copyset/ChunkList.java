package io.kurve.chunkserver.copyset;

import io.kurve.chunkserver.store.SlotStore.Slot;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.VolumeId;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.RandomAccess;
import org.jspecify.annotations.Nullable;

/**
 * The chunks of a copyset and the slots that hold them here, in order of chunk id, each with its
 * last change: no later log entry has touched the slot. A disk can have a million chunks, so the
 * list is kept sorted and has no object for an entry. Its owner guards it.
 */
final class ChunkList {
  private final List<Slot> slots;

  /** The chunk id of each slot: a search reads one array instead of three objects a step. */
  private long[] ids;

  private long[] lastChanges;

  /** Kept while no chunk comes or goes. */
  private @Nullable List<Slot> copy;

  /**
   * @param lastChanges for each slot; empty if they are not known
   * @param logIndex stands for the last changes that are not known
   */
  ChunkList(List<Slot> initial, long[] lastChanges, long logIndex) {
    this.slots = new ArrayList<>(initial.size());
    this.ids = new long[initial.size()];
    this.lastChanges = new long[initial.size()];
    for (int at = 0; at < initial.size(); at++) {
      add(initial.get(at), lastChanges.length == 0 ? logIndex : lastChanges[at]);
    }
  }

  /** In a list that is in order of chunk id; negative if no slot has this address. */
  static int position(List<Slot> slots, ChunkAddress address) {
    return positionAmong(addresses(slots), address);
  }

  /** As {@link #position}. */
  static int positionAmong(List<ChunkAddress> chunks, ChunkAddress address) {
    int at = Collections.binarySearch(chunks, address, Comparator.comparing(ChunkAddress::chunk));
    return at >= 0 && chunks.get(at).equals(address) ? at : -1;
  }

  /** A view, which takes no memory. */
  static List<ChunkAddress> addresses(List<Slot> slots) {
    return new Addresses(slots);
  }

  private static final class Addresses extends AbstractList<ChunkAddress> implements RandomAccess {
    private final List<Slot> slots;

    Addresses(List<Slot> slots) {
      this.slots = slots;
    }

    @Override
    public ChunkAddress get(int index) {
      return slots.get(index).address();
    }

    @Override
    public int size() {
      return slots.size();
    }
  }

  @Nullable Slot slot(ChunkId chunk) {
    int at = find(chunk);
    return at < 0 ? null : slots.get(at);
  }

  private int find(ChunkId chunk) {
    return Arrays.binarySearch(ids, 0, slots.size(), chunk.value());
  }

  /** A chunk has one place for ever. */
  Optional<CommandReply> objection(ChunkAddress address) {
    Slot slot = slot(address.chunk());
    return slot == null || slot.address().equals(address)
        ? Optional.empty()
        : Optional.of(
            new CommandReply.Refused(
                address.chunk() + " is " + slot.address() + ", not " + address));
  }

  void add(Slot slot, long logIndex) {
    int at = -find(slot.address().chunk()) - 1;
    if (at < 0) {
      throw new IllegalStateException(slot.address().chunk() + " has two slots");
    }
    int size = slots.size();
    if (size == ids.length) {
      ids = Arrays.copyOf(ids, size + size / 4 + 16);
      lastChanges = Arrays.copyOf(lastChanges, ids.length);
    }
    move(at, at + 1, size - at);
    ids[at] = slot.address().chunk().value();
    lastChanges[at] = logIndex;
    slots.add(at, slot);
    copy = null;
  }

  /** Does nothing if there is no such chunk. */
  void changed(ChunkId chunk, long logIndex) {
    int at = find(chunk);
    if (at >= 0) {
      lastChanges[at] = logIndex;
    }
  }

  /** In the order of {@link #slots}. */
  long[] lastChanges() {
    return Arrays.copyOf(lastChanges, slots.size());
  }

  void remove(Slot slot) {
    int at = find(slot.address().chunk());
    if (at < 0 || !slots.get(at).equals(slot)) {
      throw new IllegalStateException(slot + " is not in the chunk list");
    }
    move(at + 1, at, slots.size() - at - 1);
    slots.remove(at);
    copy = null;
  }

  /** Returns the removed slots. */
  List<Slot> removeVolume(VolumeId volume) {
    List<Slot> removed = ofVolume(volume);
    int kept = 0;
    for (int at = 0; at < slots.size(); at++) {
      if (!isOf(volume, slots.get(at))) {
        move(at, kept++, 1);
      }
    }
    slots.removeIf(slot -> isOf(volume, slot));
    copy = null;
    return removed;
  }

  private void move(int from, int to, int count) {
    System.arraycopy(ids, from, ids, to, count);
    System.arraycopy(lastChanges, from, lastChanges, to, count);
  }

  List<Slot> ofVolume(VolumeId volume) {
    return slots.stream().filter(slot -> isOf(volume, slot)).toList();
  }

  private static boolean isOf(VolumeId volume, Slot slot) {
    return slot.address().volume().equals(volume);
  }

  /** The same immutable list while no chunk comes or goes. */
  List<Slot> slots() {
    if (copy == null) {
      copy = List.copyOf(slots);
    }
    return copy;
  }
}

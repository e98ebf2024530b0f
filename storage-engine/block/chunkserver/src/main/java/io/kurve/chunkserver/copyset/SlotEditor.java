package io.kurve.chunkserver.copyset;

import static io.kurve.chunkserver.copyset.Locks.lock;

import io.kurve.chunkserver.layer.Layers;
import io.kurve.chunkserver.layer.SlotEdit;
import io.kurve.chunkserver.store.SlotStore;
import io.kurve.chunkserver.store.SlotStore.NoFreeSlot;
import io.kurve.chunkserver.store.SlotStore.Slot;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.VolumeId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.Nullable;

/**
 * The slots of one replica: allocates them, changes their blocks, and returns them to the store.
 *
 * <p>A slot that a discard or a purge drops stays as it is until a durable checkpoint no longer
 * names it. Only then does the store get it back, so that a replay from the checkpoint before finds
 * it.
 *
 * <p>Changes come one at a time; questions may come from any thread.
 */
final class SlotEditor {
  private final SlotStore store;
  private final ChunkGuards indexGuards;
  private final ChunkGuards guards;

  /** Shared with the layers, which must agree with the chunk list. Guards the fields below. */
  private final Lock controlLock;

  private ChunkList chunks = new ChunkList(List.of(), ControlImages.NO_LAST_CHANGES, 0);
  private final Set<Slot> dropped = new LinkedHashSet<>();

  /** Allocated since the last capture: no checkpoint names them, so they need not wait for one. */
  private final Set<Slot> uncaptured = new HashSet<>();

  SlotEditor(SlotStore store, ChunkGuards indexGuards, ChunkGuards guards, Lock controlLock) {
    this.store = store;
    this.indexGuards = indexGuards;
    this.guards = guards;
    this.controlLock = controlLock;
  }

  /** Gets one slot from the store. May take a checkpoint to make space. */
  @FunctionalInterface
  interface Allocator {
    Slot allocate(ChunkAddress address) throws NoFreeSlot, IOException, InterruptedException;
  }

  /** All or none. The slots are listed only by {@link #edit}, because of that checkpoint. */
  List<Slot> allocate(List<ChunkAddress> addresses, Allocator allocator)
      throws NoFreeSlot, IOException, InterruptedException {
    List<Slot> fresh = new ArrayList<>();
    try {
      for (ChunkAddress address : addresses) {
        fresh.add(allocator.allocate(address));
      }
      return fresh;
    } catch (NoFreeSlot | IOException e) {
      fresh.forEach(store::free);
      throw e;
    }
  }

  /**
   * Applies a log entry to the layers and the blocks. Every slot that it allocates or edits counts
   * as changed, for an install skips the others (rule 12).
   *
   * @param fresh the slots that the entry needs and that did not exist
   */
  void edit(BlockEdit edit, List<Slot> fresh, Layers layers, long logIndex) {
    lock(
        indexGuards.changingIndex(edit.address().index()),
        () -> {
          List<SlotEdit> edits =
              lock(
                  controlLock,
                  () -> {
                    fresh.forEach(slot -> chunks.add(slot, logIndex));
                    uncaptured.addAll(fresh);
                    List<SlotEdit> planned = edit.applyTo(layers, logIndex);
                    planned.forEach(next -> chunks.changed(next.slot().chunk(), logIndex));
                    return planned;
                  });
          for (SlotEdit next : edits) {
            lock(guards.changing(next.slot().chunk()), () -> perform(next, edit));
          }
        });
  }

  /** Under the slot's guard. In format 1, a chunk that is erased or dropped may not exist. */
  private void perform(SlotEdit edit, BlockEdit source) {
    Slot slot = slot(edit.slot().chunk());
    switch (edit) {
      case SlotEdit.Put put -> source.put(store, Objects.requireNonNull(slot), put);
      case SlotEdit.Erase erase -> {
        if (slot != null) {
          store.erase(slot, erase.firstBlock(), erase.count());
        }
      }
      case SlotEdit.Drop _ -> {
        if (slot != null && lock(controlLock, () -> drop(slot))) {
          store.free(slot);
        }
      }
    }
  }

  /**
   * Returns whether the slot can be freed at once. If every slot waited for a checkpoint, writing
   * and discarding one block in turn would use up the disk's free slots.
   */
  private boolean drop(Slot slot) {
    chunks.remove(slot);
    boolean taken = uncaptured.remove(slot);
    if (!taken) {
      dropped.add(slot);
    }
    return taken;
  }

  /** No reader uses one of the volume's slots when this returns. */
  void dropVolume(VolumeId volume) {
    lock(controlLock, () -> dropped.addAll(chunks.removeVolume(volume)));
    guards.awaitAll();
  }

  /**
   * The slots for a control state that is about to be persisted.
   *
   * @param dropped to be passed to {@link #release} when that state is durable
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Captured(List<Slot> slots, long[] lastChanges, List<Slot> dropped) {}

  Captured capture() {
    return lock(
        controlLock,
        () -> {
          uncaptured.clear();
          return new Captured(chunks.slots(), chunks.lastChanges(), List.copyOf(dropped));
        });
  }

  /** Frees the dropped slots that a durable control state no longer names, each only once. */
  void release(Captured durable) {
    lock(controlLock, () -> durable.dropped().stream().filter(dropped::remove).toList())
        .forEach(store::free);
  }

  /**
   * Takes over the slots of a checkpoint.
   *
   * @param lastChanges empty if the checkpoint has none: any slot may then have changed at its
   *     index
   */
  void restore(List<Slot> slots, long[] lastChanges, long checkpointIndex) {
    ChunkList restored = new ChunkList(slots, lastChanges, checkpointIndex);
    lock(controlLock, () -> chunks = restored);
  }

  /** An install allocates and frees slots itself. */
  void listForInstall(List<Slot> slots) {
    if (!slots.equals(inUse())) {
      restore(slots, ControlImages.NO_LAST_CHANGES, Long.MAX_VALUE);
    }
  }

  boolean hasDropped() {
    return lock(controlLock, () -> !dropped.isEmpty());
  }

  /** Null when there is no such chunk. The answer holds while the caller has the chunk's guard. */
  @Nullable Slot slot(ChunkId chunk) {
    return lock(controlLock, () -> chunks.slot(chunk));
  }

  Optional<CommandReply> objection(ChunkAddress address) {
    return lock(controlLock, () -> chunks.objection(address));
  }

  List<Slot> ofVolume(VolumeId volume) {
    return lock(controlLock, () -> chunks.ofVolume(volume));
  }

  /** In order of chunk id. */
  List<Slot> inUse() {
    return lock(controlLock, () -> chunks.slots());
  }

  Set<Slot> inUseOrDropped() {
    return lock(
        controlLock,
        () -> {
          Set<Slot> all = new LinkedHashSet<>(chunks.slots());
          all.addAll(dropped);
          return all;
        });
  }
}

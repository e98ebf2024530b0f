package io.kurve.chunkserver.store;

import io.kurve.core.id.CopysetKey;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;

/**
 * Builds control states from the entries of an image and its deltas. Entries are dropped on the
 * way, so that the heap does not hold a large image twice. Every method throws {@link
 * IllegalArgumentException} if the entries contradict each other.
 */
final class ControlLoader {
  private final NavigableMap<CopysetKey, byte[]> states = new TreeMap<>();
  private final Map<CopysetKey, NavigableMap<Long, StoredLayers>> layers = new TreeMap<>();

  void addImage(Queue<byte[]> entries) {
    while (!entries.isEmpty()) {
      byte[] entry = entries.remove();
      CopysetKey copyset = ControlImage.copysetOf(entry);
      if (states.put(copyset, entry) != null) {
        throw new IllegalArgumentException("a copyset has two control states");
      }
      addLayers(copyset, entries);
    }
  }

  void addDelta(Queue<byte[]> entries) {
    while (!entries.isEmpty()) {
      addLayers(ControlDelta.apply(entries.remove(), states), entries);
    }
    layers.keySet().retainAll(states.keySet());
  }

  private void addLayers(CopysetKey copyset, Queue<byte[]> entries) {
    while (!entries.isEmpty() && StoredLayers.isEntry(entries.element())) {
      StoredLayers.apply(entries.remove(), layersOf(copyset));
    }
  }

  private NavigableMap<Long, StoredLayers> layersOf(CopysetKey copyset) {
    return layers.computeIfAbsent(copyset, _ -> new TreeMap<>());
  }

  NavigableMap<CopysetKey, SlotStore.CopysetControl> finish() {
    NavigableMap<CopysetKey, SlotStore.CopysetControl> controls = new TreeMap<>();
    while (!states.isEmpty()) {
      CopysetKey copyset = states.firstKey();
      byte[] entry = Objects.requireNonNull(states.remove(copyset));
      controls.put(copyset, ControlImage.decode(entry, List.copyOf(layersOf(copyset).values())));
    }
    return controls;
  }
}

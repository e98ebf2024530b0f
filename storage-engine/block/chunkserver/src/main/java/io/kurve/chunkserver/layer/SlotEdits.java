package io.kurve.chunkserver.layer;

import io.kurve.core.data.ChunkAddress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Collects the edits of one command, and merges neighbours into one disk write. */
final class SlotEdits {
  private final List<SlotEdit> edits = new ArrayList<>(2);

  /**
   * @param offset the block of the slot that bit 0 of the mask stands for
   * @param from the block of the payload that the mask's lowest set bit stands for; the mask's
   *     blocks follow each other in the payload
   */
  void put(ChunkAddress slot, int offset, long mask, int from) {
    Pieces.runs(
        mask,
        (first, count) ->
            put(new SlotEdit.Put(slot, offset + first, count, from + Pieces.rank(mask, first))));
  }

  void put(List<BlockRun> runs) {
    for (BlockRun run : runs) {
      put(new SlotEdit.Put(run.slot(), run.firstBlock(), run.count(), run.position()));
    }
  }

  void put(SlotEdit.Put put) {
    if (last() instanceof SlotEdit.Put(ChunkAddress slot, int first, int count, int from)
        && slot.equals(put.slot())
        && first + count == put.firstBlock()
        && from + count == put.from()) {
      edits.set(edits.size() - 1, new SlotEdit.Put(slot, first, count + put.count(), from));
    } else {
      edits.add(put);
    }
  }

  void erase(ChunkAddress slot, int offset, long mask) {
    Pieces.runs(mask, (first, count) -> erase(new SlotEdit.Erase(slot, offset + first, count)));
  }

  private void erase(SlotEdit.Erase erase) {
    if (last() instanceof SlotEdit.Erase(ChunkAddress slot, int first, int count)
        && slot.equals(erase.slot())
        && first + count == erase.firstBlock()) {
      edits.set(edits.size() - 1, new SlotEdit.Erase(slot, first, count + erase.count()));
    } else {
      edits.add(erase);
    }
  }

  void drop(ChunkAddress slot) {
    edits.removeIf(edit -> edit.slot().equals(slot));
    edits.add(new SlotEdit.Drop(slot));
  }

  private @Nullable SlotEdit last() {
    return edits.isEmpty() ? null : edits.getLast();
  }

  List<SlotEdit> list() {
    return edits;
  }
}

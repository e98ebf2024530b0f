package io.kurve.chunkserver.layer;

import io.kurve.core.data.ChunkAddress;

/** A change to a slot. Block numbers count from the start of the slot. */
public sealed interface SlotEdit {
  ChunkAddress slot();

  /** Writes blocks of the command's payload, starting with the payload's block {@code from}. */
  record Put(ChunkAddress slot, int firstBlock, int count, int from) implements SlotEdit {}

  /** The blocks read as zeros afterwards. */
  record Erase(ChunkAddress slot, int firstBlock, int count) implements SlotEdit {}

  /** The slot returns to the store. */
  record Drop(ChunkAddress slot) implements SlotEdit {}
}

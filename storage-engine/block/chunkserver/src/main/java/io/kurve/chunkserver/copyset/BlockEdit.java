package io.kurve.chunkserver.copyset;

import io.kurve.chunkserver.layer.Demand;
import io.kurve.chunkserver.layer.Layers;
import io.kurve.chunkserver.layer.Repacks;
import io.kurve.chunkserver.layer.SlotEdit;
import io.kurve.chunkserver.store.SlotStore;
import io.kurve.core.checksum.BlockChecksum;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.unit.Geometry;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/** What a command that changes blocks asks of the layers, with the command's payload. */
sealed interface BlockEdit {
  static BlockEdit of(Command.BlockChange change) {
    return new OfClient(change);
  }

  static BlockEdit of(Command.Copy copy) {
    return new OfLeader(copy);
  }

  ChunkAddress address();

  Demand demand(Layers layers);

  List<SlotEdit> applyTo(Layers layers, long logIndex);

  ByteBuffer blocks();

  int[] checksums();

  /** The first block of the payload that does not match its checksum; -1 if all do. */
  default int firstDamaged() {
    return Arrays.mismatch(BlockChecksum.ofBlocks(blocks()), checksums());
  }

  default void put(SlotStore store, SlotStore.Slot slot, SlotEdit.Put put) {
    ByteBuffer all = blocks();
    store.write(
        slot,
        put.firstBlock(),
        all.slice(
            all.position() + put.from() * Geometry.BLOCK_BYTES, put.count() * Geometry.BLOCK_BYTES),
        Arrays.copyOfRange(checksums(), put.from(), put.from() + put.count()));
  }

  record OfClient(Command.BlockChange change) implements BlockEdit {
    @Override
    public ChunkAddress address() {
      return change.address();
    }

    @Override
    public Demand demand(Layers layers) {
      return change instanceof Command.Write
          ? layers.demandOfWrite(address(), change.firstBlock(), change.blockCount())
          : layers.demandOfClear(address(), change.firstBlock(), change.blockCount());
    }

    @Override
    public List<SlotEdit> applyTo(Layers layers, long logIndex) {
      int first = change.firstBlock();
      int count = change.blockCount();
      return switch (change) {
        case Command.Write _ -> layers.write(address(), first, count, logIndex);
        case Command.WriteZeroes _ -> layers.clear(address(), first, count, false, logIndex);
        case Command.Discard _ -> layers.clear(address(), first, count, true, logIndex);
      };
    }

    @Override
    public ByteBuffer blocks() {
      return change instanceof Command.Write write ? write.blocks() : ByteBuffer.allocate(0);
    }

    @Override
    public int[] checksums() {
      return change instanceof Command.Write write ? write.checksums() : new int[0];
    }
  }

  record OfLeader(Command.Copy copy) implements BlockEdit {
    @Override
    public ChunkAddress address() {
      return copy.address();
    }

    @Override
    public Demand demand(Layers layers) {
      return switch (copy) {
        case Command.Fold _ -> Demand.of(List.of());
        case Command.Repack repack -> Repacks.demand(layers, repack.target(), repack.mayAddSlot());
        case Command.Fill _ -> layers.demandOfFill(address(), copy.piece());
      };
    }

    @Override
    public List<SlotEdit> applyTo(Layers layers, long logIndex) {
      return switch (copy) {
        case Command.Fold fold -> layers.fold(fold.target(), logIndex);
        case Command.Repack repack -> Repacks.apply(layers, repack.target(), repack.mayAddSlot());
        case Command.Fill fill -> layers.fill(address(), fill.piece(), fill.mask(), logIndex);
      };
    }

    @Override
    public ByteBuffer blocks() {
      return copy.blocks();
    }

    @Override
    public int[] checksums() {
      return copy.checksums();
    }
  }
}

package io.kurve.chunkserver.store;

import io.kurve.chunkserver.store.SlotStore.CopysetControl;
import io.kurve.chunkserver.store.SlotStore.Slot;
import io.kurve.chunkserver.store.StoreInspection.Checkpoint;
import io.kurve.chunkserver.store.StoreInspection.CopysetSummary;
import io.kurve.chunkserver.store.StoreInspection.Identification;
import io.kurve.chunkserver.store.StoreInspection.SuperblockSummary;
import io.kurve.chunkserver.store.Superblock.Copy;
import io.kurve.core.disk.Disk;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metastore.Bytes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Looks into a store that nobody has open; writes nothing. */
public final class StoreInspector {
  private StoreInspector() {}

  /**
   * @throws KurveException {@link ErrorCode#BAD_STORE} when it is so damaged that it can't be used
   */
  public static StoreInspection inspect(Disk disk) {
    Superblock superblock = Superblocks.load(disk).current();
    StoreLayout layout = superblock.layout();
    ControlAreas areas = new ControlAreas(disk, layout, superblock.identity().store());
    ControlAreas.Stored chosen = areas.choose(superblock.controlSequence());
    ControlImage image = chosen.image();
    Checkpoint checkpoint =
        new Checkpoint(
            image.sequence(),
            chosen.area(),
            image.storeGeneration(),
            image.payloadBytes(),
            areas.capacityBytes(),
            image.copysets().values().stream().map(StoreInspector::summary).toList());
    List<Slot> slots =
        image.copysets().values().stream()
            .flatMap(control -> control.slots().stream())
            .sorted(Comparator.comparingInt(Slot::number))
            .toList();
    return new StoreInspection(
        disk.name(),
        new Identification(
            superblock.format(),
            superblock.identity(),
            superblock.memory(),
            superblock.generation()),
        layout,
        superblock.closedCleanly(),
        Superblocks.read(disk).stream().map(StoreInspector::summary).toList(),
        checkpoint,
        slots,
        StoredCopy.in(image));
  }

  /**
   * The pieces of the store's copy of the metadata.
   *
   * @throws IOException also if the copy is damaged
   */
  public static List<Bytes> readMetadataCopy(Disk disk, StoreLayout layout, StoredCopy copy)
      throws IOException {
    List<Bytes> pieces = new ArrayList<>();
    for (int index = 0; index < copy.header().pieces(); index++) {
      ByteBuffer piece = ByteBuffer.allocate(copy.header().bytesOfPiece(index));
      disk.read(
          layout.blockOffset(copy.slotOf(index).number(), StoredCopy.firstBlockOf(index)), piece);
      pieces.add(Bytes.copyOf(piece.flip()));
    }
    if (!copy.header().describes(pieces)) {
      throw new IOException("the copy does not match its checksum");
    }
    return pieces;
  }

  private static SuperblockSummary summary(Copy copy) {
    return switch (copy) {
      case Copy.Valid(long offset, Superblock block) ->
          new SuperblockSummary(
              offset,
              block.sequence(),
              "valid, generation %d, checkpoint %d"
                  .formatted(block.generation(), block.controlSequence()));
      case Copy.Newer(long offset, int version) ->
          new SuperblockSummary(offset, -1, "of the newer format version " + version);
      case Copy.Bad(long offset, _, String why) ->
          new SuperblockSummary(offset, -1, "damaged: " + why);
    };
  }

  private static CopysetSummary summary(CopysetControl control) {
    return new CopysetSummary(
        control.copyset(),
        control.at(),
        control.membership(),
        control.installing(),
        control.slots().size(),
        Math.toIntExact(control.state().size() + control.layerBytes()));
  }
}

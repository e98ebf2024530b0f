package io.kurve.chunkserver.store;

import io.kurve.chunkserver.store.SlotStore.CopysetControl;
import io.kurve.chunkserver.store.SlotStore.Slot;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.CopysetGeneration;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.VolumeId;
import io.kurve.core.log.LogPosition;
import io.kurve.core.log.Membership;
import io.kurve.core.metadata.DiskCopies;
import io.kurve.core.metadata.DiskCopies.CopyHeader;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.unit.Geometry;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * The entry of a checkpoint that owns the slots with the disk's copy of the metadata. The entry has
 * the form of a copyset's, under an id that no copyset gets.
 *
 * <pre>
 *   state:  0  u32 version    4  revision    12  u32 bytes    16  u32 CRC32 of the copy
 * </pre>
 *
 * @param slots in the order of the content
 */
public record StoredCopy(CopyHeader header, List<Slot> slots) {
  /** Sorts after every copyset. */
  static final CopysetKey OWNER =
      new CopysetKey(new CopysetId(Long.MAX_VALUE), CopysetGeneration.FIRST);

  private static final int VERSION = 1;
  private static final int STATE_BYTES = 20;
  private static final int PIECES_PER_SLOT = Geometry.CHUNK_BYTES / DiskCopies.PIECE_BYTES;

  /** The store's format keeps this software from meeting a later version. */
  static Optional<StoredCopy> in(ControlImage image) {
    return Optional.ofNullable(image.controls().get(OWNER))
        .map(control -> {
          ByteBuffer state = control.state().view().position(Integer.BYTES);
          return new StoredCopy(
              new CopyHeader(state.getLong(), state.getInt(), state.getInt()), control.slots());
        });
  }

  CopysetControl control() {
    ByteBuffer state =
        ByteBuffer.allocate(STATE_BYTES)
            .putInt(VERSION)
            .putLong(header.revision())
            .putInt(header.bytes())
            .putInt(header.checksum());
    return new CopysetControl(
        OWNER,
        new LogPosition(0, 0),
        Membership.ofVoters(List.of()),
        false,
        slots,
        Bytes.copyOf(state.flip()));
  }

  static ChunkAddress addressOfSlot(int index) {
    return new ChunkAddress(new VolumeId(Long.MAX_VALUE), index, new ChunkId(Long.MAX_VALUE));
  }

  Slot slotOf(int piece) {
    return slots.get(piece / PIECES_PER_SLOT);
  }

  static int firstBlockOf(int piece) {
    return piece % PIECES_PER_SLOT * (DiskCopies.PIECE_BYTES / Geometry.BLOCK_BYTES);
  }
}

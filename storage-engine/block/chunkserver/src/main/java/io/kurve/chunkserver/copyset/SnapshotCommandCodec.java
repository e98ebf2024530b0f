package io.kurve.chunkserver.copyset;

import io.kurve.chunkserver.layer.FoldTarget;
import io.kurve.chunkserver.layer.LayerCodec;
import io.kurve.chunkserver.layer.Pieces;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.MdsTerm;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.SnapshotStep;
import io.kurve.core.unit.Geometry;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The bodies of the commands for snapshots; {@link CommandCodec} frames them. Numbers are
 * big-endian and 8 bytes wide, unless another width is given.
 *
 * <pre>
 *   ChangeSnapshots  MDS term, sent at revision, lineage, u8 step, then
 *                      1 Cut, 2 Release, 3 Drop: epoch    4 Flatten: chunk index, chunk    5 DropOrigin
 *   EndHold          volume, epoch
 *   Fill             volume, chunk index, chunk, u8 piece, mask, u32 CRC32C of each block in the mask
 *   Fold             as Fill, then birth, u32 version
 *   Repack           as Fold, then u8 may add a slot
 * </pre>
 */
final class SnapshotCommandCodec {
  private static final int END_HOLD_BYTES = 2 * Long.BYTES;
  private static final byte CUT = 1;
  private static final byte RELEASE = 2;
  private static final byte DROP = 3;
  private static final byte FLATTEN = 4;
  private static final byte DROP_ORIGIN = 5;

  private SnapshotCommandCodec() {}

  static ByteBuffer body(Command.ChangeSnapshots command) {
    ByteBuffer out = ByteBuffer.allocate(LayerCodec.bytes(command.lineage()) + 4 * Long.BYTES + 1);
    out.putLong(command.term().value()).putLong(command.sentAtRevision());
    LayerCodec.write(out, command.lineage());
    switch (command.step()) {
      case SnapshotStep.Cut(long snapshot) -> out.put(CUT).putLong(snapshot);
      case SnapshotStep.Release(long snapshot) -> out.put(RELEASE).putLong(snapshot);
      case SnapshotStep.Drop(long snapshot) -> out.put(DROP).putLong(snapshot);
      case SnapshotStep.Flatten(ChunkAddress chunk) ->
          out.put(FLATTEN).putLong(chunk.index()).putLong(chunk.chunk().value());
      case SnapshotStep.DropOrigin _ -> out.put(DROP_ORIGIN);
    }
    return out.flip();
  }

  static Command.ChangeSnapshots changeSnapshots(ByteBuffer in) {
    MdsTerm term = new MdsTerm(in.getLong());
    long sentAtRevision = in.getLong();
    Lineage lineage = LayerCodec.readLineage(in);
    SnapshotStep step =
        switch (in.get()) {
          case CUT -> new SnapshotStep.Cut(in.getLong());
          case RELEASE -> new SnapshotStep.Release(in.getLong());
          case DROP -> new SnapshotStep.Drop(in.getLong());
          case FLATTEN ->
              new SnapshotStep.Flatten(
                  new ChunkAddress(lineage.volume(), in.getLong(), new ChunkId(in.getLong())));
          case DROP_ORIGIN -> new SnapshotStep.DropOrigin();
          default -> throw new IllegalArgumentException("the snapshot step is unknown");
        };
    return new Command.ChangeSnapshots(term, sentAtRevision, lineage, step);
  }

  static ByteBuffer body(Command.EndHold command) {
    return ByteBuffer.allocate(END_HOLD_BYTES)
        .putLong(command.volume().value())
        .putLong(command.snapshot())
        .flip();
  }

  static Command.EndHold endHold(ByteBuffer in) {
    return new Command.EndHold(new VolumeId(in.getLong()), in.getLong());
  }

  static ByteBuffer body(Command.Fill fill) {
    return copy(fill, fill.mask(), 0).flip();
  }

  static ByteBuffer body(Command.Fold fold) {
    return withTarget(fold, fold.target(), 0).flip();
  }

  static ByteBuffer body(Command.Repack repack) {
    return withTarget(repack, repack.target(), 1).put((byte) (repack.mayAddSlot() ? 1 : 0)).flip();
  }

  private static ByteBuffer withTarget(Command.Copy copy, FoldTarget target, int moreBytes) {
    return copy(copy, target.copied(), Long.BYTES + Integer.BYTES + moreBytes)
        .putLong(target.birth())
        .putInt(target.version());
  }

  private static ByteBuffer copy(Command.Copy copy, long mask, int moreBytes) {
    ByteBuffer out =
        ByteBuffer.allocate(
                4 * Long.BYTES + 1 + copy.checksums().length * Integer.BYTES + moreBytes)
            .putLong(copy.address().volume().value())
            .putLong(copy.address().index())
            .putLong(copy.address().chunk().value())
            .put((byte) copy.piece())
            .putLong(mask);
    for (int checksum : copy.checksums()) {
      out.putInt(checksum);
    }
    return out;
  }

  static Command.Fill fill(ByteBuffer in, ByteBuffer payload) {
    ChunkAddress address =
        new ChunkAddress(new VolumeId(in.getLong()), in.getLong(), new ChunkId(in.getLong()));
    int piece = Byte.toUnsignedInt(in.get());
    long mask = in.getLong();
    int[] checksums = new int[Long.bitCount(mask)];
    if (piece >= Pieces.PER_CHUNK
        || payload.remaining() != checksums.length * Geometry.BLOCK_BYTES) {
      throw new IllegalArgumentException(
          payload.remaining() + " bytes are not " + checksums.length + " blocks of piece " + piece);
    }
    Arrays.setAll(checksums, _ -> in.getInt());
    return new Command.Fill(address, piece, mask, payload.slice(), checksums);
  }

  static Command.Fold fold(ByteBuffer in, ByteBuffer payload) {
    Command.Fill copy = fill(in, payload);
    return new Command.Fold(
        new FoldTarget(copy.address(), copy.piece(), in.getLong(), in.getInt(), copy.mask()),
        copy.blocks(),
        copy.checksums());
  }

  static Command.Repack repack(ByteBuffer in, ByteBuffer payload) {
    Command.Fold copy = fold(in, payload);
    return new Command.Repack(copy.target(), in.get() != 0, copy.blocks(), copy.checksums());
  }
}

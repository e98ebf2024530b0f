package io.kurve.chunkserver.copyset;

import io.kurve.chunkserver.store.SlotStore.CopysetControl;
import io.kurve.chunkserver.store.SlotStore.Slot;
import io.kurve.core.checksum.BlockChecksum;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metastore.Bytes;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * The slots of a replica that is being installed, each with the log index at which it is complete.
 *
 * <p>A slot is <em>complete at n</em> if it holds what entry n left there, except for blocks that a
 * later committed entry changes or drops. Such a slot needs nothing from a checkpoint in which its
 * chunk last changed at n or before.
 *
 * <p>In format 2, this is the state of the install's mark. Numbers are big-endian.
 *
 * <pre>
 *  0 magic "KINS"  4 version u8  5 zero u8 x 3
 *  8 for each slot of the mark: the log index i64, 0 if there is none
 *    CRC32C of all before it
 * </pre>
 */
final class InstallProgress {
  /** Below the index of every entry. */
  static final long INCOMPLETE = 0;

  private static final int MAGIC = 0x4b494e53;
  private static final int VERSION = 1;
  private static final int HEADER_BYTES = 8;

  private final List<Slot> slots;
  private final long[] completeAt;

  /**
   * @param slots in order of chunk id
   */
  InstallProgress(List<Slot> slots, ToLongFunction<Slot> completeAt) {
    this.slots = slots;
    this.completeAt = slots.stream().mapToLong(completeAt).toArray();
  }

  List<Slot> slots() {
    return slots;
  }

  /** {@link #INCOMPLETE} for a slot that is not listed, even if its chunk is. */
  long completeAt(Slot slot) {
    int at = ChunkList.position(slots, slot.address());
    return at >= 0 && slots.get(at).equals(slot) ? completeAt[at] : INCOMPLETE;
  }

  /**
   * @param position in {@link #slots}
   */
  long completeAt(int position) {
    return completeAt[position];
  }

  void completed(int position, long logIndex) {
    completeAt[position] = logIndex;
  }

  Bytes encode() {
    ByteBuffer out = ByteBuffer.allocate(bytes(slots)).putInt(MAGIC).putInt(VERSION << 24);
    for (long index : completeAt) {
      out.putLong(index);
    }
    return Bytes.copyOf(out.putInt(BlockChecksum.of(out.duplicate().flip())).array());
  }

  /**
   * A mark of format 1 has another state, and then no slot is complete.
   *
   * @throws KurveException BAD_STORE if the state is damaged or of a newer version
   */
  static InstallProgress decode(CopysetControl mark) {
    InstallProgress progress = new InstallProgress(mark.slots(), _ -> INCOMPLETE);
    ByteBuffer in = mark.state().view();
    if (in.remaining() < HEADER_BYTES || in.getInt(0) != MAGIC) {
      return progress;
    }
    if (in.get(4) != VERSION) {
      throw bad(
          mark,
          "has version " + in.get(4) + ", not " + VERSION,
          "run the newer version of Kurve that wrote it");
    }
    int body = in.remaining() - Integer.BYTES;
    if (in.remaining() != bytes(mark.slots())
        || in.getInt(body) != BlockChecksum.of(in.slice(0, body))) {
      throw bad(mark, "does not match its checksum or its slots", KurveException.GO_ON_WITHOUT_IT);
    }
    in.position(HEADER_BYTES).asLongBuffer().get(progress.completeAt);
    return progress;
  }

  private static int bytes(List<Slot> slots) {
    return HEADER_BYTES + slots.size() * Long.BYTES + Integer.BYTES;
  }

  private static KurveException bad(CopysetControl mark, String why, String remedy) {
    return new KurveException(
        ErrorCode.BAD_STORE, mark.copyset() + ": the progress of its install " + why, remedy);
  }
}

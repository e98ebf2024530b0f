package io.kurve.chunkserver.copyset;

import io.kurve.chunkserver.copyset.ControlCodec.ChunkListSeal;
import io.kurve.chunkserver.layer.LayerCodec;
import io.kurve.chunkserver.store.SlotStore.CopysetControl;
import io.kurve.chunkserver.store.SlotStore.Slot;
import io.kurve.chunkserver.store.StoredLayers;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.log.LogPosition;
import io.kurve.core.log.Membership;
import io.kurve.core.log.ReplicatedStateMachine.Checkpoint;
import io.kurve.core.log.ReplicatedStateMachine.CheckpointImage;
import io.kurve.core.metastore.Bytes;
import java.io.IOException;
import java.util.List;

/** Control state between memory and checkpoint. Its owner guards an instance. */
final class ControlImages {
  static final long[] NO_LAST_CHANGES = {};

  private List<Slot> sealed = List.of();
  private ChunkListSeal seal = ChunkListSeal.of(List.of());

  /** The control state of a replica that has never applied an entry. */
  static CopysetControl none(CopysetKey copyset) {
    return new ControlImages()
        .of(
            copyset,
            LogPosition.BEFORE_ALL,
            Membership.ofVoters(List.of()),
            List.of(),
            NO_LAST_CHANGES,
            new ControlState());
  }

  /**
   * @param slots in order of chunk id
   * @param lastChanges of the slots, or none
   */
  CopysetControl of(
      CopysetKey copyset,
      LogPosition at,
      Membership membership,
      List<Slot> slots,
      long[] lastChanges,
      ControlState control) {
    if (!slots.equals(sealed)) {
      seal = ChunkListSeal.of(ChunkList.addresses(slots));
      sealed = slots;
    }
    return new CopysetControl(
        copyset,
        at,
        membership,
        false,
        slots,
        ControlCodec.encode(control, seal, lastChanges),
        LayerCodec.stored(control.layers()));
  }

  static Checkpoint checkpoint(CopysetControl image) {
    return new Checkpoint(image.at(), image.membership());
  }

  static ControlCodec.Decoded checked(CopysetControl image) {
    return checked(
        image.copyset(),
        image.at(),
        image.state(),
        image.layers(),
        ChunkList.addresses(image.slots()));
  }

  /**
   * @throws KurveException BAD_STORE when the list of chunks is not the one that the state sealed
   */
  static ControlCodec.Decoded checked(
      CopysetKey copyset,
      LogPosition at,
      Bytes state,
      List<StoredLayers> layers,
      List<ChunkAddress> chunks) {
    ControlCodec.Decoded decoded =
        ControlCodec.decode(
            state,
            layers,
            address -> {
              int position = ChunkList.positionAmong(chunks, address);
              return position < 0 ? address : chunks.get(position);
            });
    ChunkListSeal found = ChunkListSeal.of(chunks);
    if (!found.equals(decoded.chunks())) {
      throw new KurveException(
          ErrorCode.BAD_STORE,
          "%s: the checkpoint at %d lists %d chunks that do not match its seal, which records %d chunks"
              .formatted(copyset, at.index(), found.count(), decoded.chunks().count()),
          KurveException.GO_ON_WITHOUT_IT);
    }
    return decoded;
  }

  /** An image that refuses to be persisted, because an installing replica has no exact state. */
  static CheckpointImage refused(CopysetControl last) {
    return persistedBy(
        last,
        () -> {
          throw new IOException(last.copyset() + " is being installed and can't take a checkpoint");
        });
  }

  static CheckpointImage persistedBy(CopysetControl image, Persist persist) {
    return new CheckpointImage() {
      @Override
      public Checkpoint checkpoint() {
        return ControlImages.checkpoint(image);
      }

      @Override
      public void persist() throws IOException {
        persist.run();
      }
    };
  }

  @FunctionalInterface
  interface Persist {
    void run() throws IOException;
  }
}

package io.kurve.chunkserver.layer;

import io.kurve.chunkserver.store.StoredLayers;
import io.kurve.core.data.ChunkAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One chunk: its own slot, the base, and the layers above the base. */
final class ChunkLayers {
  final ChunkAddress address;

  /** As of a layer. A base above an origin has birth 0, so that flattening serves all snapshots. */
  final long birth;

  final BaseMasks base;

  /** Oldest first. Only {@link VolumeLayers} replaces them, because it counts their bytes. */
  StoredLayers stored;

  /** Null once the layers or the base have changed, or a snapshot was deleted. */
  @Nullable SnapshotCharges charges;

  ChunkLayers(ChunkAddress address, long birth, BaseMasks base) {
    this.address = address;
    this.birth = birth;
    this.base = base;
    this.stored = StoredLayers.none(address.chunk().value());
  }

  /** Later changes do not affect the copy. Until then, both share their charges. */
  ChunkLayers copy() {
    if (charges == null) {
      charges = new SnapshotCharges();
    }
    ChunkLayers copy = new ChunkLayers(address, birth, base.copy());
    copy.stored = stored;
    copy.charges = charges;
    return copy;
  }

  int layers() {
    return stored.count();
  }

  Layer layer(int position) {
    return new Layer(stored.get(position));
  }

  /** The position of the newest layer that this epoch sees; -1 if there is none. */
  int seenBy(long epoch) {
    int position = layers() - 1;
    while (position >= 0 && layer(position).birth() > epoch) {
      position--;
    }
    return position;
  }

  /** The piece in the newest layer that has it and that this epoch sees. */
  @Nullable PieceLayer top(int piece, long epoch) {
    for (int position = seenBy(epoch); position >= 0; position--) {
      PieceLayer found = layer(position).get(piece);
      if (found != null) {
        return found;
      }
    }
    return null;
  }

  /** The target's piece, if it is still in its layer and unchanged (rule 44). */
  @Nullable PieceLayer unchanged(FoldTarget target) {
    PieceLayer found = top(target.piece(), target.birth());
    return found != null && found.birth() == target.birth() && found.version() == target.version()
        ? found
        : null;
  }

  /** From the oldest layer up. */
  List<PieceLayer> pieces() {
    List<PieceLayer> pieces = new ArrayList<>();
    for (int position = 0; position < layers(); position++) {
      pieces.addAll(layer(position).pieces());
    }
    return pieces;
  }

  /** By piece, and in each piece from the top down. */
  List<PieceLayer> piecesInOrderOfFormat2() {
    List<PieceLayer> pieces = pieces();
    Collections.reverse(pieces);
    pieces.sort(Comparator.comparingInt(PieceLayer::piece));
    return pieces;
  }

  boolean isEmpty() {
    return layers() == 0 && base.usedPieces() == 0;
  }
}

package io.kurve.chunkserver.layer;

import io.kurve.chunkserver.store.StoredLayers;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Lineage;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * One volume in one copyset: its epochs, and its chunks with their extents.
 *
 * <pre>
 *                 piece 0    piece 1    piece 2
 *   epoch 3      [##..#...]            [00000000]    the volume sees everything
 *   ── snapshot 2 ─────────────────────────────
 *   epoch 2      [..##....] [.....#..]               snapshot 2 sees from here down
 *   ── snapshot 1 ─────────────────────────────
 *   base         [########] [########] [########]
 *   origin        ...                                for the blocks that no layer answers for
 * </pre>
 */
final class VolumeLayers {
  /** The state of the hold of the snapshot that ended the previous epoch. */
  enum Hold {
    NONE,
    HELD,
    RELEASED
  }

  final VolumeId id;
  final NavigableSet<Long> snapshots = new TreeSet<>();
  final NavigableMap<Long, ChunkLayers> chunks = new TreeMap<>();
  final ExtentSlots slots;

  /** The indexes of chunks that may have something to fold. A hint that is not stored. */
  final NavigableSet<Long> unfolded = new TreeSet<>();

  long epoch;
  Hold hold = Hold.NONE;
  Lineage.@Nullable Origin origin;
  private Placement placement;

  /** Counted in format 2 only. */
  private int sparseExtents;

  private long storedBytes;
  private long heapBytes;
  private int partialPieces;

  VolumeLayers(VolumeId id, Lineage.@Nullable Origin origin, boolean dense) {
    this.id = id;
    this.origin = origin;
    this.slots = new ExtentSlots(id);
    this.placement = dense ? new DensePlacement(slots) : new SparsePlacement(slots);
  }

  Placement placement() {
    return placement;
  }

  boolean isDense() {
    return placement instanceof DensePlacement;
  }

  /** Moves no block: the extents keep their places and give up their holes. */
  void useDenseExtents(int version) {
    placement = new DensePlacement(slots);
    sparseExtents = 0;
    slots.releaseAll();
    for (ChunkLayers chunk : chunks.values()) {
      for (int position = 0; position < chunk.layers(); position++) {
        setVersion(chunk, position, version);
      }
      takePlaces(chunk);
    }
  }

  /** For layers that were not built by commands of the present format. */
  void takePlaces(ChunkLayers chunk) {
    for (PieceLayer layer : chunk.pieces()) {
      placement.forEachOwned(layer, (place, _, count) -> slots.take(place, count));
    }
    markUnfolded(chunk);
  }

  /** Only adds: see {@link Lineage}. */
  void learn(Lineage lineage) {
    if (lineage.epoch() > epoch) {
      lineage.snapshots().stream().filter(snapshot -> snapshot >= epoch).forEach(snapshots::add);
      epoch = lineage.epoch();
      hold = Hold.NONE;
    }
  }

  Lineage lineage() {
    return new Lineage(id, epoch, List.copyOf(snapshots), Optional.ofNullable(origin));
  }

  Hold holdOf(long snapshot) {
    return epoch == snapshot + 1 ? hold : Hold.NONE;
  }

  void endHold(long snapshot, Hold outcome) {
    if (holdOf(snapshot) == Hold.HELD) {
      hold = outcome;
    }
  }

  void drop(long snapshot) {
    if (epoch == snapshot + 1) {
      hold = Hold.NONE;
    }
    if (snapshots.remove(snapshot)) {
      chunks.values().forEach(this::markUnfolded);
      chunks.values().forEach(chunk -> chunk.charges = null);
    }
  }

  private void markUnfolded(ChunkLayers chunk) {
    if (chunk.layers() > 0) {
      unfolded.add(chunk.address.index());
    }
  }

  /** Whether a snapshot sees what was created in this epoch. */
  boolean isSeen(long birth) {
    return !snapshots.isEmpty() && snapshots.last() >= birth;
  }

  /** Whether a snapshot sees what was created in the lower epoch, but not the upper epoch. */
  boolean isSeparated(long lowerBirth, long upperBirth) {
    Long next = snapshots.ceiling(lowerBirth);
    return next != null && next < upperBirth;
  }

  /** The chunk has no layers yet. */
  void add(ChunkLayers chunk) {
    chunks.put(chunk.address.index(), chunk);
    partialPieces += chunk.base.partialPieces();
  }

  void dropIfEmpty(ChunkLayers chunk, SlotEdits edits) {
    if (chunk.isEmpty()) {
      chunks.remove(chunk.address.index());
      edits.drop(chunk.address);
    }
  }

  void setBase(ChunkLayers chunk, int piece, long mask) {
    partialPieces -= chunk.base.partialPieces();
    chunk.base.set(piece, mask);
    chunk.charges = null;
    partialPieces += chunk.base.partialPieces();
  }

  /** Replaces a piece in its layer. Adds or removes the layer as needed, and changes no place. */
  void put(ChunkLayers chunk, PieceLayer changed) {
    int position = chunk.seenBy(changed.birth());
    boolean exists = position >= 0 && chunk.layer(position).birth() == changed.birth();
    Layer before = exists ? chunk.layer(position) : Layer.empty(changed.birth(), changed.version());
    if (!isDense()) {
      sparseExtents += changed.extents().size() - (before.get(changed.piece()) == null ? 0 : 1);
    } else if (!exists && position >= 0) {
      // Only a layer that takes writes needs a version for each piece.
      setVersion(chunk, position, changed.version());
    }
    Layer after = before.with(changed);
    List<byte[]> replacement = after.isEmpty() ? List.of() : List.of(after.bytes());
    setLayers(
        chunk, chunk.stored.replace(exists ? position : position + 1, position + 1, replacement));
  }

  void remove(ChunkLayers chunk, PieceLayer layer) {
    put(chunk, layer.with(layer.version(), List.of()));
  }

  void setVersion(ChunkLayers chunk, int position, int version) {
    byte[] layer = chunk.layer(position).withVersion(version).bytes();
    setLayers(chunk, chunk.stored.replace(position, position + 1, List.of(layer)));
  }

  void setLayers(ChunkLayers chunk, StoredLayers layers) {
    storedBytes += (long) layers.entryBytes() - chunk.stored.entryBytes();
    heapBytes += layers.heapBytes() - chunk.stored.heapBytes();
    chunk.stored = layers;
    chunk.charges = null;
  }

  void releasePlaces(PieceLayer layer, SlotEdits edits) {
    placement.forEachOwned(layer, (place, _, count) -> slots.release(place, count, edits));
  }

  /** Whether a write may go anywhere but to a base. */
  boolean usesExtents() {
    return !snapshots.isEmpty() || storedBytes > 0;
  }

  int sparseExtents() {
    return sparseExtents;
  }

  long storedBytes() {
    return storedBytes;
  }

  long heapBytes() {
    return heapBytes;
  }

  int partialPieces() {
    return partialPieces;
  }
}
